/** Generates programs, guided by coverage, and runs them in rounds. */
package dev.pagetwin.checker.kernel.search;
