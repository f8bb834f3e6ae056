package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Widening;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The coverage counters of an exhaustive search, which show what a passing search has really tested. For example, a
 * rule of the form "if A, then B" is only tested where its <em>precondition</em> A holds.
 *
 * <p>The search engine keeps the counters in one flat array. This class defines the index and name of each counter. The
 * array has these groups, in this order:
 *
 * <ol>
 *   <li>for each invariant, how often its precondition held;
 *   <li>for each monitor (a rule about the PTE writes and TLB flushes of a step), how often its precondition held;
 *   <li>for each "review" monitor, how often it was broken. That does not fail the search, but asks a human to look;
 *   <li>for each progress property (calls can finish, all memory can be freed), the states that tested it;
 *   <li>for each race, such as a fork during a migration, the states in which it was under way;
 *   <li>for each kind of operation and each reason to reject it, how often it was rejected for that reason;
 *   <li>single counters, from {@link #STUCK_STATES} on;
 *   <li>for each condition that the design (the implementation under test) asks the search to reach, the states in
 *       which it held.
 * </ol>
 *
 * <p>A counter about states grows by at most 1 per state. A counter about steps grows with each step, as for the
 * rejections, the monitors, and those invariants that speak about a step.
 */
final class CoverageCounters {
    private static final int REASONS = Rejection.values().length;

    // The index at which each group of counters begins.
    private static final int FIRST_MONITOR = Invariants.ALL.size();

    static final int FIRST_REVIEW_MONITOR = FIRST_MONITOR + Monitors.ALL.size();
    private static final int FIRST_LIVENESS = FIRST_REVIEW_MONITOR + Monitors.FOR_REVIEW.size();
    static final int FIRST_RACE = FIRST_LIVENESS + Liveness.values().length;
    private static final int FIRST_REJECTION = FIRST_RACE + RaceCounters.NAMES.size();
    private static final int FIRST_SINGLE = FIRST_REJECTION + Ops.KINDS.size() * REASONS;

    /** The names of the counters, by index. The design's conditions are not included, since they vary. */
    static final List<String> NAMES = names();

    /** The names of the hardware monitors. */
    static final Set<String> MONITOR_NAMES =
            Monitors.ALL.stream().map(monitor -> monitor.name()).collect(Collectors.toSet());

    /** States in which no operation changes anything. */
    static final int STUCK_STATES = FIRST_SINGLE;

    /** States at the depth limit. */
    static final int STATES_AT_DEPTH_LIMIT = FIRST_SINGLE + 1;

    /** Failures that were ignored, because {@link ExplorationSettings#wantedFailures} asks for other failures. */
    static final int IGNORED_FAILURES = FIRST_SINGLE + 2;

    /** Steps in which the design made a different choice than the reference implementation. */
    static final int STEPS_WITH_OTHER_CHOICE = FIRST_SINGLE + 3;

    /** States whose progress got a search of its own, instead of the cheap {@link ProgressProof}. */
    static final int PROGRESS_SEARCHED = FIRST_SINGLE + 4;

    /** States in which that search for progress gave up at its limit. */
    static final int PROGRESS_UNDECIDED = FIRST_SINGLE + 5;

    /** In a search that combines features, such as {@code swap+fork}: states in which one page is affected by all. */
    static final int FEATURES_TOGETHER = FIRST_SINGLE + 6;

    /**
     * In a search whose machine was enlarged to reach a goal, such as two pages in swap at once: the states that meet
     * the goal. See {@link Widening}.
     */
    static final int WIDENING_GOAL_MET = FIRST_SINGLE + 7;

    /** Above 0 if the design has had leftovers. A counter also arrives from a cluster's workers and a checkpoint. */
    static final int LEFTOVERS = FIRST_SINGLE + 8;

    /** The first of the counters for {@link ExplorationSettings#designConditions}, which follow {@link #NAMES}. */
    static final int FIRST_DESIGN_CONDITION = FIRST_SINGLE + 9;

    private CoverageCounters() {}

    private static List<String> names() {
        List<String> names = new ArrayList<>();
        Invariants.ALL.forEach(invariant -> names.add("precondition " + invariant.name()));
        Monitors.ALL.forEach(monitor -> names.add("precondition " + monitor.name()));
        Monitors.FOR_REVIEW.forEach(monitor -> names.add("review " + monitor.name()));
        for (Liveness property : Liveness.values()) {
            names.add("precondition " + property.property());
        }
        RaceCounters.NAMES.forEach(race -> names.add("race " + race));
        for (OpKind kind : Ops.KINDS) {
            for (Rejection reason : Rejection.values()) {
                names.add("rejected " + kind.name() + " " + reason.text());
            }
        }
        names.addAll(List.of(
                "stuck", // STUCK_STATES
                "cut", // STATES_AT_DEPTH_LIMIT
                "unwanted", // IGNORED_FAILURES
                "differing", // STEPS_WITH_OTHER_CHOICE
                "progress searched", // PROGRESS_SEARCHED
                "progress undecided", // PROGRESS_UNDECIDED
                "together", // FEATURES_TOGETHER
                "wide", // WIDENING_GOAL_MET
                "leftovers")); // LEFTOVERS
        return List.copyOf(names);
    }

    /** Given the values of all counters, returns those before the single counters, by counter name. */
    static Map<String, Long> countsByName(List<Long> counters) {
        Map<String, Long> counts = new TreeMap<>();
        for (int i = 0; i < FIRST_SINGLE; i++) {
            // Most pairs of an operation and a reason cannot occur, so rejections with a count of 0 are left out.
            boolean isRejection = i >= FIRST_REJECTION;
            if (!isRejection || counters.get(i) > 0) {
                counts.put(NAMES.get(i), counters.get(i));
            }
        }
        return counts;
    }

    /** Given the values of all counters, returns how often the precondition of each rule held, by the rule's name. */
    static Map<String, Long> countsByPrecondition(List<Long> counters) {
        Map<String, Long> counts = new LinkedHashMap<>();
        for (int i = 0; i < Invariants.ALL.size(); i++) {
            counts.put(Invariants.ALL.get(i).name(), counters.get(i));
        }
        for (int i = 0; i < Monitors.ALL.size(); i++) {
            counts.put(Monitors.ALL.get(i).name(), counters.get(FIRST_MONITOR + i));
        }
        for (Liveness property : Liveness.values()) {
            counts.put(property.property(), counters.get(indexOfProgressProperty(property)));
        }
        return counts;
    }

    /** Given the values of all counters, returns how often each race occurred, by the race's name. */
    static Map<String, Long> countsByRace(List<Long> counters) {
        Map<String, Long> counts = new LinkedHashMap<>();
        for (int i = 0; i < RaceCounters.NAMES.size(); i++) {
            counts.put(RaceCounters.NAMES.get(i), counters.get(FIRST_RACE + i));
        }
        return counts;
    }

    /** The index of the counter for one reason to reject one kind of operation. */
    static int indexOfRejection(int kind, Rejection reason) {
        return indexOfRejection(kind, reason.ordinal());
    }

    static int indexOfRejection(int kind, int reasonOrdinal) {
        return FIRST_REJECTION + kind * REASONS + reasonOrdinal;
    }

    static int indexOfProgressProperty(Liveness property) {
        return FIRST_LIVENESS + property.ordinal();
    }

    static int indexOfMonitor(int monitor) {
        return FIRST_MONITOR + monitor;
    }

    /** Counts each monitor whose bit is set in the mask. */
    static void countMonitors(int monitorMask, Sink sink) {
        // Visit each set bit, lowest first.
        for (int remaining = monitorMask; remaining != 0; remaining &= remaining - 1) {
            sink.count(indexOfMonitor(Integer.numberOfTrailingZeros(remaining)));
        }
    }
}
