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
 * Creates the {@link RandomProgramJob}s. At least half of the programs begin in a start state, and the others continue
 * a transition. A call that runs new code may be retested on its own, which adds it to the corpus.
 */
public final class RandomPrograms implements Source {
    private static final int PROGRAMS_PER_JOB = 4;
    static final int CALLS_PER_PROGRAM = 30;

    private static final int FEW_EARLIER_CALLS = 4;

    private record PromisingCall(State before, Move move) {}

    private final Corpus corpus;
    private final List<StartState> starts;
    private final Dice dice;
    private final CorpusQueue transitions;
    private final BitSet knownCode = new BitSet();

    private final Set<CallType> typesThatRanPatch = EnumSet.noneOf(CallType.class);

    private final Deque<PromisingCall> promisingCalls = new ArrayDeque<>();

    private int programJobs;

    public RandomPrograms(Corpus corpus, List<StartState> starts, Dice dice) {
        this.corpus = corpus;
        this.starts = starts;
        this.dice = dice;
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
            firstStates.add(dice.oneIn(2) ? transition.from() : transition.after());
            favouredTypes.add(transition.move().type());
        }
        while (firstStates.size() < PROGRAMS_PER_JOB) {
            firstStates.add(new State(dice.of(starts)));
        }
        useSameSwapDevice(firstStates);
        // zswap comes last: once it has been on, the kernel reads no large folio from swap.
        firstStates.sort(Comparator.comparing(state -> state.start().is("zswap=on")));
        programJobs++;
        return new RandomProgramJob(firstStates, List.copyOf(favouredTypes), cpusForLatestJob(), dice.nextSeed());
    }

    /**
     * The first use of each device moves the kernel's counters as a leak would, which takes further runs to rule out.
     */
    private void useSameSwapDevice(List<State> states) {
        Dimension.Value swapDevice = states.get(0).start().get("swap");
        states.replaceAll(state -> withSwapDevice(state, swapDevice));
    }

    private State withSwapDevice(State state, Dimension.Value swapDevice) {
        StartState similar = corpus.validStartStates().nearestWith(state.start(), List.of(swapDevice));
        return new State(Objects.requireNonNullElse(similar, state.start()), state.moves());
    }

    private int cpusForLatestJob() {
        if (corpus.buildsIndex()) {
            // The search only records which calls reach which functions.
            return 1;
        }
        // The usual rule gives two CPUs to job numbers that are multiples of 4. So number these jobs 2, 4, 6 and so on.
        int jobNumber = 2 * programJobs;
        return SearchBudget.cpusForJob(jobNumber, corpus.kernels().features());
    }

    /** Usually few of the earlier calls matter, so tries the call after one, after a few, and after all of them. */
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

    private int amountOfNewCode(JobResult.RandomCall call) {
        return call.code().countRunsNotCoveredBy(knownCode);
    }
}
