package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartStates;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;

/**
 * The shared knowledge of one search, like the corpus of a coverage-guided fuzzer. The {@link Scheduler} adds the
 * result of each job, and the {@link Source}s read the corpus to plan further jobs. Not thread-safe.
 *
 * <p>The unit of knowledge is a {@link Transition}: one system call, made in one state of memory. The corpus keeps the
 * transitions for the report. A transition that was the first to do something, such as running new kernel code, also
 * becomes an {@link Entry}, from which the sources derive new tests.
 *
 * <p>These words are used below:
 *
 * <ul>
 *   <li>The <em>base</em> is the kernel without the patch under test.
 *   <li>A <em>path</em> is the set of changed instructions and branch outcomes that a call ran; see {@link Reach}.
 *   <li>A <em>plain</em> transition is one in which the test injects no allocation failure and no SIGKILL.
 *   <li>An <em>idle</em> transition only builds its state and reads the pages back, with no call under test between
 *       the two. The code that all those calls run is credited to it.
 *   <li>A {@link Move} is a call whose pages are given relative to the folio under test.
 *   <li>A <em>step</em> is the unit in which the {@link SearchBudget} measures work.
 *   <li>A {@link State} is a <em>start state</em>, which is a prepared mapping, and the moves made after it.
 *   <li>A <em>value</em> is one property of a start state, such as {@code folio=pmd}; see {@link Dimension}.
 *   <li>A <em>private</em> failure may be a security bug, so no report may name the calls that lead to it.
 * </ul>
 */
public final class Corpus {
    /** Once this many transitions are kept, a further one is kept only if it fails or differs from the base. */
    private static final int MAX_KEPT_TRANSITIONS = 300_000;

    /**
     * Makes the {@link Entry#rank} of an idle transition worse. An idle transition covers many calls, so it finds a new
     * path too easily.
     */
    private static final int IDLE_RANK_PENALTY = 2;

    /** How near a transition has come to the patch. */
    public enum Distance {
        /** The call ran a changed instruction, differs from the base, or there is no patch. */
        HIT,
        /** The call entered a changed function. */
        NEAR,
        /** The call entered no changed function. */
        FAR
    }

    /**
     * A transition that brought something new, such as kernel code that had not run before.
     *
     * @param rank how valuable the transition is, with 0 as the best: the ordinal of its best {@link Novelty}
     */
    public record Entry(Transition transition, Distance distance, int rank) {}

    /**
     * Identifies a path through the patch, and the circumstances under which it was taken. A known path counts as new
     * if one of the three flags is different.
     *
     * @param path the hash of the path
     * @param differs whether the base had another result or other page states
     * @param injected whether the call had an injected failure
     */
    private record PathKey(int path, boolean differs, boolean idle, boolean injected) {}

    private final Kernels kernels;
    /** Whether the search only builds an {@link Index}, which records the kernel code that each call runs. */
    private final boolean indexing;

    private final StartStates validStartStates;
    /** The coverage and the statistics of all jobs so far. */
    private final JobResult total = JobResult.empty();

    /** The transitions for the report. The key is the state before the call, extended by the move. */
    private final Map<State, Transition> transitions = new LinkedHashMap<>();

    /** The states after the transitions that have failed privately. */
    private final Set<State> failedPrivately = new HashSet<>();

    private final List<Entry> entries = new ArrayList<>();
    /** For each path, the calls and states with which it has been taken. */
    private final Map<PathKey, PathHistory> paths = new HashMap<>();

    /** The names of the observables, such as counters, in which the kernel has differed from the base so far. */
    private final Set<String> differingObservables = new HashSet<>();

    /** The instructions that the calls at each distance have run. */
    private final Map<Distance, BitSet> codeByDistance = new EnumMap<>(Distance.class);

    /**
     * For each kind of call, the nearest that it has come to the patch. The <em>kind</em> of a move is its call without
     * the process and the pages.
     */
    private final Map<Call, Distance> nearestDistanceByCall = new HashMap<>();

    /**
     * For each value, by its id: how many calls were made in a state with that value. Only the kinds of call that have
     * come near the patch are counted.
     */
    private final int[] callsByValue = new int[Dimension.VALUES.size()];

