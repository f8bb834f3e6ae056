package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Oracle;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Meeting;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Widening;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Coverage counters of the exhaustive search: property preconditions, rejections and races. Rejections, hardware
 * monitors and the invariants of steps are counted per step, the rest per state.
 */
final class CoverageCounters {
    private static final int REASONS = Rejection.values().length;
    private static final List<Class<?>> CALLS = Arrays.asList(Call.class.getPermittedSubclasses());

    /** Where each group of counters begins. */
    private static final int MONITORS = Invariants.ALL.size();

    static final int REVIEWS = MONITORS + Monitors.ALL.size();
    private static final int LIVENESS = REVIEWS + Monitors.FOR_REVIEW.size();
    private static final int RACES = LIVENESS + Liveness.values().length;
    static final int REJECTIONS = RACES + races().size();
    private static final int OTHERS = REJECTIONS + Ops.KINDS.size() * REASONS;

    /** The names of all counters. */
    static final List<String> NAMES = names();

    /** The names of the hardware monitors. */
    static final Set<String> MONITORED =
            Monitors.ALL.stream().map(monitor -> monitor.name()).collect(Collectors.toSet());

    /** States in which no operation changes anything. */
    static final int STUCK = OTHERS;

    /** States at the depth limit. */
    static final int CUT = OTHERS + 1;

    /** Divergences that {@link Question#wanted} filtered out. */
    static final int UNWANTED = OTHERS + 2;

    /** Steps in which the design chose otherwise than the reference. */
    static final int DIFFERING = OTHERS + 3;

    /** States that needed a progress check of their own; see {@link Descent}. */
    static final int PROGRESS_SEARCHED = OTHERS + 4;

    /** States whose progress check gave up. */
    static final int PROGRESS_UNDECIDED = OTHERS + 5;

    /** States in which the features of the preset meet on one page. */
    static final int TOGETHER = OTHERS + 6;

    /** States in which a wider twin has reached the goal of its {@link Widening}. */
    static final int WIDE = OTHERS + 7;

    /** The first of the counters for {@link Question#sometimes}, which follow {@link #NAMES}. */
    static final int SOMETIMES = OTHERS + 8;

    private final Oracle oracle = new Oracle();
    private final Oracle oracleOfSteps = new Oracle();
    private final long[] before = new long[Invariants.ALL.size()];
    private final int[] seen = new int[CALLS.size()];

    private final Meeting meeting;
    private final @Nullable Widening widening;

    CoverageCounters(Preset preset) {
        this.meeting = new Meeting(preset.features());
        this.widening = preset.widening();
    }

    private static List<String> names() {
        List<String> names = new ArrayList<>();
        Invariants.ALL.forEach(invariant -> names.add("precondition " + invariant.name()));
        Monitors.ALL.forEach(monitor -> names.add("precondition " + monitor.name()));
        Monitors.FOR_REVIEW.forEach(monitor -> names.add("review " + monitor.name()));
        for (Liveness property : Liveness.values()) {
            names.add("precondition " + property.property());
        }
        races().forEach(race -> names.add("race " + race));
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

    /** Picks from all counters those of the preconditions, by property. */
    static Map<String, Long> ofPreconditions(List<Long> counters) {
        Map<String, Long> counts = new LinkedHashMap<>();
        for (int i = 0; i < Invariants.ALL.size(); i++) {
            counts.put(Invariants.ALL.get(i).name(), counters.get(i));
        }
        for (int i = 0; i < Monitors.ALL.size(); i++) {
            counts.put(Monitors.ALL.get(i).name(), counters.get(MONITORS + i));
        }
        for (Liveness property : Liveness.values()) {
            counts.put(property.property(), counters.get(liveness(property)));
        }
        return counts;
    }

    /** Picks from all counters those of the races, by name. */
    static Map<String, Long> ofRaces(List<Long> counters) {
        Map<String, Long> counts = new LinkedHashMap<>();
        List<String> races = races();
        for (int i = 0; i < races.size(); i++) {
            counts.put(races.get(i), counters.get(RACES + i));
        }
        return counts;
    }

    private static String name(int call) {
        return OpKind.kebab(CALLS.get(call).getSimpleName());
    }

    /** Race names: each pair of calls, then each call with a locked folio, migration, writeback and swapoff. */
    private static List<String> races() {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < CALLS.size(); i++) {
            for (int j = 0; j <= i; j++) {
                names.add(name(i) + " with " + name(j));
            }
        }
        for (String partner : List.of("a locked folio", "migration", "writeback", "swapoff")) {
            for (int i = 0; i < CALLS.size(); i++) {
                names.add(name(i) + " with " + partner);
            }
        }
        return names;
    }

    static int rejection(int kind, Rejection reason) {
        return rejection(kind, reason.ordinal());
    }

    static int rejection(int kind, int reasonOrdinal) {
        return REJECTIONS + kind * REASONS + reasonOrdinal;
    }

    static int liveness(Liveness property) {
        return LIVENESS + property.ordinal();
    }

    static int monitor(int monitor) {
        return MONITORS + monitor;
    }

    /** The invariants that a state violates, assuming correct reference counts. Records which preconditions held. */
    List<String> judge(Machine m) {
        for (int i = 0; i < before.length; i++) {
            before[i] = oracle.preconditions(i);
        }
        return oracle.judge(m);
    }

    /** The invariants that a step violates. Counts those whose preconditions held. */
    List<String> judgeStep(TakenStep step, Sink sink) {
        return oracleOfSteps.judge(step, sink::count);
    }

    /** Updates the counters for the state last passed to {@link #judge}. */
    void count(Machine m, Sink sink) {
        count(meeting.happensIn(m), TOGETHER, sink);
        count(widening != null && widening.isReachedIn(m), WIDE, sink);
        for (int i = 0; i < before.length; i++) {
            count(oracle.preconditions(i) > before[i], i, sink);
        }
        if (m.mms().any(mm -> mm.call() != null)) {
            races(m, sink);
        }
    }

    private void races(Machine m, Sink sink) {
        Arrays.fill(seen, 0);
        m.mms().forEach((id, mm) -> {
            Call call = mm.call();
            if (call != null) {
                seen[CALLS.indexOf(call.getClass())]++;
            }
        });
        boolean locked = m.folios().any(folio -> folio.lock() == FolioLock.RECLAIM);
        boolean migration = m.folios().any(folio -> folio.lock() == FolioLock.MIGRATION);
        boolean writeback = m.folios().any(Folio::writeback);
        boolean inSwapoff = m.swapoffRunning();
        int pairs = RACES;
        int partnerCounter = RACES + seen.length * (seen.length + 1) / 2;
        for (int i = 0; i < seen.length; i++) {
            for (int j = 0; j <= i; j++, pairs++) {
                count(seen[i] > 0 && (i == j ? seen[i] > 1 : seen[j] > 0), pairs, sink);
            }
            count(seen[i] > 0 && locked, partnerCounter + i, sink);
            count(seen[i] > 0 && migration, partnerCounter + seen.length + i, sink);
            count(seen[i] > 0 && writeback, partnerCounter + 2 * seen.length + i, sink);
            count(seen[i] > 0 && inSwapoff, partnerCounter + 3 * seen.length + i, sink);
        }
    }

    private static void count(boolean met, int counter, Sink sink) {
        if (met) {
            sink.count(counter);
        }
    }
}
