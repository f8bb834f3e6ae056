/** Runs one case of a litmus test on a design, in lockstep with the specification. Start with {@code CaseRunner}. */
package dev.pagetwin.checker.litmus.run;
