/** Chooses the member that drills or restores, and performs what {@code BackupPlanner} decides. */
package io.matriarch.agent.backup;
