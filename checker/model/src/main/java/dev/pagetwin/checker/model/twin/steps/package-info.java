/** Work that takes several steps: goals, the steps of one call, and the distance to the end of teardown. */
package dev.pagetwin.checker.model.twin.steps;
