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
import java.util.stream.Collectors;

/**
 * The coverage counters of an exhaustive search, which show what a passing search has really tested. The engine keeps
 * them in one flat array. This class defines the index and name of each, and {@link InvariantCoverage} updates most
 * of them. The array has these groups, in this order:
 *
 * <ol>
 *   <li>for each invariant, how often its precondition held;
 *   <li>for each monitor (a rule about the hardware events of a step), how often its precondition held;
 *   <li>for each monitor whose violation is only a warning, to be reviewed by a human, how often it was broken;
 *   <li>for each progress property, the states that tested it;
 *   <li>for each race, the states in which it was under way; see {@link RaceCounters};
 *   <li>for each kind of operation and each reason, how often it was rejected;
 *   <li>single counters, from {@link #STUCK_STATES} on;
 *   <li>the design's own conditions, from {@link #FIRST_DESIGN_CONDITION} on.
 * </ol>
 *
 * <p>Rejections, monitors and the invariants of steps are counted per step, the rest per state.
 */
final class CoverageCounters {
    private static final int REASONS = Rejection.values().length;

    // The index at which each group of counters begins.
    private static final int FIRST_MONITOR = Invariants.ALL.size();

    static final int FIRST_REVIEW_MONITOR = FIRST_MONITOR + Monitors.ALL.size();
    private static final int FIRST_LIVENESS = FIRST_REVIEW_MONITOR + Monitors.FOR_REVIEW.size();
    static final int FIRST_RACE = FIRST_LIVENESS + Liveness.values().length;
    static final int FIRST_REJECTION = FIRST_RACE + RaceCounters.NAMES.size();
    private static final int FIRST_OTHER = FIRST_REJECTION + Ops.KINDS.size() * REASONS;

    /** The names of all counters. */
    static final List<String> NAMES = names();

    /** The names of the hardware monitors. */
    static final Set<String> MONITOR_NAMES =
            Monitors.ALL.stream().map(monitor -> monitor.name()).collect(Collectors.toSet());

    /** States in which no operation changes anything. */
    static final int STUCK_STATES = FIRST_OTHER;

    /** States at the depth limit. */
    static final int STATES_AT_DEPTH_LIMIT = FIRST_OTHER + 1;

    /** Failures that {@link ExplorationSettings#wantedFailures} filtered out. */
    static final int IGNORED_FAILURES = FIRST_OTHER + 2;

    /** Steps in which the design made a different choice than the reference implementation. */
    static final int STEPS_WITH_OTHER_CHOICE = FIRST_OTHER + 3;

    /** States that needed a progress check of their own; see {@link ProgressProof}. */
    static final int PROGRESS_SEARCHED = FIRST_OTHER + 4;

    /** States whose progress check gave up. */
    static final int PROGRESS_UNDECIDED = FIRST_OTHER + 5;

    /** States in which all features of a preset such as {@code swap+fork} act on the same page. */
    static final int FEATURES_TOGETHER = FIRST_OTHER + 6;

    /**
     * States that use the extra room of an enlarged preset, such as two pages in swap at once; see {@link Widening}.
     */
    static final int WIDENING_GOAL_MET = FIRST_OTHER + 7;

    /** The first of the counters for {@link ExplorationSettings#designConditions}, which follow {@link #NAMES}. */
    static final int FIRST_DESIGN_CONDITION = FIRST_OTHER + 8;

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
                "stuck",
                "cut",
                "unwanted",
                "differing",
                "progress searched",
                "progress undecided",
                "together",
                "wide"));
        return List.copyOf(names);
    }

    /** Extracts from the values of all counters how often each property's precondition held, by the property's name. */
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

    /** Extracts from the values of all counters how often each race occurred, by the race's name. */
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
