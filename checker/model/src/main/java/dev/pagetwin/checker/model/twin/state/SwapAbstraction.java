package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the swap slots whose state, data or saved tags differ from the specification's.
 *
 * <p>Content that no swap-in would read is not compared:
 *
 * <ul>
 *   <li>A slot that is free, or in the swap slot cache, counts as empty. Another check finds leaked saved tags.
 *   <li>A slot in use with swap count 0 counts as having the specification's content. It may or may not have saved
 *       tags.
 *   <li>While a slot's page is in the swap cache, that page holds the data, and the slot's data counts as 0. If the
 *       page is tagged, the slot's saved tags are not compared.
 * </ul>
 */
final class SwapAbstraction {
    private final KernelView view;
    private final Bounds bounds;

    /** A scratch buffer for the tags of one page, with one tag in each byte. */
    private final byte[] tagBuffer;

    SwapAbstraction(KernelView view, Bounds bounds, byte[] tagBuffer) {
        this.view = view;
        this.bounds = bounds;
        this.tagBuffer = tagBuffer;
    }

    /**
     * A design may key its saved tags by slot, address or file offset, so each swap entry is checked separately. A slot
     * keeps the first difference found.
     */
    Map<SlotId, ReportedMachine.Slot> differingSlots(Machine spec) {
        Map<SlotId, ReportedMachine.Slot> differing = new HashMap<>();
        compareSlotsOfSwapPtes(spec, differing);
        compareSlotsOfShmem(spec, differing);
        compareSlotStates(spec, differing);
        return differing;
    }

    private void compareSlotsOfSwapPtes(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (int mm = 0; mm < bounds.mms(); mm++) {
            if (!view.alive(mm)) {
                continue;
            }
            for (int va = 0; va < bounds.vas(); va++) {
                if (isSwapEntry(mm, va) && isInUse(view.pteSlot(mm, va))) {
                    int slot = view.pteSlot(mm, va);
                    compareContent(SlotId.of(slot), savedTagsOfPte(mm, va, slot), spec, differing);
                }
            }
        }
    }

    /** Whether the PTE is a swap entry, both in the page table and as {@code ptep_get} returns it. */
    private boolean isSwapEntry(int mm, int va) {
        return PteCodec.isSwap(view.rawPte(mm, va)) && view.pteSwap(mm, va);
    }

    /** The tags that a swap-in at this address would restore, in {@link #tagBuffer}; null if none are saved. */
    private byte @Nullable [] savedTagsOfPte(int mm, int va, int slot) {
        return view.expectedTags(mm, va, slot, tagBuffer) ? tagBuffer : null;
    }

    private void compareSlotsOfShmem(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (int offset = 0; offset < bounds.offsets(); offset++) {
            int slot = view.fileSlot(offset);
            if (isInUse(slot)) {
                compareContent(SlotId.of(slot), savedTagsOfShmem(offset, slot), spec, differing);
            }
        }
    }

    /** The tags that a swap-in at this file offset would restore, in {@link #tagBuffer}; null if none are saved. */
    private byte @Nullable [] savedTagsOfShmem(int offset, int slot) {
        return view.expectedFileTags(offset, slot, tagBuffer) ? tagBuffer : null;
    }

    /** A slot that the implementation does not use counts as having no content. */
    private void compareSlotStates(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (SlotId id : bounds.slotIds()) {
            SlotState state = view.slotState(id.index());
            boolean inUse = state == SlotState.IN_USE;
            if (state != spec.slot(id).state() || (!inUse && hasSpecifiedContent(spec, id))) {
                Page content = inUse ? specifiedContent(spec, id) : spec.blank();
                differing.putIfAbsent(id, new ReportedMachine.Slot(state, content));
            }
        }
    }

    private static boolean hasSpecifiedContent(Machine spec, SlotId slot) {
        return spec.slot(slot).data() != 0 || spec.tagStore().saved().has(slot);
    }

    private static Page specifiedContent(Machine spec, SlotId slot) {
        return ReportedMachine.content(spec, slot);
    }

    private boolean isInUse(int slot) {
        return slot >= 0 && slot < bounds.slots() && view.slotState(slot) == SlotState.IN_USE;
    }

    private void compareContent(
            SlotId slot, byte @Nullable [] savedTags, Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        Page specified = specifiedContent(spec, slot);
        Page actual = actualContent(slot, savedTags, specified);
        if (!Objects.equals(actual, specified)) {
            differing.putIfAbsent(slot, new ReportedMachine.Slot(SlotState.IN_USE, actual));
        }
    }

    /** Tags that do not matter stay as specified, and so never show as a difference. */
    private Page actualContent(SlotId slot, byte @Nullable [] savedTags, Page specified) {
        int pageInSwapCache = view.cachedAt(slot.index());
        boolean isInSwapCache = pageInSwapCache >= 0;
        Page content = specified.withData(isInSwapCache ? 0 : view.slotData(slot.index()));
        boolean swapCacheHasTags = isInSwapCache && view.tagState(pageInSwapCache) == TagState.TAGGED;
        return swapCacheHasTags ? content : withSavedTags(content, savedTags);
    }

    private static Page withSavedTags(Page content, byte @Nullable [] savedTags) {
        if (savedTags == null) {
            return content.withoutTags(TagState.UNTAGGED);
        }
        // Usually the page has these tags already, which spares a copy.
        boolean hasTheseTags = content.tagged() && content.tags().are(savedTags);
        return hasTheseTags ? content : content.withTags(Tags.of(savedTags));
    }
}
