/**
 * Decides which long operation may begin beside which, and when backups and drills are due. Pure;
 * the agent gathers the facts and does the work.
 */
package io.matriarch.core.operations;
