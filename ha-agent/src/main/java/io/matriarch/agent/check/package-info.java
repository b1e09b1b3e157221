/**
 * Judges whether a cluster would survive the loss of its primary. {@code Observations} go in and a
 * {@code Report} comes out, without IO or a clock. {@code Risks} has a row for each finding.
 */
package io.matriarch.agent.check;
