package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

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
        KernelView view = twin.view();
        Map<SlotId, String> savedTags = twin.getOrNullIfThrown(() -> readSavedTags(view, m));
        Map<SlotId, Integer> slotData = twin.getOrNullIfThrown(() -> readSlotData(view, m));
        Machine withActualTags = twin.getOrNullIfThrown(() -> new Abstraction(view, m.bounds()).specWithActualTags(m));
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

    private static Map<SlotId, Integer> readSlotData(KernelView view, Machine m) {
        Map<SlotId, Integer> data = new HashMap<>();
        for (SlotId slot : m.bounds().slotIds()) {
            if (m.slot(slot).state() == SlotState.IN_USE) {
                data.put(slot, view.slotData(slot.index()));
            }
        }
        return data;
    }

    /** A design that keeps tags by address or by file offset finds them only through a swap entry. */
    private static Map<SlotId, String> readSavedTags(KernelView view, Machine m) {
        SavedTags saved = new SavedTags(new HashMap<>(), new byte[m.bounds().granules()]);
        for (SlotId slot : m.bounds().slotIds()) {
            saved.ask(slot, out -> view.expectedTags(/* mm= */ -1, /* va= */ -1, slot.index(), out));
        }
        m.mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Swap entry && m.slot(entry.slot()).state() == SlotState.IN_USE) {
                        SlotId slot = entry.slot();
                        saved.ask(slot, out -> view.expectedTags(mm.index(), va.index(), slot.index(), out));
                    }
                }));
        for (Offset offset : m.bounds().offsetIds()) {
            SlotId slot = m.file().swapped(offset);
            if (slot != null && m.slot(slot).state() == SlotState.IN_USE) {
                saved.ask(slot, out -> view.expectedFileTags(offset.index(), slot.index(), out));
            }
        }
        return saved.bySlot();
    }

    /** Keeps the first tags that a query finds for each slot. */
    private record SavedTags(Map<SlotId, String> bySlot, byte[] buffer) {
        void ask(SlotId slot, Predicate<byte[]> query) {
            if (!bySlot.containsKey(slot) && query.test(buffer)) {
                bySlot.put(slot, RunLengths.ofTags(buffer));
            }
        }
    }
}
