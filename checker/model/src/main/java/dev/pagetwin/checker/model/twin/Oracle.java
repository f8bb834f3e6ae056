package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.ReferenceCounts;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.BlockChange;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.compound.Bulk;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks states and steps against all invariants, and hardware events against all monitors. Counts how often each
 * precondition is met, to expose vacuous passes.
 */
public final class Oracle {
    // Indices into Invariants.ALL.
    private static final int[] OF_STEPS = indices(Invariant::isAboutSteps);
    private static final int[] OF_STATES = indices(invariant -> !invariant.isAboutSteps());

    // A test of a rule's type would take as long as most rules do.
    private static final Invariant.StateRule[] STATE_RULES = IntStream.of(OF_STATES)
            .mapToObj(i -> (Invariant.StateRule) Invariants.ALL.get(i).rule())
            .toArray(Invariant.StateRule[]::new);
    private static final Invariant.StepRule[] STEP_RULES = IntStream.of(OF_STEPS)
            .mapToObj(i -> (Invariant.StepRule) Invariants.ALL.get(i).rule())
            .toArray(Invariant.StepRule[]::new);

    private final long[] invariants = new long[Invariants.ALL.size()];
    private final long[] monitors = new long[Monitors.ALL.size()];
    private final Set<String> forReview = new TreeSet<>();
    private int monitorsMet;
    private @Nullable ReferenceCounts counted;
    private final Map<BlockChange, Long> blocks = new EnumMap<>(BlockChange.class);

    /** The last state checked; cached because many steps change nothing. */
    private @Nullable Machine judged;

    private @Nullable Accounting judgedAccounting;
    private List<String> judgedBroken = List.of();
    private final long[] reached = new long[Invariants.ALL.size()];

    private static int[] indices(Predicate<Invariant> wanted) {
        return IntStream.range(0, Invariants.ALL.size())
                .filter(i -> wanted.test(Invariants.ALL.get(i)))
                .toArray();
    }

    /** The names of the violated invariants, assuming correct reference counts. */
    public List<String> judge(Machine m) {
        ReferenceCounts counts = counted == null ? new ReferenceCounts(m.bounds()) : counted;
        counted = counts;
        counts.count(m);
        return judge(m, counts.accounting());
    }

    /** The names of the violated invariants, in catalogue order. */
    public List<String> judge(Machine m, Accounting accounting) {
        if (m == judged && Objects.equals(accounting, judgedAccounting)) {
            for (int i = 0; i < invariants.length; i++) {
                invariants[i] += reached[i];
            }
            return new ArrayList<>(judgedBroken);
        }
        List<String> broken = broken(m, accounting, /* countsHolders= */ true);
        judged = m;
        judgedAccounting = accounting;
        judgedBroken = List.copyOf(broken);
        return broken;
    }

    /**
     * Like {@link #judge(Machine, Accounting)}, for a large state whose mappings and counters are known to be the
     * specification's.
     */
    List<String> judgeWithoutCounting(Machine m, Accounting accounting) {
        judged = null;
        return broken(m, accounting, /* countsHolders= */ false);
    }

    private List<String> broken(Machine m, Accounting accounting, boolean countsHolders) {
        List<String> broken = new ArrayList<>();
        for (int rule = 0; rule < STATE_RULES.length; rule++) {
            int i = OF_STATES[rule];
            Checks checks = new Checks();
            if (countsHolders || !Invariants.ALL.get(i).attributes().contains(Invariant.Attribute.COUNTS_HOLDERS)) {
                STATE_RULES[rule].judge(m, accounting, checks);
            }
            reached[i] = checks.reached();
            invariants[i] += reached[i];
            if (!checks.broken().isEmpty()) {
                broken.add(Invariants.ALL.get(i).name());
            }
        }
        return broken;
    }

    /** The names of the invariants of steps that a step violates, in catalogue order. */
    public List<String> judge(TakenStep step) {
        return judge(step, invariant -> {});
    }

    /** @param applied gets the index in {@link Invariants#ALL} of each invariant whose precondition the step meets */
    public List<String> judge(TakenStep step, IntConsumer applied) {
        List<String> broken = new ArrayList<>();
        // A rejected step has not happened, and a bulk call is defined as a sequence of the operations that these rules
        // describe.
        if (step.result() instanceof Result.Rejected || step.op() instanceof Bulk) {
            return broken;
        }
        Checks checks = new Checks();
        for (int rule = 0; rule < STEP_RULES.length; rule++) {
            int i = OF_STEPS[rule];
            STEP_RULES[rule].judge(step, checks);
            if (checks.reached() > 0) {
                invariants[i] += checks.reached();
                applied.accept(i);
                if (!checks.broken().isEmpty()) {
                    broken.add(Invariants.ALL.get(i).name());
                }
                checks = new Checks();
            }
        }
        return broken;
    }

    /** The names of the monitors that a step's hardware events violate, in catalogue order. */
    public List<String> judge(Machine before, List<HardwareEvent> events) {
        List<String> broken = new ArrayList<>();
        monitorsMet = 0;
        if (events.isEmpty()) {
            return broken;
        }
        BlockChange.count(events, blocks);
        Monitor.Context context = Monitor.Context.of(before);
        for (int i = 0; i < monitors.length; i++) {
            Monitor monitor = Monitors.ALL.get(i);
            Checks checks = new Checks();
            monitor.rule().judge(context, events, checks);
            monitors[i] += checks.reached();
            monitorsMet |= checks.reached() > 0 ? 1 << i : 0;
            if (!checks.broken().isEmpty()) {
                broken.add(monitor.name());
            }
        }
        review(context, events);
        return broken;
    }

    private void review(Monitor.Context context, List<HardwareEvent> events) {
        for (int i = 0; i < Monitors.FOR_REVIEW.size(); i++) {
            Monitor monitor = Monitors.FOR_REVIEW.get(i);
            Checks checks = new Checks();
            monitor.rule().judge(context, events, checks);
            if (!checks.broken().isEmpty()) {
                forReview.add(monitor.name());
                monitorsMet |= 1 << (monitors.length + i);
            }
        }
    }

    /** How often an invariant's precondition was met, by index in {@link Invariants#ALL}. */
    public long preconditions(int invariant) {
        return invariants[invariant];
    }

    /**
     * One bit for each of {@link Monitors#ALL} whose precondition the last events met, and then one for each of {@link
     * Monitors#FOR_REVIEW} that they broke.
     */
    public int monitorsMet() {
        return monitorsMet;
    }

    /** Reports the monitors that have asked for review since the last call. */
    void reportReviews(Observer observer) {
        if (!forReview.isEmpty()) {
            forReview.forEach(observer::needsReview);
            forReview.clear();
        }
    }

    /** Reports the coverage counts. */
    void report(Observer observer) {
        for (int i = 0; i < invariants.length; i++) {
            observer.judged(Invariants.ALL.get(i).name(), invariants[i]);
        }
        for (int i = 0; i < monitors.length; i++) {
            observer.judged(Monitors.ALL.get(i).name(), monitors[i]);
        }
        blocks.forEach(observer::changed);
    }
}