    /** For each path: how many of the calls in {@link #callsByValue} took that path. */
    private final Map<Integer, int[]> callsByPathAndValue = new HashMap<>();

    /** The instructions of the changed functions that calls have run. */
    private final BitSet codeInChangedFunctions = new BitSet();

    /** The changed instructions that plain transitions have run, not counting idle ones. */
    private final BitSet changedCodeRunPlainly = new BitSet();

    /** The states in which a race, a test of two concurrent calls, has passed. */
    private final Set<State> racedStates = new HashSet<>();

    private final DifferingStates differingStates = new DifferingStates();

    /** The total steps spent at the moment when a plain call last took a new path through the patch. */
    private long stepsAtLastNewPath;

    /** Whether a transition that is not idle has come {@code NEAR} the patch or has {@code HIT} it. */
    private boolean enteredChangedFunction;
    /** See {@link #plainCallRanPatch()}. */
    private boolean plainCallRanPatch;
    /** See {@link #changesBehaviour()}. */
    private boolean changesBehaviour;

    /**
     * Creates an empty corpus.
     *
     * @param indexing whether the search builds an {@link Index}, and so needs only the code that each call runs
     */
    public Corpus(Kernels kernels, boolean indexing) {
        this.kernels = kernels;
        this.indexing = indexing;
        this.validStartStates = new StartStates(kernels.features());
    }

    public boolean indexing() {
        return indexing;
    }

    /** The valid start states of the kernel under test. */
    public StartStates validStartStates() {
        return validStartStates;
    }

    /** The instructions that the calls of transitions have run. */
    public BitSet ranByCalls() {
        BitSet executed = new BitSet();
        codeByDistance.values().forEach(executed::or);
        return executed;
    }

    public Kernels kernels() {
        return kernels;
    }

    /** Learns from the result of a job. */
    public void add(JobResult result) {
        total.coverage().or(result.coverage());
        total.branches().addAll(result.branches());
        total.statistics().add(result.statistics());
        total.replayed().addAll(result.replayed());
        // A schedule is a race that has passed.
        result.schedules().forEach(schedule -> racedStates.add(schedule.from()));
        differingStates.count(result);
        for (JobResult.PageDifference difference : result.pageDifferences()) {
            differingStates.add(difference);
            changesBehaviour |= difference.ranPatch();
        }
        result.transitions().forEach(tested -> add(tested.transition(), tested.code()));
    }

    /** Learns from one transition, whose call ran the instructions {@code executed}. A novel one becomes an entry. */
    private void add(Transition transition, Code executed) {
        keepForReport(transition);
        if (transition.failed()) {
            return;
        }
        Distance distance = distanceOf(transition);
        recordReach(transition, distance, executed);
        countValues(transition, distance);
        BitSet knownCode = codeByDistance.computeIfAbsent(distance, absent -> new BitSet());
        // addTo() adds the instructions to the set, and returns whether the set has grown.
        boolean newCode = executed.addTo(knownCode);
        Set<Novelty> novelties = recordNovelties(transition, executed, newCode);
        if (!novelties.isEmpty()) {
            int rank = Collections.min(novelties).ordinal() + (transition.idle() ? IDLE_RANK_PENALTY : 0);
            entries.add(new Entry(transition, distance, rank));
        }
    }

    /**
     * Stores a transition. If the same move was made in the same state before, the transition with the more significant
     * result is kept. {@link Result} is ordered by significance, so a failure replaces a pass.
     */
    private void keepForReport(Transition transition) {
        if (transition.result() == Result.FAILED_PRIVATELY) {
            failedPrivately.add(transition.after());
        }
        if (transitions.size() < MAX_KEPT_TRANSITIONS || transition.hasDifferences() || transition.failed()) {
            transitions.merge(
                    transition.from().then(transition.move()),
                    transition,
                    (earlier, later) -> later.result().compareTo(earlier.result()) > 0 ? later : earlier);
        }
    }

    private Distance distanceOf(Transition transition) {
        if (transition.ranPatch() || transition.hasDifferences() || !kernels.hasChangedCode()) {
            return Distance.HIT;
        }
        return entersChangedFunction(transition) ? Distance.NEAR : Distance.FAR;
    }

