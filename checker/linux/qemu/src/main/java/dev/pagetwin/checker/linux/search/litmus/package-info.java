/** Runs the cases of a litmus test on a kernel, with each injected failure and preemption point. */
package dev.pagetwin.checker.linux.search.litmus;
