package dev.pagetwin.checker.linux.compare;

import dev.pagetwin.checker.linux.observe.Costs;
import dev.pagetwin.checker.linux.observe.Costs.Metric;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.state.StartState;
import dev.pagetwin.spec.syscall.CallType;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * A call that costs more or less with a patch. These are counts under QEMU, and no measure of time on hardware.
 *
 * @param transitions those with a backing and a folio size for which the sum has changed by more than {@link #PERCENT}
 * @param now their sum on the kernel under test
 * @param was their sum on the base
 * @param example the one whose count has changed most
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

    /**
     * The calls that cost more first, and the greatest ratio first.
     *
     * @param lasts whether a transition's difference is more than chance. It is slow.
     */
    static List<CostChange> of(List<Transition> transitions, BiPredicate<Transition, Metric> lasts) {
        Map<List<Object>, CostChange> byGroup = new LinkedHashMap<>();
        for (Transition transition : transitions) {
            for (Metric metric : Metric.values()) {
                Costs cost = transition.cost();
                if (cost != null && transition.ranPatch() && !(cost.interrupted() && metric == Metric.INSTRUCTIONS)) {
                    StartState start = transition.from().start();
                    CallType type = transition.call().type();
                    long now = cost.now().get(metric.ordinal());
                    long was = cost.was().get(metric.ordinal());
                    byGroup.merge(
                            List.of(type, metric, start.get("backing"), start.get("folio")),
                            new CostChange(type, metric, 1, now, was, transition),
                            CostChange::plus);
                }
            }
        }
        Map<List<Object>, CostChange> changes = new LinkedHashMap<>();
        byGroup.values().stream()
                .filter(sum -> 100 * Math.abs(sum.now - sum.was) > PERCENT * sum.was)
                .filter(sum -> !sum.metric.isExemption() || sum.was == 0)
                .forEach(sum -> {
                    List<Object> key = List.of(sum.type, sum.metric, sum.costsMore());
                    // Once a group has shown that the call changes for good, the others are believed.
                    if (changes.containsKey(key) || lasts.test(sum.example, sum.metric)) {
                        changes.merge(key, sum, CostChange::plus);
                    }
                });
        return changes.values().stream()
                .sorted(Comparator.comparing((CostChange change) -> !change.costsMore())
                        .thenComparingDouble(change -> -Math.abs(Math.log((change.now + 1.0) / (change.was + 1)))))
                .toList();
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
