/**
 * For all modules that connect to a store or a member: follows host names to new addresses, and
 * waits for answers without the common pool.
 */
package io.matriarch.core.net;
