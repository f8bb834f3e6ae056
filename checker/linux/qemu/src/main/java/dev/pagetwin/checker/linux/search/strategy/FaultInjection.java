package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Profile;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Visit;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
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
 * Tests the error paths of calls. A job is a <em>sweep</em>: it makes one call many times from the same snapshot. The
 * first time, the call's first allocation or swap I/O fails ({@code fail-nth=1}); the next time its second; and so on,
 * until the call has nothing left to fail. A sweep that reaches its limit before that is <em>capped</em>. Another kind
 * of sweep sends SIGKILL to the process during the call.
 *
 * <p>A {@link Move} is a call, and a {@link State} is a prepared mapping (the start state) with the moves made after
 * it. A {@link Transition} is a move that the search has tested in a state. The calls to sweep come from two places.
 * The {@link Corpus} has the transitions of this search, and each gets one sweep for each kind of {@link Injection}.
 * The <em>seeds</em> are states whose last move is already known to enter a changed function.
 */
public final class FaultInjection implements Source {
    /** The most failures that one sweep injects. A call with more allocations is usually in a loop over its pages. */
    private static final int MAX_FAILURES_PER_SWEEP = 24;

    /** A capped sweep is continued only until it has injected this many failures; see {@link #mayContinue}. */
    private static final int MAX_FAILURES_IF_CONTINUED = 160;

    /** At how many random moments of the call one sweep kills the process. */
    private static final int KILLS_PER_SWEEP = 4;
    /** The most steps of the search's budget that a sweep of failures may use. */
    private static final int SWEEP_STEPS = 4 * SearchBudget.STEPS_PER_JOB;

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
    private final CorpusQueue calls;

    /** For each type of call, the state of the only sweep that may be continued. */
    private final Map<CallType, State> continuedStateByCallType = new EnumMap<>(CallType.class);

    /** The jobs that continue capped sweeps. They run first. */
    private final Deque<Sweep> continuations = new ArrayDeque<>();

