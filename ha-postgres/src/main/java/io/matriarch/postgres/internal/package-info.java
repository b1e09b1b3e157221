/**
 * The service interface through which the module {@code ha-operations} adds upgrades, restores,
 * backups and the trials of {@code matriarchctl check} to the controller. Not API.
 */
package io.matriarch.postgres.internal;
