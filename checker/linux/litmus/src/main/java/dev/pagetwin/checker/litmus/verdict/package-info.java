/** What the runs of a litmus test show, on a design or a kernel, and the table that gives their verdicts. */
package dev.pagetwin.checker.litmus.verdict;
