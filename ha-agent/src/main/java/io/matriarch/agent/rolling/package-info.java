/** Performs the rolling restart that {@code io.matriarch.core.rolling} decides. */
package io.matriarch.agent.rolling;
