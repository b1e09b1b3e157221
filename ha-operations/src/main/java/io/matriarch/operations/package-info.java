/**
 * Backups and restores, major upgrades, rolling restarts, {@code matriarchctl check} and the web
 * dashboard. This module has no API of its own. {@code ha-agent} runs these features, and programs
 * use them through {@code ClusterClient} in {@code ha-client}.
 */
package io.matriarch.operations;
