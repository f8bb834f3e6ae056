package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.mte.store.SlabUsage;
import dev.pagetwin.impl.bulk.FastLoop;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** What a {@link BulkCheck} has tested. The counts are read from the implementation after each call that passed. */
public final class BulkCoverage {
    private final Map<FastLoop, Long> batchedPtes = new EnumMap<>(FastLoop.class);
    private final List<SlabCounts> slabs =
            List.of(new SlabCounts(StoreDesign.SLAB), new SlabCounts(StoreDesign.COMPRESSED));
    private final BulkEdges edges = new BulkEdges();
    private long calls;

    private static final class SlabCounts {
        final Design design;
        long savedPages;
        boolean grew;
        boolean reusedObject;

        SlabCounts(Design design) {
            this.design = design;
        }
    }

    BulkCoverage() {}

    /** The number of calls that were compared with the specification. */
    public long calls() {
        return calls;
    }

    /** The number of PTEs that the fast loops processed. */
    public long batchedPtes() {
        return batchedPtes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The number of pages whose tags were saved in a slab. */
    public long slabPages() {
        return slabs.stream().mapToLong(slab -> slab.savedPages).sum();
    }

    /** One phrase for each fast loop or slab path that never ran. A PASS must show these. */
    public List<String> gaps() {
        List<String> gaps = new ArrayList<>();
        for (FastLoop loop : FastLoop.values()) {
            if (batchedPtes.getOrDefault(loop, 0L) == 0) {
                gaps.add("the fast loop " + loop + " never ran");
            }
        }
        for (SlabCounts slab : slabs) {
            String subject = "the slab of " + slab.design.name();
            if (slab.savedPages == 0) {
                gaps.add(subject + " was never used");
                continue;
            }
            if (!slab.grew) {
                gaps.add(subject + " never grew");
            }
            if (!slab.reusedObject) {
                gaps.add(subject + " never reused an object");
            }
        }
        return gaps;
    }

    /** The counts as one line of a report. */
    public String summary() {
        return String.format(
                Locale.ROOT,
                "%,d calls, %,d PTEs in fast loops, tags of %,d pages saved in slabs",
                calls,
                batchedPtes(),
                slabPages());
    }

    Set<String> edges() {
        return edges.reached();
    }

    void countCall(BulkCall call, Map<FastLoop, Long> batched, BulkSpecification spec) {
        calls++;
        batched.forEach((loop, ptes) -> batchedPtes.merge(loop, ptes, Long::sum));
        edges.record(call.name(), batched, spec);
    }

    void countSlab(Design design, SlabUsage before, SlabUsage after) {
        for (SlabCounts slab : slabs) {
            if (slab.design.equals(design)) {
                slab.savedPages += Math.max(0, after.used() - before.used());
                slab.grew |= after.extraChunks() > 0;
                slab.reusedObject |= after.freed() < before.freed();
            }
        }
    }
}
