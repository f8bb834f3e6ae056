package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.TagStore;
import dev.pagetwin.spec.state.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Translates the implementation's swap slots into the specification's types, so that the two sides can be compared.
 * This class is a part of the {@link Abstraction}, which translates the whole state.
 *
 * <p>A slot has a state, such as free or in use, and a content. The content is its data, and the tags that were saved
 * at swap-out. It is represented as a {@link Page}. A {@code ReportedMachine.Slot} holds the state and the whole
 * content, while the specification keeps the data in a {@link Slot} and the saved tags in a {@link TagStore}.
 *
 * <p>Usually all slots equal those of the specification's state {@code spec}. So the caller first gets the exceptions
 * from {@link #differingSlots}. It passes them to {@link #slots} and {@link #tagStore}, which build a new object only
 * if there are any.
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

    /** The implementation's swap slots. If no slot differs, returns the specification's own object. */
    IdMap<SlotId, Slot> slots(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        if (differing.isEmpty()) {
            return spec.slots();
        }
        return IdMap.of(bounds.slotIds(), id -> {
            ReportedMachine.Slot slot = differing.get(id);
            return slot == null
                    ? spec.slot(id)
                    : new Slot(slot.state(), slot.content().data());
        });
    }

    /** The implementation's saved tags. If no slot differs, returns the specification's own object. */
    TagStore tagStore(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        if (differing.isEmpty()) {
            return spec.tagStore();
        }
        return new TagStore(IdMap.of(bounds.slotIds(), id -> {
            ReportedMachine.Slot slot = differing.get(id);
            if (slot == null) {
                return spec.tagStore().saved().get(id);
            }
            return slot.content().tagged() ? slot.content().tags() : null;
        }));
    }

    /**
     * The implementation's slots that differ from the specification's in state, data or saved tags.
     *
     * <p>A <em>user</em> of a slot is a swap PTE or a shmem entry that refers to it. An implementation may key its
     * saved tags by slot, by address or by file offset. So each user may get different tags, and is checked separately.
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
            for (int va = 0; view.alive(mm) && va < bounds.vas(); va++) {
                if (PteCodec.isSwap(view.rawPte(mm, va)) && view.pteSwap(mm, va) && isInUse(view.pteSlot(mm, va))) {
                    int slot = view.pteSlot(mm, va);
                    // Reads into "tags" the saved tags that a swap-in at this address would restore.
                    boolean hasTags = view.expectedTags(mm, va, slot, tags);
                    compareSavedContent(hasTags, SlotId.of(slot), spec, differing);
                }
            }
        }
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
            boolean lacksSpecifiedContent =
                    !inUse && (specified.data() != 0 || spec.tagStore().saved().has(id));
            if (state != specified.state() || lacksSpecifiedContent) {
                // If a user has found wrong content, the slot is already in the map, and that entry stays.
                Page content = inUse ? ReportedMachine.content(spec, id) : spec.blank();
                differing.putIfAbsent(id, new ReportedMachine.Slot(state, content));
            }
        }
    }

    private boolean isInUse(int slot) {
        return slot >= 0 && slot < bounds.slots() && view.slotState(slot) == SlotState.IN_USE;
    }

    /**
     * Adds a slot to {@code differing} if a swap-in by one user would give other content than in the specification. If
     * several users of the slot get wrong content, only the first mismatch is kept.
     *
     * @param hasTags whether the user's saved tags were found, and read into {@link #tags}
     */
    private void compareSavedContent(
            boolean hasTags, SlotId id, Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        Page specified = ReportedMachine.content(spec, id);
        Page actual = savedContent(hasTags, id, specified);
        if (!Objects.equals(actual, specified)) {
            differing.putIfAbsent(id, new ReportedMachine.Slot(SlotState.IN_USE, actual));
        }
    }

    /**
     * The slot's content in the implementation.
     *
     * @param hasTags whether the user's saved tags were found, and read into {@link #tags}
     * @param specified the slot's content in the specification
     */
    private Page savedContent(boolean hasTags, SlotId slot, Page specified) {
        int cached = view.cachedAt(slot.index());
        boolean isInSwapCache = cached >= 0;
        // Start with the implementation's data and the specification's tags. While a page in the swap cache holds the
        // data, the slot's own data counts as 0.
        Page content = specified.withData(isInSwapCache ? 0 : view.slotData(slot.index()));
        if (isInSwapCache && view.tagState(cached) == TagState.TAGGED) {
            // The page in the swap cache holds the tags too, so the saved tags do not matter.
            return content;
        }
        if (hasTags && specified.tagged() && specified.tags().are(tags)) {
            // The saved tags are right. Reuse the specification's object if the data is right too.
            return content.equals(specified) ? specified : content;
        }
        return hasTags ? content.withTags(Tags.of(tags)) : content.withoutTags(TagState.UNTAGGED);
    }
}
