/** Decides which member backs up, drills or restores, and when. The resource does the work. */
package io.matriarch.agent.backup;
