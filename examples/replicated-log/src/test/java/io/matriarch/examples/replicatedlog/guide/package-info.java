/** The small resource of the manual's guide, and its tests. */
package io.matriarch.examples.replicatedlog.guide;
