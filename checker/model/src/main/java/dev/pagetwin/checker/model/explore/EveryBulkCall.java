package dev.pagetwin.checker.model.explore;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Lists each bulk call on each range of a machine. A call that allocates begins with the first frame or slot. */
final class EveryBulkCall {
    private EveryBulkCall() {}

    /** The swapoff counts as the first process's. */
    static Map<MmId, List<Bulk>> byCaller(Bounds bounds) {
        Map<MmId, List<Bulk>> callsOfEach = new LinkedHashMap<>();
        for (MmId mm : bounds.mmIds()) {
            List<Bulk> calls = new ArrayList<>(List.of(new Bulk.Exit(mm)));
            bounds.mmIds().forEach(child -> calls.add(new Bulk.Fork(mm, child)));
            for (Va va : bounds.vaIds()) {
                for (int len = 1; bounds.inRange(va, len); len++) {
                    addCallsOnRange(bounds, mm, va, len, calls);
                }
            }
            if (callsOfEach.isEmpty()) {
                calls.add(new Bulk.Swapoff(SwapDeviceId.FIRST, Pfn.of(0)));
            }
            callsOfEach.put(mm, calls);
        }
        return callsOfEach;
    }

    private static void addCallsOnRange(Bounds bounds, MmId mm, Va va, int len, List<Bulk> calls) {
        calls.add(new Bulk.Munmap(mm, va, len));
        for (Prot prot : Prot.values()) {
            calls.add(new Bulk.Mprotect(mm, va, len, prot, /* mte= */ false));
            calls.add(new Bulk.Mprotect(mm, va, len, prot, /* mte= */ true));
        }
        for (Va to : bounds.vaIds()) {
            for (int size = 1; bounds.inRange(to, size); size++) {
                calls.add(new Bulk.Mremap(mm, va, len, size, to.equals(va) ? null : to));
            }
        }
        calls.add(new Bulk.SetTags(mm, va, len, /* objects= */ bounds.granules(), bounds.tags() - 1));
        calls.add(new Bulk.Populate(mm, va, len, Pfn.of(0), bounds.data() - 1));
        calls.add(new Bulk.SwapOut(mm, va, len, SlotId.of(0)));
        calls.add(new Bulk.SwapIn(mm, va, len, Pfn.of(0)));
    }
}
