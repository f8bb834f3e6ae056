package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.impl.bulk.FastLoop;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.spec.Bounds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The edges of page table blocks, of words of 64 slots and of swap devices that the fast loops have reached. */
final class BulkEdges {
    private final Set<String> reached = new TreeSet<>();

    /** Phrases such as {@code fork crosses block}. */
    Set<String> reached() {
        return reached;
    }

    /** An edge counts only if fast loops took every PTE of the call, and so also those at the edge. */
    void record(String call, Map<FastLoop, Long> batched, BulkSpecification spec) {
        // The PTEs that mremap zaps are not among those that it visits.
        long ptes = call.equals("mremap")
                ? batched.getOrDefault(FastLoop.MOVE, 0L)
                : batched.values().stream().mapToLong(Long::longValue).sum();
        if (ptes == spec.visitedPtes.size()) {
            Bounds bounds = spec.machine().bounds();
            record(call, spec.visitedPtes, PageTables.BLOCK, "block");
            record(call, spec.visitedSlots, Long.SIZE, "slot word");
            record(call, spec.visitedSlots, bounds.slots() / bounds.devices(), "device");
        } else if (ptes > 0) {
            reached.add(call + " mixes fast and slow PTEs");
        }
    }

    private void record(String call, List<Integer> indices, int unitSize, String unit) {
        for (int index : indices) {
            if (index > 0 && index % unitSize == 0 && !indices.contains(index - 1)) {
                reached.add(call + " starts " + unit);
            }
            if ((index + 1) % unitSize == 0) {
                reached.add(call + (indices.contains(index + 1) ? " crosses " : " ends ") + unit);
            }
        }
    }
}
