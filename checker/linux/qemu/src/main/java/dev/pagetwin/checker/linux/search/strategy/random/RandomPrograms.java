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
 * <p>A program begins in a {@link State} of memory. At least half of the programs begin in a plain {@link StartState},
 * such as a swapped-out shared folio. The others continue an interesting test from the {@link Corpus}. Such a test is a
 * {@link Transition}: one call in one state.
 *
 * <p>Results also flow back. If a call of a random program runs new code, a later job may retest that call on its own.
 * This adds it to the corpus, where the rest of the search finds it.
 */
public final class RandomPrograms implements Source {
    private static final int PROGRAMS_PER_JOB = 4;
    static final int CALLS_PER_PROGRAM = 30;

    /** How many of the earlier calls {@link #retestJob} keeps in its second attempt. */
    private static final int FEW_EARLIER_CALLS = 4;

    /**
     * A call of a random program that is worth testing on its own.
     *
     * @param before the program's start state, and the calls that came before this call
     */
    private record PromisingCall(State before, Move move) {}

    private final Corpus corpus;
    private final List<StartState> starts;
    private final Dice dice;
    /** The transitions of the corpus whose states the programs continue. */
    private final CorpusQueue transitions;
    /** The instructions that transitions or queued calls have run. Any other instruction is new. */
    private final BitSet knownCode = new BitSet();

    private final Set<CallType> typesThatRanPatch = EnumSet.noneOf(CallType.class);

    /** The calls that wait to be retested. */
    private final Deque<PromisingCall> promisingCalls = new ArrayDeque<>();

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
        return promisingCalls.isEmpty() ? randomProgramJob() : retestJob(promisingCalls.remove());
    }

    private Job randomProgramJob() {
        List<State> firstStates = new ArrayList<>();
        Set<CallType> favouredTypes = new TreeSet<>();
        for (Transition transition : transitions.nextTransitions(PROGRAMS_PER_JOB / 2)) {
            // Begin either just before or just after the transition's call, and make more calls of its type.
            firstStates.add(dice.oneIn(2) ? transition.from() : transition.after());
            favouredTypes.add(transition.move().type());
        }
        while (firstStates.size() < PROGRAMS_PER_JOB) {
            firstStates.add(new State(dice.of(starts)));
        }
        useSameSwapDevice(firstStates);
        // Programs with zswap come last (false sorts before true). Once zswap has been on, the kernel reads no large
        // folio from swap, which would weaken the later programs.
        firstStates.sort(Comparator.comparing(state -> state.start().is("zswap=on")));
        programJobs++;
        return new RandomProgramJob(firstStates, List.copyOf(favouredTypes), cpusForLatestJob(), dice.nextSeed());
    }

    /**
     * Gives all states the swap device of the first, where that is valid. The job looks for leaks by comparing the
     * kernel's counters before and after its programs. The first use of each device moves those counters as a leak
     * would, and it takes further runs to rule that out.
     */
    private void useSameSwapDevice(List<State> states) {
        Dimension.Value swapDevice = states.get(0).start().get("swap");
        states.replaceAll(state -> withSwapDevice(state, swapDevice));
    }

    /** Returns the most similar valid state that has this swap device, or {@code state} itself if there is none. */
    private State withSwapDevice(State state, Dimension.Value swapDevice) {
        StartState similar = corpus.validStartStates().nearestWith(state.start(), List.of(swapDevice));
        return new State(Objects.requireNonNullElse(similar, state.start()), state.moves());
    }

    /** Returns 1 or 2. Apart from the first few jobs, every other job gets two CPUs if the kernel supports that. */
    private int cpusForLatestJob() {
        if (corpus.buildsIndex()) {
            // The search only records which calls reach which functions.
            return 1;
        }
        // The usual rule gives two CPUs to job numbers that are multiples of 4. So number these jobs 2, 4, 6 and so on.
        int jobNumber = 2 * programJobs;
        return SearchBudget.cpusForJob(jobNumber, corpus.kernels().features());
    }

    /**
     * Returns the job that tests a call on its own. Usually few of the earlier calls matter, so the call is tried up to
     * three times: after only the previous call, after the last few calls, and after all earlier calls.
     */
    private static Job retestJob(PromisingCall call) {
        List<Move> earlier = call.before().moves();
        Set<TransitionPlan> plans = new LinkedHashSet<>();
        for (int kept : List.of(1, FEW_EARLIER_CALLS, earlier.size())) {
            List<Move> lastMoves = earlier.subList(Math.max(0, earlier.size() - kept), earlier.size());
            State state = new State(call.before().start(), lastMoves);
            plans.add(new TransitionPlan(state, List.of(call.move()), TransitionChecks.READ_BACK_IF_PATCH_RAN));
        }
        return new TransitionJob(List.copyOf(plans), SearchBudget.STEPS_PER_JOB);
    }

    /**
     * Queues the calls that have run new code, or were the first of their type to run code that the patch changes. The
     * calls with the most new code come first, and those that do not fit into the short queue are dropped.
     */
    @Override
    public void learn(Job job, JobResult result) {
        knownCode.or(corpus.codeRunByTransitions());
        List<JobResult.RandomCall> mostNewCodeFirst = result.randomCalls().stream()
                .sorted(Comparator.comparingInt(this::amountOfNewCode).reversed())
                .toList();
        for (JobResult.RandomCall call : mostNewCodeFirst) {
            if (promisingCalls.size() >= PROGRAMS_PER_JOB) {
                return;
            }
            Move move = call.after().lastMove();
            boolean ranPatch = corpus.kernels().patch().isRunBy(call.code());
            boolean ranNewCode = call.code().addToAndReportGrowth(knownCode);
            boolean isFirstOfTypeInPatch = ranPatch && !typesThatRanPatch.contains(move.type());
            if (ranPatch) {
                typesThatRanPatch.add(move.type());
            }
            if (ranNewCode || isFirstOfTypeInPatch) {
                promisingCalls.add(new PromisingCall(call.after().beforeLastMove(), move));
            }
        }
    }

    /** Counts the stretches of consecutive instructions that a call ran, and that contain a new instruction. */
    private int amountOfNewCode(JobResult.RandomCall call) {
        return call.code().countRunsNotCoveredBy(knownCode);
    }
}
