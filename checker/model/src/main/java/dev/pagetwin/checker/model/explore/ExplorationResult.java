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
 * not tested. For example, an operation may never have run. Or a <em>property</em> (a rule that the search checks) may
 * have the form "if A, then B", and its <em>precondition</em> A may never have held.
 *
 * <p>The search also checks <em>progress</em>: from each state, the running calls can finish, and all memory can then
 * be freed.
 *
 * @param settings the settings of the search: its preset, its design, and which failures it wants to find
 * @param outcome the raw result of the search engine: how it ended, and its counts
 * @param failingSteps a shortest operation sequence that fails, or null if none was found. Only failures selected by
 *     {@link ExplorationSettings#wantedFailures} count.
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

    /** How a replay of {@link #failingSteps} must compare the design with the specification to show the failure. */
    public Compare compareForReplay() {
        SearchResult.Violation violation = outcome.violation();
        // A replay sees a lack of progress only if it checks progress after each step.
        return violation != null && violation.ofProgress() ? Compare.PROGRESS : settings.compare();
    }

    /**
     * The number of states that have tested a progress property. A state with work in progress tests that its calls can
     * finish. A state without work in progress tests that all memory can be freed.
     */
    public long statesThatTested(Liveness property) {
        return counter(CoverageCounters.indexOfProgressProperty(property));
    }

    /**
     * The number of states whose progress needed a search of its own, because the cheap proof ({@link ProgressProof})
     * did not apply to them.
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

    /** The depth of the deepest state. */
    public int depth() {
        // The search is breadth-first, and has one level of states for each depth, starting with depth 0.
        return outcome.levels().size() - 1;
    }

    /** The number of states in which no operation changes anything. */
    public long stuckStates() {
        return counter(CoverageCounters.STUCK_STATES);
    }

    /** The number of states left unexpanded at the depth limit. */
    public long statesAtDepthLimit() {
        return counter(CoverageCounters.STATES_AT_DEPTH_LIMIT);
    }

    /** The number of failing steps that were ignored, because the search wants to find another kind of failure. */
    public long ignoredFailures() {
        return counter(CoverageCounters.IGNORED_FAILURES);
    }

    /** The number of steps in which the design made a different choice than the reference implementation. */
    public long stepsWithOtherChoice() {
        return counter(CoverageCounters.STEPS_WITH_OTHER_CHOICE);
    }

    /**
     * The names of the broken monitors that only warn: they ask for a human's review, and do not fail the search. A
     * monitor is a rule about the PTE writes and TLB flushes of a step.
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
     * Whether the search has failed to test the preset's combination of features: it visited every state, and they
     * never acted on the same page.
     */
    public boolean featuresNeverTogether() {
        return isExhausted()
                && statesWithFeaturesTogether() == 0
                && !settings.preset().features().isEmpty();
    }

    /**
     * A <em>widened</em> preset has been enlarged to reach a goal, such as two pages in swap, or three processes. This
     * is the number of states that meet the goal.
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

    /**
     * Coverage counts by name: how often each precondition held, each race occurred, and each operation was rejected
     * for each reason.
     */
    public Map<String, Long> coverageCounts() {
        Map<String, Long> counts = new TreeMap<>();
        // The counters for preconditions and races come first, and then those for rejections. STUCK_STATES is the first
        // counter after them.
        int endOfRejections = CoverageCounters.STUCK_STATES;
        for (int i = 0; i < endOfRejections; i++) {
            // Most pairs of an operation and a reason cannot occur, so rejections with a count of 0 are left out.
            boolean isRejection = i >= CoverageCounters.FIRST_REJECTION;
            if (!isRejection || counter(i) > 0) {
                counts.put(CoverageCounters.NAMES.get(i), counter(i));
            }
        }
        return counts;
    }

    /** The execution count of each operation in the preset. */
    public Map<String, Long> countsByOperation() {
        Map<String, Long> taken = new TreeMap<>();
        forEachAction((kind, op, count) -> taken.merge(kind.name(), count, Long::sum));
        return taken;
    }

    /** The preset's operations that never ran. */
    public List<String> operationsNeverTaken() {
        return namesWithZeroCount(countsByOperation());
    }

    /** Argument values never covered, such as {@code fault page=none}, for operations that did run. */
    public List<String> argumentsNeverTaken() {
        Set<String> neverTaken = Set.copyOf(operationsNeverTaken());
        Map<String, Long> taken = new TreeMap<>();
        forEachAction((kind, op, count) -> {
            for (OpKind.Arg arg : kind.args()) {
                if (!neverTaken.contains(kind.name())) {
                    String argumentWithValue = Preset.text(kind, arg, op);
                    taken.merge(argumentWithValue, count, Long::sum);
                }
            }
        });
        return namesWithZeroCount(taken);
    }

    /** How often the precondition of each property held. */
    public Map<String, Long> countsByPrecondition() {
        return CoverageCounters.countsByPrecondition(outcome.counters());
    }

    /** Properties whose precondition never held, so that they passed vacuously. */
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

    /** Receives an operation, its kind and its execution count. */
    private interface ActionVisitor {
        void visit(OpKind kind, Op op, long count);
    }

    /**
     * Visits each <em>action</em>: an operation of the preset with one combination of arguments. The preset's alphabet
     * lists the actions, and the engine numbers them in that order.
     */
    private void forEachAction(ActionVisitor visitor) {
        List<List<Op>> opsByKind = settings.preset().alphabet();
        int action = 0;
        for (int kind = 0; kind < opsByKind.size(); kind++) {
            for (Op op : opsByKind.get(kind)) {
                visitor.visit(
                        Ops.KINDS.get(kind), op, outcome.actions().get(action).taken());
                action++;
            }
        }
    }
}
