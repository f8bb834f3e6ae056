package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Transition.Metric;
import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A call that a patch makes dearer or cheaper. These are counts under QEMU, and no measure of time on hardware.
 *
 * @param roots those in which the sum over all states has changed by more than {@link #PERCENT}
 * @param transitions the number of the call's transitions there that ran the patch
 * @param now their sum on the kernel under test
 * @param was their sum on the base
 * @param example the one whose count has changed most
 */
public record CostChange(
        CallType type, Metric metric, List<String> roots, int transitions, long now, long was, Transition example) {
    public static final int PERCENT = 10;

    public boolean dearer() {
        return now > was;
    }

    /**
     * The dearer calls first, and the greatest ratio first.
     *
     * @param lasts whether the difference in a transition's instructions is more than chance. It is slow.
     */
    static List<CostChange> of(List<Transition> transitions, Predicate<Transition> lasts) {
        Map<List<Object>, CostChange> byRoot = new LinkedHashMap<>();
        for (Transition transition : transitions) {
            for (Metric metric : Metric.values()) {
                Transition.Costs cost = transition.cost();
                if (cost != null && transition.ranPatch() && !(cost.interrupted() && metric == Metric.INSTRUCTIONS)) {
                    String root = transition.from().root().name();
                    CallType type = transition.call().type();
                    long now = cost.now().get(metric.ordinal());
                    long was = cost.was().get(metric.ordinal());
                    byRoot.merge(
                            List.of(type, metric, root),
                            new CostChange(type, metric, List.of(root), 1, now, was, transition),
                            CostChange::plus);
                }
            }
        }
        Map<List<Object>, CostChange> changes = new LinkedHashMap<>();
        byRoot.values().stream()
                .filter(sum -> 100 * Math.abs(sum.now - sum.was) > PERCENT * sum.was)
                .forEach(sum -> {
                    List<Object> key = List.of(sum.type, sum.metric, sum.dearer());
                    // Once a root has shown that the call changes for good, the others are believed.
                    if (sum.metric != Metric.INSTRUCTIONS || changes.containsKey(key) || lasts.test(sum.example)) {
                        changes.merge(key, sum, CostChange::plus);
                    }
                });
        return changes.values().stream()
                .sorted(Comparator.comparing((CostChange change) -> !change.dearer())
                        .thenComparingDouble(change -> -Math.abs(Math.log((change.now + 1.0) / (change.was + 1)))))
                .toList();
    }

    private CostChange plus(CostChange other) {
        List<String> all = new ArrayList<>(roots);
        other.roots.stream().filter(root -> !roots.contains(root)).forEach(all::add);
        return new CostChange(
                type,
                metric,
                all,
                transitions + other.transitions,
                now + other.now,
                was + other.was,
                distance(other.example) > distance(example) ? other.example : example);
    }

    private long distance(Transition transition) {
        Transition.Costs cost = transition.cost();
        return cost == null ? 0 : Math.abs(cost.difference(metric));
    }
}
