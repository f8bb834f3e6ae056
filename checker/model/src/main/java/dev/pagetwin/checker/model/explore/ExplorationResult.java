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
 * The result of an exhaustive search, and what it has not tested.
 *
 * @param failingSteps a shortest failing run, or null. For a deadlock or leak, it is sure to be shortest only with
 *     {@link Compare#PROGRESS} on a design
 * @param peakBytes peak memory use of the engine's tables and queue
 */
public record ExplorationResult(
        ExplorationSettings settings,
        SearchResult outcome,
        @Nullable List<Op> failingSteps,
        long peakBytes,
        long nanos) {
    public boolean isExhausted() {
        // The engine does not know about the depth limit, so it also reports EXHAUSTED if that limit ended the search.
        return outcome.status() == SearchResult.Status.EXHAUSTED && statesAtDepthLimit() == 0;
    }

    public Compare compareForReplay() {
        SearchResult.Violation violation = outcome.violation();
        boolean isDeadlockOrLeak = violation != null && violation.ofProgress();
        // A search finds deadlocks and leaks in every mode, but a replay looks for them only in the mode PROGRESS.
        return isDeadlockOrLeak ? Compare.PROGRESS : settings.compare();
    }

    public int depth() {
        return outcome.newStatesByDepth().size() - 1;
    }

    // ---- progress, which means that there is no deadlock and no leak

    /**
     * A state with work in progress is checked only for {@code CALLS_FINISH}, and an idle one for
     * {@code TEARDOWN_FREES_ALL}.
     */
    public long statesCheckedFor(Liveness property) {
        return counter(CoverageCounters.indexOfProgressProperty(property));
    }

    /** The states that the cheap {@link ProgressProof} has not spared a search for deadlocks and leaks. */
    public long statesWithProgressSearch() {
        return counter(CoverageCounters.PROGRESS_SEARCHED);
    }

    public long statesWithProgressUndecided() {
        return counter(CoverageCounters.PROGRESS_UNDECIDED);
    }

    /** An ignored failure spoils the proof, because the search does not go on beyond a failing step. */
    public boolean provesProgress() {
        return isExhausted() && ignoredFailures() == 0 && statesWithProgressUndecided() == 0;
    }

    // ---- single counters

    public boolean hasLeftovers() {
        return counter(CoverageCounters.LEFTOVERS) > 0;
    }

    /** States in which no operation changes anything. Only a statistic, and no failure. */
    public long stuckStates() {
        return counter(CoverageCounters.STUCK_STATES);
    }

    public long statesAtDepthLimit() {
        return counter(CoverageCounters.STATES_AT_DEPTH_LIMIT);
    }

    /** Counts the failures that were ignored because the search wants another kind. */
    public long ignoredFailures() {
        return counter(CoverageCounters.IGNORED_FAILURES);
    }

    /** Steps in which the design was legal but unlike the reference, as when it refused to save tags. */
    public long stepsWithOtherChoice() {
        return counter(CoverageCounters.STEPS_WITH_OTHER_CHOICE);
    }

    public List<String> monitorsBrokenForReview() {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < Monitors.FOR_REVIEW.size(); i++) {
            if (counter(CoverageCounters.FIRST_REVIEW_MONITOR + i) > 0) {
                names.add(Monitors.FOR_REVIEW.get(i).name());
            }
        }
        return List.copyOf(names);
    }

    public long statesWithFeaturesTogether() {
        return counter(CoverageCounters.FEATURES_TOGETHER);
    }

    /** Whether the preset has missed its purpose: in {@code swap+fork}, swap and fork never acted on the same page. */
    public boolean featuresNeverTogether() {
        return isExhausted()
                && statesWithFeaturesTogether() == 0
                && !settings.preset().features().isEmpty();
    }

    public long statesMeetingWideningGoal() {
        return counter(CoverageCounters.WIDENING_GOAL_MET);
    }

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

    public Map<String, Long> coverageCounts() {
        return CoverageCounters.countsByName(outcome.counters());
    }

    /** The keys are names such as {@code fault}. */
    public Map<String, Long> countsByOperation() {
        Map<String, Long> counts = new TreeMap<>();
        for (OpCount opCount : opCounts()) {
            counts.merge(opCount.kind().name(), opCount.count(), Long::sum);
        }
        return counts;
    }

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

    public List<String> racesNeverReached() {
        return namesWithZeroCount(CoverageCounters.countsByRace(outcome.counters()));
    }

    /** A key is the operation's name and the reason. */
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

    public List<String> rejectionsNeverGiven() {
        return namesWithZeroCount(countsByRejection());
    }

    public static List<String> namesWithZeroCount(Map<String, Long> counts) {
        List<String> neverCounted = new ArrayList<>();
        counts.forEach((name, count) -> {
            if (count == 0) {
                neverCounted.add(name);
            }
        });
        return neverCounted;
    }

    private record OpCount(OpKind kind, Op op, long count) {}

    private List<OpCount> opCounts() {
        List<OpCount> opCounts = new ArrayList<>();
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
