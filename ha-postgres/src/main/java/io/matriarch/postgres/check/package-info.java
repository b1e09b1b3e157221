/**
 * This member's part of {@code matriarchctl check}: its server's facts, and trials of what a
 * take-over needs. Anybody may ask for them, so they write nothing and run no script.
 */
package io.matriarch.postgres.check;