    private static boolean entersChangedFunction(Transition transition) {
        // The context identifies the code that the call ran in the changed functions. It is 0 if there is none.
        return transition.reach().context() != 0;
    }

    /** Updates what is known about how near calls have come to the patch. */
    private void recordReach(Transition transition, Distance distance, Code executed) {
        // A difference from the base makes the distance HIT even if the call ran no changed code. So such a transition
        // does not show how near its kind of call comes to the patch.
        if (!transition.hasDifferences()) {
            nearestDistanceByCall.merge(
                    transition.move().kind(), distance, BinaryOperator.minBy(Comparator.naturalOrder()));
        }
        if (!transition.idle() && transition.plain()) {
            Code changedCodeRun = executed.within(kernels.patch().changed());
            changedCodeRun.addTo(changedCodeRunPlainly);
        }
        plainCallRanPatch |= transition.ranPatch() && transition.plain();
        enteredChangedFunction |= !transition.idle() && distance != Distance.FAR;
        changesBehaviour |= transition.hasDifferences() && transition.ranPatch();
    }

    /** Collects the counts for {@link #chanceToKeepPath}. */
    private void countValues(Transition transition, Distance distance) {
        // A kind of call that has never come near the patch says nothing about which states lead there.
        if (transition.idle() || distance(transition.move()) == Distance.FAR) {
            return;
        }
        for (Dimension.Value value : transition.from().start().values()) {
            callsByValue[value.id()]++;
            if (distance != Distance.FAR) {
                callsOnPathOf(transition)[value.id()]++;
            }
        }
    }

    /**
     * Returns the ways in which a transition is new, and remembers the transition so that a repeat is no longer new.
     *
     * @param newCode whether the call ran an instruction that no call at the same distance had run
     */
    private Set<Novelty> recordNovelties(Transition transition, Code executed, boolean newCode) {
        Reach reach = transition.reach();
        // A transition that is far from the patch has no path through it. Only new kernel code makes it interesting.
        if (!entersChangedFunction(transition) && !transition.ranPatch() && !transition.hasDifferences()) {
            return newCode ? Set.of(Novelty.NEW_PATH) : Set.of();
        }
        PathKey key = new PathKey(
                reach.path(),
                reach.differs(),
                transition.idle(),
                transition.move().injected());
        Set<Novelty> novelties =
                paths.computeIfAbsent(key, absent -> new PathHistory()).add(transition);
        boolean isPlainCallThroughPatch = transition.ranPatch() && !transition.idle() && transition.plain();
        if (isPlainCallThroughPatch && novelties.contains(Novelty.NEW_PATH)) {
            stepsAtLastNewPath = total.steps();
        }
        // The first difference in an observable, and new code in a changed function, are worth as much as a new path.
        for (Behaviour.Difference difference : transition.differences()) {
            if (differingObservables.add(difference.observable().name())) {
                novelties.add(Novelty.NEW_PATH);
                differingStates.addFirstOfObservable(transition.after());
            }
        }
        if (newCode) {
            Code runInChangedFunctions = executed.within(kernels.patch().functions());
            boolean isNewInChangedFunction = runInChangedFunctions.addTo(codeInChangedFunctions);
            novelties.add(isNewInChangedFunction ? Novelty.NEW_PATH : Novelty.NEW_DETAIL);
        }
        return novelties;
    }

    /** The states in which the kernels differ. */
    public DifferingStates differingStates() {
        return differingStates;
    }

    /** The transitions that were new in some way, in the order of their discovery. The list only grows. */
    public List<Entry> entries() {
        return entries;
    }

    /**
     * Returns the greatest distance from the patch at which entries are still worth further tests. The search narrows
     * in three stages:
     *
     * <ol>
     *   <li>{@code FAR} while some changed function has not run, since any call might lead there.
     *   <li>{@code NEAR} while plain calls have not run some changed instruction. The instruction may handle an error
     *       or a race. A call that enters its function may then reach it with an injected failure or a racing call.
     *   <li>{@code HIT} after that.
     * </ol>
     */
    public Distance maxUsefulDistance() {
        if (!enteredChangedFunction || !eachChangedFunctionRan()) {
            return Distance.FAR;
        }
        boolean someChangedCodeHasNotRun = kernels.patch().changed().missingIn(changedCodeRunPlainly) > 0;
        return someChangedCodeHasNotRun ? Distance.NEAR : Distance.HIT;
    }

