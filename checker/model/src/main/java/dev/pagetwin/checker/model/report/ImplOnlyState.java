package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Map;

/**
 * What the implementation really holds where the comparison ignores it, or puts the specification's value in its place.
 * A part is empty if reading it has thrown.
 *
 * @param savedTags the tags that the implementation would restore from each slot, as text
 * @param slotData the data on the swap device, for the slots in use
 * @param pages the frames, whose tags may have been restored earlier or later than the specification's
 * @param rawPtes the bits of each non-empty PTE, by process and virtual page, such as "A v0"
 */
public record ImplOnlyState(
        Map<SlotId, String> savedTags,
        Map<SlotId, Integer> slotData,
        IdMap<Pfn, Page> pages,
        Map<String, Long> rawPtes) {

    /** Reads the implementation, whose abstract state is {@code m}. */
    static ImplOnlyState read(TracedTwin twin, Machine m) {
        Abstraction actual = twin.abstraction();
        Map<SlotId, String> savedTags = twin.getOrNullIfThrown(() -> actual.savedTagsAsText(m));
        Map<SlotId, Integer> slotData = twin.getOrNullIfThrown(() -> actual.slotData(m));
        Machine withActualTags = twin.getOrNullIfThrown(() -> actual.specWithActualTags(m));
        Map<String, Long> rawPtes =
                twin.getOrNullIfThrown(() -> twin.twin().implementation().rawPtesByAddress(m));
        return new ImplOnlyState(
                savedTags == null ? Map.of() : savedTags,
                slotData == null ? Map.of() : slotData,
                withActualTags == null ? m.pages() : withActualTags.pages(),
                rawPtes == null ? Map.of() : rawPtes);
    }

    boolean hasPteCont(MmId mm, Va va) {
        return PteCodec.isCont(rawPtes.getOrDefault(mm + " " + va, PteCodec.NONE));
    }
}
