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

/** Fails each allocation and each swap I/O of a call in turn, and kills its process in it.  */
public final class FaultInjection implements Source {
    /** How many failures one sweep injects. The further allocations of a call are mostly a loop over its pages. */
    private static final int MAX_FAILURES = 24;

    /** While changed code has not run, one call of each type goes on up to this allocation. */
    private static final int LAST_FAILURE = 160;

    private static final int KILLS = 4;
    private static final int SWEEP_STEPS = 4 * SearchBudget.JOB;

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

    private final Map<CallType, State> longSweeps = new EnumMap<>(CallType.class);
    private final Deque<Sweep> unfinished = new ArrayDeque<>();

    private long sweeps;
    private long injected;
    private long capped;

    /** {@code seeds} are the programs of the index that enter a changed function. Some do so only on an error path. */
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
        if (!unfinished.isEmpty()) {
            return unfinished.remove();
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
        StartState fallible = corpus.valid().vary(from.start(), wanted);
        return switch (injection) {
            case ALLOCATION_OR_IO -> sweep(fallible == null ? from : new State(fallible, from.moves()), move);
            // Another process has to be left.
            case KILL -> sweep(from.then(Move.parse("fork")), move.with(Arg.KILL, 1));
            case ALLOCATION -> sweep(from, move);
        };
    }

    private Job sweep(State from, Move move) {
        return new Sweep(from, move, dice.seed(), corpus.indexing() ? Visit.Checks.DIRECTED : Visit.Checks.READ_BACK);
    }

    /**
     * Kills a call at a few moments if its move has {@link Arg#KILL}. Otherwise tries each {@link Arg#FAIL_NTH} after
     * the move's.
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
                fail(worker, visit);
            }
        }

        private void fail(Worker worker, Visit visit) {
            int done = move.call().get(Arg.FAIL_NTH);
            for (int nth = done + 1; nth <= done + MAX_FAILURES && !worker.spent(SWEEP_STEPS); nth++) {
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
            for (int i = 0; profile != null && i < KILLS && !worker.spent(SearchBudget.JOB); i++) {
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
        if (injectedNow > 0 && lastFailed < LAST_FAILURE && mayGoOn(sweep)) {
            unfinished.add(new Sweep(sweep.from, sweep.move.with(Arg.FAIL_NTH, lastFailed), sweep.seed, sweep.checks));
        } else {
            capped++;
        }
    }

    /** While changed code has not run, the first capped sweep of each type of call goes on. */
    private boolean mayGoOn(Sweep sweep) {
        if (corpus.kernels().patch().changed().missingIn(corpus.total().coverage()) == 0) {
            return false;
        }
        State chosen = longSweeps.computeIfAbsent(sweep.move.type(), absent -> sweep.from);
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
                "calls with further failures to inject", capped + unfinished.size() + calls.waiting() + seeds.size());
    }
}
