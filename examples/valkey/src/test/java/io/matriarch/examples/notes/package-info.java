/** A synchronous resource inside the JVM, written against the interfaces. */
package io.matriarch.examples.notes;
