package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionTester;
import dev.pagetwin.checker.litmus.syscall.Arg;

/**
 * Tests the error paths of one call, by making it many times from one snapshot. With {@link Arg#KILL}, its process is
 * killed at random moments. Otherwise each allocation fails in turn, and with {@code io=fallible} each swap I/O too. A
 * sweep that reaches a limit counts as {@link Counter#CAPPED}, and can be continued: given {@code fail-nth=24}, it
 * starts at 25.
 */
record FailureSweep(State from, Move move, long randomSeed, TransitionChecks checks) implements Job {
    /** A call with more allocations is usually in a loop over its pages. */
    private static final int MAX_FAILURES_PER_SWEEP = 24;

    private static final int KILLS_PER_SWEEP = 4;

    private static final int SWEEP_STEPS = 4 * SearchBudget.STEPS_PER_JOB;

    @Override
    public void run(Worker worker) {
        TransitionTester tester = TransitionTester.enter(worker, from);
        if (tester == null) {
            // The state could not be built on this kernel.
            return;
        }
        if (move.call().has(Arg.KILL)) {
            killAtRandomMoments(worker, tester);
        } else {
            failEachInTurn(worker, tester);
        }
    }

    private void failEachInTurn(Worker worker, TransitionTester tester) {
        int alreadyFailed = move.call().get(Arg.FAIL_NTH);
        int lastNth = alreadyFailed + MAX_FAILURES_PER_SWEEP;
        for (int nth = alreadyFailed + 1; nth <= lastNth && !worker.hasSpentOrMustStop(SWEEP_STEPS); nth++) {
            // The outcome is null once the call has nothing left to fail.
            Outcome outcome = tester.test(move.with(Arg.FAIL_NTH, nth), checks);
            if (outcome != null) {
                worker.count(Counter.INJECTED, 1);
            }
            if (outcome == null || outcome.hasCrashed()) {
                return;
            }
        }
        worker.count(Counter.CAPPED, 1);
    }

    private void killAtRandomMoments(Worker worker, TransitionTester tester) {
        AddressSpace space = tester.space();
        Move withoutKill = move.with(Arg.KILL, 0);
        Profile timing = worker.profile(space.program(), space.place(withoutKill));
        Dice dice = new Dice(randomSeed);
        if (timing == null) {
            // Even without the signal the call did not run to its end, so its duration is unknown.
            return;
        }
        for (int i = 0; i < KILLS_PER_SWEEP && !worker.hasSpentOrMustStop(SearchBudget.STEPS_PER_JOB); i++) {
            int instructionsBeforeSignal = timing.draw(dice);
            Outcome outcome = tester.test(move.with(Arg.DELAY, instructionsBeforeSignal), checks);
            if (outcome != null) {
                worker.count(Counter.INJECTED, 1);
            }
        }
    }
}
