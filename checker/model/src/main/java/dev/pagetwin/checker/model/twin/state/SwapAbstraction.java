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
 * The part of the {@link Abstraction} for swap: reads the state, the data and the saved tags of the implementation's
 * swap slots.
 *
 * <p>Usually all slots equal those of the specification's state {@code spec}. So {@link #differingSlots} first finds
 * the exceptions, and {@link #slots} and {@link #tagStore} build a new object only if there are any.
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
     * The implementation's slots whose state, data or saved tags are not the specification's. A design may key saved
     * tags by slot, by address or by file offset, so the tags are looked up once for each user of a slot. A user is a
     * swap PTE or a shmem entry that refers to the slot.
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

    /** Compares the state of every slot. A slot that is not in use must be empty. */
    private void compareSlotStates(Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        for (SlotId id : bounds.slotIds()) {
            SlotState state = view.slotState(id.index());
            Slot specified = spec.slot(id);
            boolean inUse = state == SlotState.IN_USE;
            boolean lacksSpecifiedContent =
                    !inUse && (specified.data() != 0 || spec.tagStore().saved().has(id));
            if (state != specified.state() || lacksSpecifiedContent) {
                Page content = inUse ? ReportedMachine.content(spec, id) : spec.blank();
                differing.putIfAbsent(id, new ReportedMachine.Slot(state, content));
            }
        }
    }

    private boolean isInUse(int slot) {
        return slot >= 0 && slot < bounds.slots() && view.slotState(slot) == SlotState.IN_USE;
    }

    /**
     * Adds a slot to {@code differing} if a swap-in by one of its users would give other content than specified. Each
     * user may get other tags, and only the first mismatch is kept.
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

    /** The content that swap-in would return; {@code hasTags} says whether saved tags were read into {@link #tags}. */
    private Page savedContent(boolean hasTags, SlotId slot, Page specified) {
        int cached = view.cachedAt(slot.index());
        boolean isInSwapCache = cached >= 0;
        // A cached page holds the data, so the slot's data counts as 0. The tags are still the specified tags.
        Page content = specified.withData(isInSwapCache ? 0 : view.slotData(slot.index()));
        if (isInSwapCache && view.tagState(cached) == TagState.TAGGED) {
            // The page in the swap cache holds the tags, so saved ones are optional.
            return content;
        }
        if (hasTags && specified.tagged() && specified.tags().are(tags)) {
            // The saved tags are right. Reuse the specification's object if the data is right too.
            return content.equals(specified) ? specified : content;
        }
        return hasTags ? content.withTags(Tags.of(tags)) : content.withoutTags(TagState.UNTAGGED);
    }
}
