package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Finds the swap slots in which the implementation differs from the specification's state {@code spec}. Usually there
 * are none. This class is a part of the {@link Abstraction}, which translates the implementation's whole state.
 *
 * <p>A slot has a state, such as free or in use, and a content. The content is the {@link Page} that a swap-in would
 * give: the data on disk, and the tags that were saved at swap-out.
 *
 * <p>Content that no swap-in would read is not compared:
 *
 * <ul>
 *   <li>A slot that is free, or in the swap slot cache, counts as empty. Another check finds leaked saved tags.
 *   <li>A slot in use with swap count 0 counts as having the specification's content. It may or may not have saved
 *       tags.
 *   <li>While a slot's page is in the swap cache, that page holds the data, and the slot's data counts as 0. If the
 *       page is tagged, the slot also needs no saved tags.
 * </ul>
 */
final class SwapAbstraction {
    private final KernelView view;
    private final Bounds bounds;

    /** A scratch buffer for the tags of one page, with one tag in each byte. */
    private final byte[] tags;

    SwapAbstraction(KernelView view, Bounds bounds, byte[] tagBuffer) {
        this.view = view;
        this.bounds = bounds;
        this.tags = tagBuffer;
    }

    /**
     * The implementation's slots that differ from the specification's in state, data or saved tags.
     *
     * <p>An implementation may key its saved tags by slot, by address or by file offset. So two swap entries for the
     * same slot may give different tags, and each entry is checked separately. A slot keeps the first difference found.
     */
    Map<SlotId, ReportedMachine.Slot> differingSlots(Machine spec) {
        Map<SlotId, ReportedMachine.Slot> differing = new HashMap<>();
        compareSlotsOfSwapPtes(spec, differing);
        compareSlotsOfShmem(spec, differing);
        compareSlotStates(spec, differing);
        return differing;
    }

    /** Compares the content of the slots that swap PTEs refer to. */
    private void compareSlotsOfSwapPtes(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (int mm = 0; mm < bounds.mms(); mm++) {
            if (!view.alive(mm)) {
                continue;
            }
            for (int va = 0; va < bounds.vas(); va++) {
                if (isSwapEntry(mm, va) && isInUse(view.pteSlot(mm, va))) {
                    int slot = view.pteSlot(mm, va);
                    // Reads into "tags" the saved tags that a swap-in at this address would restore.
                    boolean hasTags = view.expectedTags(mm, va, slot, tags);
                    compareSavedContent(hasTags, SlotId.of(slot), spec, differing);
                }
            }
        }
    }

    /** Whether the PTE is a swap entry, both as hardware sees it and as the kernel reads it. */
    private boolean isSwapEntry(int mm, int va) {
        return PteCodec.isSwap(view.rawPte(mm, va)) && view.pteSwap(mm, va);
    }

    /** Compares the content of the slots that the shmem file refers to. */
    private void compareSlotsOfShmem(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (int offset = 0; offset < bounds.offsets(); offset++) {
            int slot = view.fileSlot(offset);
            if (isInUse(slot)) {
                boolean hasTags = view.expectedFileTags(offset, slot, tags);
                compareSavedContent(hasTags, SlotId.of(slot), spec, differing);
            }
        }
    }

    /** Compares the state of every slot. A slot that the implementation does not use counts as having no content. */
    private void compareSlotStates(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (SlotId id : bounds.slotIds()) {
            SlotState state = view.slotState(id.index());
            Slot specified = spec.slot(id);
            boolean inUse = state == SlotState.IN_USE;
            boolean isWronglyEmpty =
                    !inUse && (specified.data() != 0 || spec.tagStore().saved().has(id));
            if (state != specified.state() || isWronglyEmpty) {
                Page content = inUse ? ReportedMachine.content(spec, id) : spec.blank();
                differing.putIfAbsent(id, new ReportedMachine.Slot(state, content));
            }
        }
    }

    private boolean isInUse(int slot) {
        return slot >= 0 && slot < bounds.slots() && view.slotState(slot) == SlotState.IN_USE;
    }

    /**
     * Adds a slot to {@code differing} if the swap-in of one swap entry would give wrong content.
     *
     * @param hasTags whether saved tags were found for that entry, and read into {@link #tags}
     */
    private void compareSavedContent(
            boolean hasTags, SlotId id, Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        Page specified = ReportedMachine.content(spec, id);
        Page actual = savedContent(hasTags, id, specified);
        if (!Objects.equals(actual, specified)) {
            differing.putIfAbsent(id, new ReportedMachine.Slot(SlotState.IN_USE, actual));
        }
    }

    /** The slot's content in the implementation. {@code specified} is its content in the specification. */
    private Page savedContent(boolean hasTags, SlotId slot, Page specified) {
        int cached = view.cachedAt(slot.index());
        boolean isInSwapCache = cached >= 0;
        int data = isInSwapCache ? 0 : view.slotData(slot.index());
        Page withSpecifiedTags = specified.withData(data);
        if (isInSwapCache && view.tagState(cached) == TagState.TAGGED) {
            // The page in the swap cache holds the tags too, so the saved tags do not matter.
            return withSpecifiedTags;
        }
        if (!hasTags) {
            return withSpecifiedTags.withoutTags(TagState.UNTAGGED);
        }
        boolean areSavedTagsRight = specified.tagged() && specified.tags().are(tags);
        if (!areSavedTagsRight) {
            return withSpecifiedTags.withTags(Tags.of(tags));
        }
        // Reuse the specification's object if the data is right too.
        return withSpecifiedTags.equals(specified) ? specified : withSpecifiedTags;
    }
}
