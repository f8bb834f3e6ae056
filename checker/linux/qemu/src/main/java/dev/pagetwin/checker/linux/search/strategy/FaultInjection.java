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
 * first time, the call's first allocation or swap I/O fails; the next time its second; and so on, until the call has
 * nothing left to fail. Another kind of sweep sends SIGKILL to the process during the call.
 *
 * <p>The calls come from the corpus, where each gets one sweep for each kind of {@link Injection}, and from the
 * <em>seeds</em>, which are programs of the base's index that enter a changed function. A sweep that stops at its limit
 * with failures left is <em>capped</em>.
 */
public final class FaultInjection implements Source {
    /** How many failures one sweep injects. The further allocations of a call are mostly a loop over its pages. */
    private static final int MAX_FAILURES_PER_SWEEP = 24;

    /** A capped sweep is continued only until it has injected this many failures; see {@link #mayContinue}. */
    private static final int MAX_FAILURES_IF_CONTINUED = 160;

    private static final int KILLS_PER_SWEEP = 4;
    private static final int SWEEP_STEPS = 4 * SearchBudget.STEPS_PER_JOB;

    /** The kinds of injected failure, in the order of a transition's turns. */
    enum Injection {
        ALLOCATION_OR_IO,
        KILL,
        /** After an I/O error the specification lets a call fail for good, so this is judged more strictly. */
        ALLOCATION
    }

    private final Corpus corpus;
    private final Dice dice;
    private final Deque<State> seeds;
    private final CorpusQueue calls;

    /** For each type of call, the state of the only sweep that may be continued. */
    private final Map<CallType, State> continuedStateByCallType = new EnumMap<>(CallType.class);

    private final Deque<Sweep> continuations = new ArrayDeque<>();

    private long sweeps;
    private long injected;
    private long cappedSweeps;

    /**
     * Creates the source.
     *
     * @param seeds the programs of the index that enter a changed function. Only those with an injected failure are
     *     used
     */
    public FaultInjection(Corpus corpus, List<State> seeds, Dice dice) {
        this.corpus = corpus;
        this.dice = dice;
        this.seeds = seeds.stream()
                .filter(seed -> seed.last().injected())
                .map(seed ->
                        seed.before().then(seed.last().with(Arg.FAIL_NTH, 0).with(Arg.DELAY, 0)))
                .distinct()
                .collect(Collectors.toCollection(ArrayDeque::new));
        this.calls = new CorpusQueue(
                corpus,
                Injection.values().length,
                transition -> !transition.idle()
                        && !transition.move().injected()
                        && !transition.call().has(Arg.ERROR)
                        && !transition.move().has(CallRow.Flag.NO_INJECTION));
    }

    @Override
    public @Nullable Job next() {
        if (!continuations.isEmpty()) {
            return continuations.remove();
        }
        CorpusQueue.Turn next = seeds.isEmpty() || dice.oneIn(3) ? calls.nextTurn() : null;
        if (next == null) {
            State seed = seeds.poll();
            return seed == null ? null : sweep(seed.before(), seed.last());
        }
        return sweep(next.transition(), Injection.values()[next.earlier()]);
    }

    private Job sweep(Transition transition, Injection injection) {
        State from = transition.from();
        Move move = transition.move();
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
        return new Sweep(from, move, dice.seed(), corpus.indexing() ? Visit.Checks.DIRECTED : Visit.Checks.READ_BACK);
    }

    /**
     * The job of one sweep. If the move has {@link Arg#KILL}, the process is killed at a few random moments of the
     * call. Otherwise the job tries each value of {@link Arg#FAIL_NTH} above the move's own.
     */
    record Sweep(State from, Move move, long seed, Visit.Checks checks) implements Job {
        @Override
        public void run(Worker worker) {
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
            for (int nth = alreadyFailed + 1; nth <= alreadyFailed + MAX_FAILURES_PER_SWEEP && !worker.hasSpent(SWEEP_STEPS); nth++) {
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

        private void kill(Worker worker, Visit visit) {
            AddressSpace space = visit.space();
            Profile profile = worker.profile(space.program(), space.place(move.with(Arg.KILL, 0)));
            Dice dice = new Dice(seed);
            for (int i = 0; profile != null && i < KILLS_PER_SWEEP && !worker.hasSpent(SearchBudget.STEPS_PER_JOB); i++) {
                Outcome outcome = visit.make(move.with(Arg.DELAY, profile.draw(dice)), checks);
                if (outcome != null) {
                    worker.count(Counter.INJECTED, 1);
                }
            }
        }
    }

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
            continuations.add(new Sweep(sweep.from, sweep.move.with(Arg.FAIL_NTH, lastFailed), sweep.seed, sweep.checks));
        } else {
            cappedSweeps++;
        }
    }

    /**
     * Whether a capped sweep is continued. That happens only while some changed code has not run, and in only one state
     * for each type of call.
     */
    private boolean mayContinue(Sweep sweep) {
        if (corpus.kernels().patch().changed().missingIn(corpus.total().coverage()) == 0) {
            return false;
        }
        State chosen = continuedStateByCallType.computeIfAbsent(sweep.move.type(), absent -> sweep.from);
        return chosen.equals(sweep.from);
    }

    /** Assumes that each waiting call has as many failures to inject as the average so far. */
    @Override
    public long possible() {
        return injected + (calls.waiting() + seeds.size()) * injected / Math.max(1, sweeps);
    }

    @Override
    public Map<String, Long> leftOut() {
        return Map.of(
                "calls with further failures to inject", cappedSweeps + continuations.size() + calls.waiting() + seeds.size());
    }
}
