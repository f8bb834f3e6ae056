package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Program;

/**
 * A run of a litmus test that breaks a claim.
 *
 * @param call the last call that the claim names, from 1
 * @param savedAfter the number of calls before the snapshot from which a sweep has started this run; 0 if it ran whole
 */
public record BreakingRun(Program program, int call, int savedAfter) {}
