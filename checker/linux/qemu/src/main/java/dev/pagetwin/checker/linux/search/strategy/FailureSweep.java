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
 * The job of {@link FaultInjection}: it makes one call many times from the same snapshot, each time with another
 * failure. There are two kinds of sweep:
 *
 * <ul>
 *   <li>If the move has {@link Arg#KILL}, the process is killed at a few random moments of the call.
 *   <li>Otherwise the call's first allocation or swap I/O fails ({@code fail-nth=1}), then its second, and so on, until
 *       the call has nothing left to fail. A sweep that reaches its limit before that counts as {@link Counter#CAPPED}.
 *       A later sweep can continue it, since the count starts after the move's own {@link Arg#FAIL_NTH}.
 * </ul>
 */
record FailureSweep(State from, Move move, long randomSeed, TransitionChecks checks) implements Job {
    /** The most failures that one sweep injects. A call with more allocations is usually in a loop over its pages. */
    private static final int MAX_FAILURES_PER_SWEEP = 24;

    /** At how many random moments of the call one sweep kills the process. */
    private static final int KILLS_PER_SWEEP = 4;

    /** The most steps of the search's budget that a sweep of failures may use. */
    private static final int SWEEP_STEPS = 4 * SearchBudget.STEPS_PER_JOB;

    @Override
    public void run(Worker worker) {
        TransitionTester tester = TransitionTester.enter(worker, from);
        if (tester == null) {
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

    /** Times the call without a signal, and then kills its process at a few random moments within that time. */
    private void killAtRandomMoments(Worker worker, TransitionTester tester) {
        AddressSpace space = tester.space();
        Profile profile = worker.profile(space.program(), space.place(move.with(Arg.KILL, 0)));
        Dice dice = new Dice(randomSeed);
        if (profile == null) {
            // The call does not return, so there is no moment to draw.
            return;
        }
        for (int i = 0; i < KILLS_PER_SWEEP && !worker.hasSpentOrMustStop(SearchBudget.STEPS_PER_JOB); i++) {
            // The delay is the number of instructions after which the signal is sent.
            Outcome outcome = tester.test(move.with(Arg.DELAY, profile.draw(dice)), checks);
            if (outcome != null) {
                worker.count(Counter.INJECTED, 1);
            }
        }
    }
}
