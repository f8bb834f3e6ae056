package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.linux.triage.Finding;

/**
 * A run of a litmus test that breaks a claim.
 *
 * @param savedAfter the number of calls before the snapshot from which a sweep has started this run; 0 if it ran whole
 */
public record BreakingRun(Finding finding, int savedAfter) {}
