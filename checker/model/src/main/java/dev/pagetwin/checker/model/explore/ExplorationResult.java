package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of an exhaustive search, and its coverage. The search has tested a <em>design</em> (an implementation) or
 * the specification alone, in a <em>preset</em> (a machine size and a set of enabled operations).
 *
 * <p>Most methods read the {@link CoverageCounters} of the search, so that a report can say what a passing search has
 * not tested. For example, an operation may never have run.
 *
 * @param settings the settings of the search: its preset, its design, and which failures it wants to find
 * @param outcome the raw result of the search engine: how it ended, and its counts
 * @param failingSteps a shortest operation sequence that fails, or null if none was found. Only failures selected by
 *     {@link ExplorationSettings#wantedFailures} count. For a deadlock or leak, the sequence is sure to be a shortest
 *     one only if a design is searched with {@link Compare#PROGRESS}, which tests every state for them directly.
 * @param peakBytes peak memory use of the engine's tables and queue
 * @param nanos elapsed nanoseconds
 */
public record ExplorationResult(
        ExplorationSettings settings,
        SearchResult outcome,
        @Nullable List<Op> failingSteps,
        long peakBytes,
        long nanos) {
    /** Whether every reachable state was visited. */
    public boolean isExhausted() {
        // The engine does not know about the depth limit, so it also reports EXHAUSTED if that limit ended the search.
        return outcome.status() == SearchResult.Status.EXHAUSTED && statesAtDepthLimit() == 0;
    }

    /** The comparison mode in which a replay of {@link #failingSteps} shows the failure. */
    public Compare compareForReplay() {
        SearchResult.Violation violation = outcome.violation();
        // A violation "of progress" is a state from which a call cannot finish, or memory cannot be freed.
        boolean isDeadlockOrLeak = violation != null && violation.ofProgress();
        // A search finds deadlocks and leaks in every mode, but a replay looks for them only in the mode PROGRESS.
        return isDeadlockOrLeak ? Compare.PROGRESS : settings.compare();
    }

    /** The depth of the deepest state. */
    public int depth() {
        // The search is breadth-first, and has one level of states for each depth, starting with depth 0.
        return outcome.newStatesByDepth().size() - 1;
    }

    // ---- progress, which means that there is no deadlock and no leak

    /**
     * The number of states that were checked for this property. A state with work in progress is checked only for
     * {@link Liveness#CALLS_FINISH}, and an idle state only for {@link Liveness#TEARDOWN_FREES_ALL}.
     */
    public long statesCheckedFor(Liveness property) {
        return counter(CoverageCounters.indexOfProgressProperty(property));
    }

    /**
     * The number of states that were tested directly for deadlocks and leaks, each by a small search. Normally the
     * cheap {@link ProgressProof} spares most states that test, but not for a design with {@link Compare#PROGRESS}.
     */
    public long statesWithProgressSearch() {
        return counter(CoverageCounters.PROGRESS_SEARCHED);
    }

    /** The number of states whose progress check gave up at its limit. */
    public long statesWithProgressUndecided() {
        return counter(CoverageCounters.PROGRESS_UNDECIDED);
    }

    /**
     * Whether progress is proven for every reachable state. An ignored failure spoils the proof, because the search
     * does not go on beyond a failing step.
     */
    public boolean provesProgress() {
        return isExhausted() && ignoredFailures() == 0 && statesWithProgressUndecided() == 0;
    }

    // ---- single counters

    /** Whether a field of the design was not as at boot in a state without pages. */
    public boolean hasLeftovers() {
        return counter(CoverageCounters.LEFTOVERS) > 0;
    }

    /** The number of states in which no operation changes anything. This is only a statistic, and no failure. */
    public long stuckStates() {
        return counter(CoverageCounters.STUCK_STATES);
    }

    /** The number of states left unexpanded at the depth limit. */
    public long statesAtDepthLimit() {
        return counter(CoverageCounters.STATES_AT_DEPTH_LIMIT);
    }

    /** The number of failures that were ignored, because the search wants to find another kind of failure. */
    public long ignoredFailures() {
        return counter(CoverageCounters.IGNORED_FAILURES);
    }

    /**
     * The number of steps in which the design's result or state was legal, but differed from that of pagetwin's own
     * implementation. For example, the design refused to save a page's tags.
     */
    public long stepsWithOtherChoice() {
        return counter(CoverageCounters.STEPS_WITH_OTHER_CHOICE);
    }

    /**
     * The names of the review monitors that some step has broken. A monitor is a rule about the PTE writes and TLB
     * flushes of a step. Breaking a <em>review</em> monitor does not fail the search, but asks a human to look.
     */
    public List<String> monitorsBrokenForReview() {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < Monitors.FOR_REVIEW.size(); i++) {
            if (counter(CoverageCounters.FIRST_REVIEW_MONITOR + i) > 0) {
                names.add(Monitors.FOR_REVIEW.get(i).name());
            }
        }
        return List.copyOf(names);
    }

    /**
     * A preset may combine features, as {@code swap+fork} does. This is the number of states in which all its features
     * act on the same page.
     */
    public long statesWithFeaturesTogether() {
        return counter(CoverageCounters.FEATURES_TOGETHER);
    }

    /**
     * Whether the preset has missed its purpose. For {@code swap+fork}, that is so if the search has visited every
     * state, and swap and fork never acted on the same page.
     */
    public boolean featuresNeverTogether() {
        return isExhausted()
                && statesWithFeaturesTogether() == 0
                && !settings.preset().features().isEmpty();
    }

    /**
     * A <em>widening</em> gives a preset a larger machine, with the goal of reaching a certain situation, such as two
     * pages in swap. This is the number of states that are in that situation.
     */
    public long statesMeetingWideningGoal() {
        return counter(CoverageCounters.WIDENING_GOAL_MET);
    }

    /** The conditions that the design declares with {@code @Sometimes}, and that hold in no state. */
    public List<String> conditionsNeverMet() {
        List<String> names = settings.designConditions();
        return names.stream()
                .filter(name -> counter(CoverageCounters.FIRST_DESIGN_CONDITION + names.indexOf(name)) == 0)
                .toList();
    }

    private long counter(int number) {
        return outcome.counters().get(number);
    }

    // ---- coverage, by name

    /**
     * The counts for all preconditions, races and rejections, and for the monitors that ask for review, in one map.
     */
    public Map<String, Long> coverageCounts() {
        return CoverageCounters.countsByName(outcome.counters());
    }

    /** How often each of the preset's operations ran, with any arguments. A key is a name such as {@code fault}. */
    public Map<String, Long> countsByOperation() {
        Map<String, Long> counts = new TreeMap<>();
        for (OpCount opCount : opCounts()) {
            counts.merge(opCount.kind().name(), opCount.count(), Long::sum);
        }
        return counts;
    }

    /** The preset's operations that never ran. */
    public List<String> operationsNeverTaken() {
        return namesWithZeroCount(countsByOperation());
    }

    /** Argument values never covered, such as {@code fault page=none}, for operations that did run. */
    public List<String> argumentsNeverTaken() {
        Set<String> neverTaken = Set.copyOf(operationsNeverTaken());
        Map<String, Long> counts = new TreeMap<>();
        for (OpCount opCount : opCounts()) {
            OpKind kind = opCount.kind();
            if (neverTaken.contains(kind.name())) {
                continue;
            }
            for (OpKind.Arg arg : kind.args()) {
                String argumentWithValue = Preset.formatArgument(kind, arg, opCount.op());
                counts.merge(argumentWithValue, opCount.count(), Long::sum);
            }
        }
        return namesWithZeroCount(counts);
    }

    /** For each rule of the form "if A, then B" that the search checks, how often its precondition A held. */
    public Map<String, Long> countsByPrecondition() {
        return CoverageCounters.countsByPrecondition(outcome.counters());
    }

    /** The rules whose precondition never held, so that they passed vacuously. */
    public List<String> preconditionsNeverMet() {
        Map<String, Long> counts = countsByPrecondition();
        boolean searchesSpecificationAlone = settings.design() == null;
        if (searchesSpecificationAlone) {
            // Hardware monitors need an implementation; the specification has no hardware.
            counts.keySet().removeAll(CoverageCounters.MONITOR_NAMES);
        }
        return namesWithZeroCount(counts);
    }

    /** The races that never occurred. A race is two activities in progress at once, such as a fork and a migration. */
    public List<String> racesNeverReached() {
        return namesWithZeroCount(CoverageCounters.countsByRace(outcome.counters()));
    }

    /**
     * Each operation declares the reasons for which it can be rejected. This counts how often each reason occurred, for
     * the preset's operations. A key is the operation's name and the reason.
     */
    public Map<String, Long> countsByRejection() {
        Set<String> enabled = countsByOperation().keySet();
        Map<String, Long> counts = new LinkedHashMap<>();
        for (int kind = 0; kind < Ops.KINDS.size(); kind++) {
            OpKind opKind = Ops.KINDS.get(kind);
            if (!enabled.contains(opKind.name())) {
                continue;
            }
            for (Rejection reason : opKind.rejections()) {
                counts.put(
                        opKind.name() + " " + reason.text(), counter(CoverageCounters.indexOfRejection(kind, reason)));
            }
        }
        return counts;
    }

    /** Declared rejections that never occurred. */
    public List<String> rejectionsNeverGiven() {
        return namesWithZeroCount(countsByRejection());
    }

    /** The names with a zero count. */
    public static List<String> namesWithZeroCount(Map<String, Long> counts) {
        List<String> neverCounted = new ArrayList<>();
        counts.forEach((name, count) -> {
            if (count == 0) {
                neverCounted.add(name);
            }
        });
        return neverCounted;
    }

    /** How often an operation ran with one combination of arguments, such as {@code munmap mm=A va=v0 len=1}. */
    private record OpCount(OpKind kind, Op op, long count) {}

    private List<OpCount> opCounts() {
        List<OpCount> opCounts = new ArrayList<>();
        // The "alphabet" has a list for each of Ops.KINDS, with every enabled combination of its arguments.
        List<List<Op>> opsByKind = settings.preset().alphabet();
        // The engine calls each combination an "action", and numbers the actions in this order.
        int action = 0;
        for (int kind = 0; kind < opsByKind.size(); kind++) {
            for (Op op : opsByKind.get(kind)) {
                long count = outcome.actions().get(action).taken();
                opCounts.add(new OpCount(Ops.KINDS.get(kind), op, count));
                action++;
            }
        }
        return opCounts;
    }
}
