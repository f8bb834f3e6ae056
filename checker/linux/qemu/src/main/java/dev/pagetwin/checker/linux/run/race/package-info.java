/** Explains a failing race by the place in the kernel at which one call was preempted. */
package dev.pagetwin.checker.linux.run.race;
