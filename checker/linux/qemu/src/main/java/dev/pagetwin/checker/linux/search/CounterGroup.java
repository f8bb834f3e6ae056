package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.result.Output;

/** A family of numbers in the {@link Statistics} of a run, with one number for each named member. */
public enum CounterGroup {
    /** Successful calls of random programs, by the name of the call. */
    CALL,
    /** Random programs that ended early, by the reason. */
    ABANDONED,
    /** Schedules, by the name of the interrupting call. */
    RACING,
    /** Checks of TLB and tag rules, by the title of the rule. */
    MONITOR,
    /** Uses of an exemption from those rules, by its name. */
    EXEMPTION,
    /** Jobs that have broken a rule that only asks for review, by the title of the rule. */
    REVIEW,
    /** Jobs in which the executor had an error between programs, by its text. */
    EXECUTOR_ERROR,
    /** Runs that the TLB and tag rules have judged, by the break-before-make level that their CPU reports. */
    BBM_LEVEL,
    /** Checks of invariants, by the name of the invariant. */
    INVARIANT,
    /** Judged calls, by the promise that they test. For hibernation, the successful resumes. */
    PROMISE,
    /** The failures in the programs of each promise. */
    BROKEN_PROMISE,
    /** Events during leak checks, by their name in {@code /proc/vmstat}. */
    VMSTAT,
    /** Detours: calls whose result did not come from one plain system call, by the note that explains why. */
    DETOUR,
    /** The detours of a litmus test's own calls and of its setup, by the same note. */
    NOTED_ANSWER,
    /** Runs of a litmus test that have no outcome, by the reason. */
    NO_OUTCOME;

    String label(String member) {
        return Output.lowerCaseName(this).replace('_', ' ') + " " + member;
    }
}
