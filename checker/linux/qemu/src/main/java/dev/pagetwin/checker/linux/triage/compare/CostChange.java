package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Costs;
import dev.pagetwin.checker.linux.guest.observe.Costs.Metric;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * A call that costs more or less with a patch. These are counts under QEMU, and no measure of time on hardware.
 *
 * @param transitions the number of transitions with a backing and a folio size for which the sum has changed by more than {@link #PERCENT}
 * @param now their sum on the kernel under test
 * @param was their sum on the base
 * @param example the transition whose count has changed most
 */
public record CostChange(CallType type, Metric metric, int transitions, long now, long was, Transition example) {
    public static final int PERCENT = 10;

    public boolean costsMore() {
        return now > was;
    }

    /** Whether flushes have vanished, or only the patch needs an exemption. Either may be wrong in a race that never ran. */
    public boolean needsReview() {
        return metric.isExemption() || metric == Metric.INVALIDATIONS && !costsMore();
    }

    /** The transitions that are summed up. A change on one kind of folio must not drown in the others. */
    private record Group(CallType type, Metric metric, Dimension.Value backing, Dimension.Value folio) {}

    /** The groups that are reported as one change. */
    private record Row(CallType type, Metric metric, boolean costsMore) {}

    /**
     * Finds the changes of cost. The calls that cost more come first, and the greatest ratio first.
     *
     * @param confirm whether a transition's difference is more than noise. It is slow.
     */
    static List<CostChange> of(List<Transition> transitions, BiPredicate<Transition, Metric> confirm) {
        Map<Row, CostChange> changes = new LinkedHashMap<>();
        for (CostChange sum : sumByGroup(transitions)) {
            Row row = new Row(sum.type, sum.metric, sum.costsMore());
            // Once one group has confirmed the change, the others are believed.
            if (sum.isNotable() && (changes.containsKey(row) || confirm.test(sum.example, sum.metric))) {
                changes.merge(row, sum, CostChange::plus);
            }
        }
        return changes.values().stream()
                .sorted(Comparator.comparing(CostChange::costsMore)
                        .thenComparingDouble(CostChange::magnitude)
                        .reversed())
                .toList();
    }

    private static Collection<CostChange> sumByGroup(List<Transition> transitions) {
        Map<Group, CostChange> sums = new LinkedHashMap<>();
        for (Transition transition : transitions) {
            Costs cost = transition.cost();
            if (cost == null || !transition.ranPatch()) {
                continue;
            }
            StartState start = transition.from().start();
            CallType type = transition.call().type();
            for (Metric metric : Metric.values()) {
                if (metric == Metric.INSTRUCTIONS && cost.interrupted()) {
                    continue;
                }
                long now = cost.now().get(metric.ordinal());
                long was = cost.was().get(metric.ordinal());
                sums.merge(
                        new Group(type, metric, start.get("backing"), start.get("folio")),
                        new CostChange(type, metric, 1, now, was, transition),
                        CostChange::plus);
            }
        }
        return sums.values();
    }

    /** An exemption is notable only if the base never needs it. */
    private boolean isNotable() {
        return 100 * Math.abs(now - was) > PERCENT * was && (!metric.isExemption() || was == 0);
    }

    /** Equal for a cost that has doubled and one that has halved. */
    private double magnitude() {
        return Math.abs(Math.log((now + 1.0) / (was + 1.0)));
    }

    private CostChange plus(CostChange other) {

        return new CostChange(
                type,
                metric,
                transitions + other.transitions,
                now + other.now,
                was + other.was,
                distance(other.example) > distance(example) ? other.example : example);
    }

    private long distance(Transition transition) {
        Costs cost = transition.cost();
        return cost == null ? 0 : Math.abs(cost.difference(metric));
    }
}
