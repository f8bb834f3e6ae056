package dev.pagetwin.checker.audit;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.twin.OracleCheck;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The contribution of one check of the test oracle.
 *
 * @param losses the seeded bugs that trip this check at their first failing step, with the effect of disabling it
 * @param own the bugs that no other check of its kind (comparison or invariant) detects at that step
 */
public record CheckContribution(OracleCheck part, List<DetectionChange> losses, List<SeededBug> own) {
    /** The number of bugs with this detection result. */
    public int count(Detection fate) {
        return (int) losses.stream().filter(loss -> loss.fate() == fate).count();
    }

    /** The bugs that no other check detects at the same step. */
    public List<DetectionChange> alone() {
        return losses.stream().filter(loss -> loss.fate() != Detection.SAME).toList();
    }

    /** Whether the check is redundant: others, even of its own kind alone, detect every bug at the same step. */
    public boolean changesNothing() {
        return alone().isEmpty() && own.isEmpty();
    }

    /** A small set of other checks that detect the same bugs at the same step, most effective first. */
    public List<String> others() {
        List<List<String>> rest = new ArrayList<>();
        losses.stream().filter(loss -> loss.fate() == Detection.SAME).forEach(loss -> rest.add(loss.by()));
        List<String> others = new ArrayList<>();
        while (!rest.isEmpty()) {
            Map<String, Integer> counts = new TreeMap<>();
            rest.forEach(names -> names.forEach(name -> counts.put(name, counts.getOrDefault(name, 0) + 1)));
            int most = Collections.max(counts.values());
            String busiest = counts.keySet().stream()
                    .filter(name -> counts.getOrDefault(name, 0) == most)
                    .findFirst()
                    .orElseThrow();
            others.add(busiest);
            rest.removeIf(names -> names.contains(busiest));
        }
        return others;
    }
}
