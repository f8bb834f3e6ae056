package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Program;

/**
 * A run of a litmus test that breaks a {@link Claim}, with what is needed to repeat it.
 *
 * @param call the number of the last call that the claim names, from 1
 * @param callsBeforeSnapshot the number of calls before the VM snapshot from which this run was started; 0 if it ran
 *     from the beginning
 */
public record BreakingRun(Program program, int call, int callsBeforeSnapshot) {}
