package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates the jobs that run long random test programs. Each {@link RandomProgramJob} generates and runs a few programs.
 *
 * <p>The {@link Corpus} holds the search's interesting tests of single calls. Such a test is a {@link Transition}: one
 * call (a {@link Move}) in one state of memory. Half of the programs begin in the state of a transition, and favour its
 * type of call. The others begin in a {@link StartState}: a folio in some initial condition, with no further calls.
 *
 * <p>If a call of a random program reaches new code, a later job tests that call on its own. This makes it a transition
 * of the corpus, where the rest of the search finds it.
 */
public final class RandomPrograms implements Source {
    private static final int PROGRAMS_PER_JOB = 4;
    static final int CALLS_PER_PROGRAM = 30;

    /** How many of the earlier calls {@link #asTransition} keeps in its second attempt. */
    private static final int FEW_EARLIER_CALLS = 4;

    private final Corpus corpus;
    private final List<StartState> starts;
    private final Dice dice;
    /** The transitions of the corpus whose states the programs continue. */
    private final CorpusQueue transitions;
    /** The instructions that transitions or queued calls have run. Any other instruction is new. */
    private final BitSet knownCode = new BitSet();

    private final Set<CallType> typesThatRanPatch = EnumSet.noneOf(CallType.class);

    /** The calls that wait to be repeated as transitions. Each is given as a state whose last move is the call. */
    private final Deque<State> promisingCalls = new ArrayDeque<>();

    /** How many jobs with random programs have been created. */
    private int programJobs;

    public RandomPrograms(Corpus corpus, List<StartState> starts, Dice dice) {
        this.corpus = corpus;
        this.starts = starts;
        this.dice = dice;
        // A transition is usable if it has no injected failure, and its state has fewer calls than a program.
        this.transitions = CorpusQueue.repeating(
                corpus,
                transition ->
                        transition.hasNoInjectedFailure() && transition.from().moveCount() < CALLS_PER_PROGRAM);
    }

    @Override
    public @Nullable Job next() {
        if (!promisingCalls.isEmpty()) {
            return asTransition(promisingCalls.remove());
        }
        List<State> from = new ArrayList<>();
        Set<CallType> favoured = new TreeSet<>();
        for (Transition transition : transitions.next(PROGRAMS_PER_JOB / 2)) {
            // Begin either just before or just after the transition's call.
            from.add(dice.oneIn(2) ? transition.from() : transition.after());
            favoured.add(transition.move().type());
        }
        while (from.size() < PROGRAMS_PER_JOB) {
            from.add(new State(dice.of(starts)));
        }
        // All programs get the same swap device. The first use of a device looks like a leak, and ruling that out is
        // costly.
        List<Dimension.Value> device = List.of(from.get(0).start().get("swap"));
        from.replaceAll(state -> withValuesIfValid(state, device));
        // Programs with zswap come last (false sorts before true). Once zswap has been on, the kernel reads no large
        // folio from swap, which would weaken the later programs.
        from.sort(Comparator.comparing(state -> state.start().is("zswap=on")));
        programJobs++;
        // cpusForJob() gives two CPUs to every fourth job. Doubling the job's number makes that every other job here. A
        // search that only builds an index (of which calls reach which functions) always uses one CPU.
        int cpus = corpus.buildsIndex()
                ? 1
                : SearchBudget.cpusForJob(2 * programJobs, corpus.kernels().features());
        return new RandomProgramJob(from, List.copyOf(favoured), cpus, dice.nextSeed());
    }

    /**
     * Returns {@code state} with other properties, such as {@code swap=zram}, or unchanged if that would be invalid.
     */
    private State withValuesIfValid(State state, List<Dimension.Value> values) {
        StartState varied = corpus.validStartStates().nearestWith(state.start(), values);
        return new State(Objects.requireNonNullElse(varied, state.start()), state.moves());
    }

    /**
     * Returns the job that repeats the last call of a state as a transition. Usually few of the earlier calls matter,
     * so the call is tried three times: after only the previous call, after the last few calls, and after all earlier
     * calls.
     */
    private static Job asTransition(State afterCall) {
        List<Move> earlier = afterCall.beforeLastMove().moves();
        Set<TransitionPlan> plans = new LinkedHashSet<>();
        for (int kept : List.of(1, FEW_EARLIER_CALLS, earlier.size())) {
            List<Move> lastMoves = earlier.subList(Math.max(0, earlier.size() - kept), earlier.size());
            State state = new State(afterCall.start(), lastMoves);
            plans.add(
                    new TransitionPlan(state, List.of(afterCall.lastMove()), TransitionChecks.READ_BACK_IF_PATCH_RAN));
        }
        return new TransitionJob(List.copyOf(plans), SearchBudget.STEPS_PER_JOB);
    }

    /**
     * Queues the calls that have run new code, or were the first of their type to run code that the patch changes. The
     * calls with the most new code come first.
     */
    @Override
    public void learn(Job job, JobResult result) {
        knownCode.or(corpus.codeRunByTransitions());
        List<JobResult.RandomCall> mostNewCodeFirst = result.randomCalls().stream()
                .sorted(Comparator.comparingInt(call -> -call.code().countRunsNotCoveredBy(knownCode)))
                .toList();
        for (int i = 0; i < mostNewCodeFirst.size() && promisingCalls.size() < PROGRAMS_PER_JOB; i++) {
            JobResult.RandomCall call = mostNewCodeFirst.get(i);
            Move move = call.after().lastMove();
            boolean ranPatch = corpus.kernels().patch().isRunBy(call.code());
            boolean newCode = call.code().addToAndReportGrowth(knownCode);
            boolean newCallInPatch = ranPatch && typesThatRanPatch.add(move.type());
            if (newCode || newCallInPatch) {
                promisingCalls.add(call.after());
            }
        }
    }
}