    private boolean eachChangedFunctionRan() {
        // The array holds pairs of instruction numbers: the start and the end of each changed function.
        int[] bounds = kernels.patch().functions().bounds();
        for (int i = 0; i < bounds.length; i += 2) {
            BitSet coverageOfFunction = total.coverage().get(bounds[i], bounds[i + 1]);
            if (coverageOfFunction.isEmpty()) {
                return false;
            }
        }
        return true;
    }

    /** Returns how near this call has ever come to the patch, in any state, process and pages. */
    public Distance distance(Move move) {
        return nearestDistanceByCall.getOrDefault(move.kind(), Distance.FAR);
    }

    /**
     * Estimates the chance that a call still takes the same path if one value of its start state is replaced by {@code
     * other}. The estimate is the rate at which calls took the path with that value, divided by the rate with the
     * transition's own value of the same dimension. It may exceed 1.
     *
     * <p>For example, if 80 % of the calls with {@code folio=pmd} took the path, and 20 % of those with another folio,
     * the chance for that other folio is about 0.25.
     */
    public double chanceToKeepPath(Transition transition, Dimension.Value other) {
        int[] callsOnPath = callsOnPathOf(transition);
        // The id of the value that the transition's start state has in the dimension of the other value.
        int ownId = transition.from().start().values().get(other.dimension()).id();
        // The constants 1 and 0.5 smooth the ratios. They avoid a division by zero, and make the estimate 1 for a value
        // that has not been tried.
        double rateWithOwnValue = (callsOnPath[ownId] + 1.0) / (callsByValue[ownId] + 1);
        double expectedWithOther = callsByValue[other.id()] * rateWithOwnValue;
        int observedWithOther = callsOnPath[other.id()];
        return (observedWithOther + 0.5) / (expectedWithOther + 0.5);
    }

    /** Returns the counts, by value id, of the calls that took the same path as a transition. */
    private int[] callsOnPathOf(Transition transition) {
        return callsByPathAndValue.computeIfAbsent(transition.reach().path(), absent -> new int[callsByValue.length]);
    }

    /** Whether a move has been made in a state. */
    public boolean hasMade(State from, Move move) {
        return transitions.containsKey(from.then(move));
    }

    /** Whether a transition has run the patch without an injected failure. */
    public boolean plainCallRanPatch() {
        return plainCallRanPatch;
    }

    /** Whether a transition that ran the patch differs from the base. The difference may still prove to be noise. */
    public boolean changesBehaviour() {
        return changesBehaviour;
    }

    /** Whether a plain call has taken a new path through the patch in the last third of the steps spent so far. */
    public boolean findsNewPaths() {
        return 3 * stepsAtLastNewPath > 2 * total.steps();
    }

    /**
     * Whether a state must not be named in a report, because one of the moves that lead to it has had a private
     * failure.
     */
    public boolean isPrivate(State state) {
        // state.at(n) is the state after the first n moves, and depth() is the number of moves.
        return IntStream.rangeClosed(0, state.depth()).mapToObj(state::at).anyMatch(failedPrivately::contains);
    }

    /**
     * Counts the transitions that differ from the base, but must not be shown because they follow a private failure.
     */
    public long privateDifferences() {
        return transitions.values().stream()
                .filter(transition -> !transition.differences().isEmpty() && isPrivate(transition.after()))
                .count();
    }

    /**
     * All kept transitions, shortest first. A transition that follows a private failure is marked as a private failure
     * too.
     */
    public List<Transition> transitions() {
        return transitions.values().stream()
                .map(transition ->
                        isPrivate(transition.after()) ? transition.with(Result.FAILED_PRIVATELY) : transition)
                .sorted(Comparator.comparingInt(
                        transition -> transition.program().calls().size()))
                .toList();
    }

    /**
     * The coverage, branch outcomes, statistics and replayed counterexamples of all jobs. Its other lists are empty.
     */
    public JobResult total() {
        return total;
    }

    /** The number of states in which a race has run to its end and passed. */
    public int racedStates() {
        return racedStates.size();
    }
}
