/** Valkey, kept highly available. */
package io.matriarch.examples.valkey;
