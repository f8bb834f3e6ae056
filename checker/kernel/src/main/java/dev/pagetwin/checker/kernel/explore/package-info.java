/** Breadth-first search of a kernel's page states, and the comparison of two kernels on its transitions. */
package dev.pagetwin.checker.kernel.explore;
