/**
 * What the agent and a resource share about backups: the schedule, what can be restored, and the
 * tool. A restore of the whole cluster is a run of {@code core.upgrade}.
 */
package io.matriarch.core.backup;