    private long sweeps;
    private long injected;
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
                .filter(seed -> seed.last().injected())
                .map(FaultInjection::withoutChosenFailure)
                .distinct()
                .collect(Collectors.toCollection(ArrayDeque::new));
        this.calls =
                new CorpusQueue(corpus, /* maxTurns= */ Injection.values().length, FaultInjection::allowsInjection);
    }

    /** Returns a seed whose last move no longer says which allocation fails, or when the process is killed. */
    private static State withoutChosenFailure(State seed) {
        return seed.before().then(seed.last().with(Arg.FAIL_NTH, 0).with(Arg.DELAY, 0));
    }

    /**
     * Whether a transition can be swept. It must have a call of its own, unlike an idle transition. That call must not
     * have an injected failure already, be expected to return an error, or be marked as unsuitable.
     */
    private static boolean allowsInjection(Transition transition) {
        return !transition.idle()
                && !transition.move().injected()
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
        CorpusQueue.Turn next = triesCorpus ? calls.nextTurn() : null;
        if (next == null) {
            State seed = seeds.poll();
            return seed == null ? null : sweep(seed.before(), seed.last());
        }
        // earlier() counts how often the queue has returned this call before.
        Injection injection = Injection.values()[next.earlier()];
        return sweep(next.transition(), injection);
    }

    private Job sweep(Transition transition, Injection injection) {
        State from = transition.from();
        Move move = transition.move();
        // Look for a start state like this one, with the same folio, but whose I/O can be made to fail. vary() returns
        // null if there is no such state.
        List<Dimension.Value> wanted =
                List.of(Dimension.value("io=fallible"), from.start().get("folio"));
        StartState fallible = corpus.validStartStates().vary(from.start(), wanted);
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
        Visit.Checks checks = corpus.indexing() ? Visit.Checks.DIRECTED : Visit.Checks.READ_BACK;
        return new Sweep(from, move, dice.seed(), checks);
    }

    /**
     * The job of one sweep. If the move has {@link Arg#KILL}, the process is killed at a few random moments of the
     * call. Otherwise the job counts {@link Arg#FAIL_NTH} up, starting after the value in {@code move}. That value is 0
     * unless the job continues a capped sweep.
     */
    record Sweep(State from, Move move, long randomSeed, Visit.Checks checks) implements Job {
        @Override
        public void run(Worker worker) {
            // Build the state and take the snapshot. The result is null if that fails.
            Visit visit = Visit.enter(worker, from);
            if (visit == null) {
                return;
            }
            if (move.call().has(Arg.KILL)) {
                kill(worker, visit);
            } else {
                failEachInTurn(worker, visit);
            }
        }

        private void failEachInTurn(Worker worker, Visit visit) {
            int alreadyFailed = move.call().get(Arg.FAIL_NTH);
            int lastNth = alreadyFailed + MAX_FAILURES_PER_SWEEP;
            for (int nth = alreadyFailed + 1; nth <= lastNth && !worker.hasSpent(SWEEP_STEPS); nth++) {
                // The outcome is null once the call has nothing left to fail.
                Outcome outcome = visit.make(move.with(Arg.FAIL_NTH, nth), checks);
                if (outcome != null) {
                    worker.count(Counter.INJECTED, 1);
                }
                if (outcome == null || outcome.crashed()) {
                    return;
                }
            }
            worker.count(Counter.CAPPED, 1);
        }

        /** Times the call without a kill, and then kills its process at a few random moments within that time. */
        private void kill(Worker worker, Visit visit) {
            AddressSpace space = visit.space();
            Profile profile = worker.profile(space.program(), space.place(move.with(Arg.KILL, 0)));
            Dice dice = new Dice(randomSeed);
            if (profile == null) {
                // The call does not return, so there is no moment to draw.
                return;
            }
            for (int i = 0; i < KILLS_PER_SWEEP && !worker.hasSpent(SearchBudget.STEPS_PER_JOB); i++) {
                // The delay is the number of instructions after which the signal is sent.
                Outcome outcome = visit.make(move.with(Arg.DELAY, profile.draw(dice)), checks);
                if (outcome != null) {
                    worker.count(Counter.INJECTED, 1);
                }
            }
        }
    }

    /** Counts the failures that a sweep has injected. If the sweep was capped, may queue a job that continues it. */
    @Override
    public void learn(Job job, JobResult result) {
        Sweep sweep = (Sweep) job;
        int injectedNow = (int) result.statistics().get(Counter.INJECTED);
        sweeps++;
        injected += injectedNow;
        if (result.statistics().get(Counter.CAPPED) == 0) {
            return;
        }
        int lastFailed = sweep.move.call().get(Arg.FAIL_NTH) + injectedNow;
        if (injectedNow > 0 && lastFailed < MAX_FAILURES_IF_CONTINUED && mayContinue(sweep)) {
            continuations.add(
                    new Sweep(sweep.from, sweep.move.with(Arg.FAIL_NTH, lastFailed), sweep.randomSeed, sweep.checks));
        } else {
            cappedSweeps++;
        }
    }

    /**
     * Whether a capped sweep is continued. That happens only while some changed code has not run, and in only one state
     * for each type of call.
     */
    private boolean mayContinue(Sweep sweep) {
        // missingIn() counts the stretches of changed code that are not fully covered.
        boolean allChangedCodeRan =
                corpus.kernels().patch().changed().missingIn(corpus.total().coverage()) == 0;
        if (allChangedCodeRan) {
            return false;
        }
        State chosen = continuedStateByCallType.computeIfAbsent(sweep.move.type(), absent -> sweep.from);
        return chosen.equals(sweep.from);
    }

    /**
     * Estimates the total number of failures that could be injected, assuming that each waiting call has as many as the
     * average so far.
     */
    @Override
    public long possible() {
        long waitingCalls = calls.waiting() + seeds.size();
        return injected + waitingCalls * injected / Math.max(1, sweeps);
    }

    @Override
    public Map<String, Long> leftOut() {
        return Map.of(
                "calls with further failures to inject",
                cappedSweeps + continuations.size() + calls.waiting() + seeds.size());
    }
}
