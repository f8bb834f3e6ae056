package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates the jobs that test the error paths of system calls. Each job is a <em>sweep</em> ({@link FailureSweep}): it
 * repeats one call with each of its allocations failing in turn, or with SIGKILL at random moments.
 *
 * <p>The calls to sweep come from three places, in this order of preference:
 *
 * <ol>
 *   <li>Calls whose last sweep was <em>capped</em>: it reached its limit before all allocations had failed.
 *   <li>The <em>seeds</em>: calls that are known to enter a function that the patch changes, if a failure is injected.
 *   <li>The {@link Corpus}, which holds the search's earlier tests. Such a test is a {@link Transition}: one call (a
 *       {@link Move}) in one state of memory. Each gets one sweep for each kind of {@link Injection}.
 * </ol>
 */
public final class FaultInjection implements Source {
    /** A capped sweep is not continued once its call has had this many failures in total. */
    private static final int MAX_FAILURES_IF_CONTINUED = 160;

    /** The kinds of injected failure. The first sweep of a transition has the first kind, and so on. */
    enum Injection {
        /** Allocations and swap I/O fail. */
        ALLOCATION_OR_IO,
        /** The process gets SIGKILL. */
        KILL,
        /**
         * Only allocations fail. This allows stricter checks than the first kind: an I/O error may make the call fail
         * for good, but after a failed allocation a retry must succeed.
         */
        ALLOCATION
    }

    private final Corpus corpus;
    private final Dice dice;
    /**
     * The seeds that have had no sweep. Each is stored as a state, and the last call that builds it is the one to
     * sweep.
     */
    private final Deque<State> seeds;
    /** The calls of the corpus into which a failure can be injected. */
    private final CorpusQueue corpusCalls;

    /** For each type of call, only sweeps in one state of memory are continued. This map holds that state. */
    private final Map<CallType, State> continuedStateByCallType = new EnumMap<>(CallType.class);

    /** The jobs that continue capped sweeps. They run first. */
    private final Deque<FailureSweep> continuations = new ArrayDeque<>();

    private long finishedSweeps;
    private long injectedFailures;
    /** The number of capped sweeps that are not continued. */
    private long cappedSweeps;

    /**
     * Creates the source.
     *
     * @param seeds states whose last call is known to enter a changed function. A seed is used only if that call has an
     *     injected failure. The sweep does not begin at that failure, but at the call's first allocation.
     */
    public FaultInjection(Corpus corpus, List<State> seeds, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
        this.seeds = seeds.stream()
                .filter(seed -> seed.lastMove().hasInjectedFailure())
                .map(FaultInjection::withoutChosenFailure)
                .distinct()
                .collect(Collectors.toCollection(ArrayDeque::new));
        this.corpusCalls =
                new CorpusQueue(corpus, /* maxTurns= */ Injection.values().length, FaultInjection::allowsInjection);
    }

    /** Returns a seed whose last move no longer says which allocation fails, or when the process is killed. */
    private static State withoutChosenFailure(State seed) {
        return seed.beforeLastMove().then(seed.lastMove().with(Arg.FAIL_NTH, 0).with(Arg.DELAY, 0));
    }

    /**
     * Whether a transition has a call that can be swept. A call is ruled out if it already has an injected failure, if
     * it is expected to return an error, or if its type is marked {@code NO_INJECTION}.
     */
    private static boolean allowsInjection(Transition transition) {
        return transition.hasCallWithoutInjectedFailure()
                && !transition.call().has(Arg.ERROR)
                && !transition.move().has(CallRow.Flag.NO_INJECTION);
    }

    @Override
    public @Nullable Job next() {
        if (!continuations.isEmpty()) {
            return continuations.remove();
        }
        // While seeds are left, they get two jobs in three.
        boolean triesCorpus = seeds.isEmpty() || dice.oneIn(3);
        CorpusQueue.Turn next = triesCorpus ? corpusCalls.nextTurn() : null;
        if (next == null) {
            State seed = seeds.poll();
            return seed == null ? null : sweep(seed.beforeLastMove(), seed.lastMove());
        }
        // A transition gets the first kind of injection in its first turn, the second in its second, and so on.
        Injection injection = Injection.values()[next.earlierTurns()];
        return sweepOfKind(next.transition(), injection);
    }

    private Job sweepOfKind(Transition transition, Injection injection) {
        State from = transition.from();
        Move move = transition.move();
        // I/O fails only in a start state (the initial condition of the folio) with io=fallible. Look for such a start
        // state that has the same folio size, and differs as little as possible otherwise.
        List<Dimension.Value> wanted =
                List.of(Dimension.value("io=fallible"), from.start().get("folio"));
        StartState fallible = corpus.validStartStates().nearestWith(from.start(), wanted);
        return switch (injection) {
            case ALLOCATION_OR_IO -> sweep(fallible == null ? from : new State(fallible, from.moves()), move);
            // The fork leaves a process alive that can read the pages back.
            case KILL -> sweep(from.then(Move.parse("fork")), move.with(Arg.KILL, 1));
            case ALLOCATION -> sweep(from, move);
        };
    }

    private Job sweep(State from, Move move) {
        // Normally the pages are swapped out and read back after each call, to check their contents. A search that only
        // builds an index (of which calls reach which functions) uses the cheapest checks.
        TransitionChecks checks =
                corpus.buildsIndex() ? TransitionChecks.READ_BACK_IF_PATCH_RAN : TransitionChecks.READ_BACK;
        return new FailureSweep(from, move, dice.nextSeed(), checks);
    }

    /** Counts the failures that a sweep has injected. If the sweep was capped, may queue a job that continues it. */
    @Override
    public void learn(Job job, JobResult result) {
        FailureSweep sweep = (FailureSweep) job;
        int injectedNow = (int) result.statistics().get(Counter.INJECTED);
        finishedSweeps++;
        injectedFailures += injectedNow;
        if (result.statistics().get(Counter.CAPPED) == 0) {
            return;
        }
        int lastFailed = sweep.move().call().get(Arg.FAIL_NTH) + injectedNow;
        if (injectedNow > 0 && lastFailed < MAX_FAILURES_IF_CONTINUED && mayContinue(sweep)) {
            continuations.add(new FailureSweep(
                    sweep.from(), sweep.move().with(Arg.FAIL_NTH, lastFailed), sweep.randomSeed(), sweep.checks()));
        } else {
            cappedSweeps++;
        }
    }

    /**
     * Whether a capped sweep is continued. That happens only while some changed code has not run, and in only one state
     * for each type of call.
     */
    private boolean mayContinue(FailureSweep sweep) {
        Code changedCode = corpus.kernels().patch().changed();
        int uncoveredStretches =
                changedCode.countRunsNotCoveredBy(corpus.total().coverage());
        if (uncoveredStretches == 0) {
            return false;
        }
        State chosen = continuedStateByCallType.computeIfAbsent(sweep.move().type(), absent -> sweep.from());
        return chosen.equals(sweep.from());
    }

    /**
     * Estimates the total number of failures that could be injected, assuming that each waiting call has as many as the
     * average so far.
     */
    @Override
    public long possibleTests() {
        long waitingCalls = corpusCalls.waitingCount() + seeds.size();
        return injectedFailures + waitingCalls * injectedFailures / Math.max(1, finishedSweeps);
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of(
                "calls with further failures to inject",
                cappedSweeps + continuations.size() + corpusCalls.waitingCount() + seeds.size());
    }
}
