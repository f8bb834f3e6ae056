package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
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
 * Tests the error paths of calls. Each job is a {@link FailureSweep}, which repeats one call with each of its
 * allocations failing in turn, or with SIGKILL at random moments. The calls to sweep come from three places, in this
 * order of preference:
 *
 * <ol>
 *   <li>Sweeps that were capped at their limit, and are worth continuing.
 *   <li>The <em>seeds</em>: calls that are already known to enter a changed function when a failure is injected.
 *   <li>The transitions of the {@link Corpus}. Each gets one sweep for each kind of {@link Injection}.
 * </ol>
 */
public final class FaultInjection implements Source {
    /** A capped sweep is continued only until it has injected this many failures; see {@link #mayContinue}. */
    private static final int MAX_FAILURES_IF_CONTINUED = 160;

    /** The kinds of injected failure. The first sweep of a transition has the first kind, and so on. */
    enum Injection {
        ALLOCATION_OR_IO,
        KILL,
        /**
         * Only allocations fail. This is judged more strictly than the first kind, because an I/O error can excuse a
         * permanent failure, and a failed allocation cannot.
         */
        ALLOCATION
    }

    private final Corpus corpus;
    private final Dice dice;
    /** The seeds that have had no sweep. Each is a state whose last move is the call to sweep. */
    private final Deque<State> seeds;
    /** The calls of the corpus into which a failure can be injected. */
    private final CorpusQueue corpusCalls;

    /** For each type of call, the state of the only sweep that may be continued. */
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
     * @param seeds programs that are known to enter a changed function. A seed is used only if its last call has an
     * injected failure. That failure is removed, so that the sweep starts from the beginning.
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
     * Whether a transition has a call that can be swept. That call must not have an injected failure already, be
     * expected to return an error, or be marked as unsuitable.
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
        // Look for a start state like this one, with the same folio, but whose I/O can be made to fail.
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
        // Normally the pages are read back after each call. A search that only builds an index uses the cheapest
        // checks.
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
        boolean allChangedCodeRan = corpus.kernels()
                        .patch()
                        .changed()
                        .countRunsNotCoveredBy(corpus.total().coverage())
                == 0;
        if (allChangedCodeRan) {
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
