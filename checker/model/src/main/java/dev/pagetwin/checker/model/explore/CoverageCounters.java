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
 * The index and name of each coverage counter in an exhaustive search's flat array. A counter about states grows by at
 * most 1 per state. Those of rejections, monitors and step invariants grow with each step.
 */
final class CoverageCounters {
    private static final int REASONS = Rejection.values().length;

    private static final int FIRST_MONITOR = Invariants.ALL.size();

    static final int FIRST_REVIEW_MONITOR = FIRST_MONITOR + Monitors.ALL.size();
    private static final int FIRST_LIVENESS = FIRST_REVIEW_MONITOR + Monitors.FOR_REVIEW.size();
    static final int FIRST_RACE = FIRST_LIVENESS + Liveness.values().length;
    private static final int FIRST_REJECTION = FIRST_RACE + RaceCounters.NAMES.size();
    private static final int FIRST_SINGLE = FIRST_REJECTION + Ops.KINDS.size() * REASONS;

    /** Without the design's conditions, since they vary. */
    static final List<String> NAMES = names();

    static final Set<String> MONITOR_NAMES =
            Monitors.ALL.stream().map(monitor -> monitor.name()).collect(Collectors.toSet());

    /** States in which no operation changes anything. */
    static final int STUCK_STATES = FIRST_SINGLE;

    static final int STATES_AT_DEPTH_LIMIT = FIRST_SINGLE + 1;

    /** Ignored because {@code ExplorationSettings.wantedFailures} asks for other failures. */
    static final int IGNORED_FAILURES = FIRST_SINGLE + 2;

    static final int STEPS_WITH_OTHER_CHOICE = FIRST_SINGLE + 3;

    /** States whose progress got a search of its own, instead of the cheap {@link ProgressProof}. */
    static final int PROGRESS_SEARCHED = FIRST_SINGLE + 4;

    /** States in which that search for progress gave up at its limit. */
    static final int PROGRESS_UNDECIDED = FIRST_SINGLE + 5;

    /** In a search that combines features, such as {@code swap+fork}: states in which one page is affected by all. */
    static final int FEATURES_TOGETHER = FIRST_SINGLE + 6;

    /** States that meet the goal of the preset's {@link Widening}. */
    static final int WIDENING_GOAL_MET = FIRST_SINGLE + 7;

    /** Above 0 if the design has had leftovers. A counter, since those also arrive from workers and checkpoints. */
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

    static Map<String, Long> countsByRace(List<Long> counters) {
        Map<String, Long> counts = new LinkedHashMap<>();
        for (int i = 0; i < RaceCounters.NAMES.size(); i++) {
            counts.put(RaceCounters.NAMES.get(i), counters.get(FIRST_RACE + i));
        }
        return counts;
    }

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

    static void countMonitors(int monitorMask, Sink sink) {
        for (int remaining = monitorMask; remaining != 0; remaining &= remaining - 1) {
            sink.count(indexOfMonitor(Integer.numberOfTrailingZeros(remaining)));
        }
    }
}
