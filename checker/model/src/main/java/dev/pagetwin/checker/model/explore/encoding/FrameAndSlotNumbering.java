package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import java.util.Arrays;

/**
 * Renumbers the page frames and swap slots of a state, in an order that does not depend on their old numbers (ids). Two
 * states that differ only in these ids then become equal. For example, the frame that the first process maps first
 * becomes frame 0, whatever its old id was. {@link Canonicalizer} uses this class when any frame or slot may take any
 * id.
 *
 * <p>{@link #assignAll} walks through the state. When it first meets a frame or slot, it <em>assigns</em> it the next
 * new id: 0, then 1, and so on. All variables here that name a frame or slot hold its old id.
 */
final class FrameAndSlotNumbering {
    private static final int NONE = -1;

    /** The encoded state. It has a section for each address space, frame and slot, and knows the ids in each. */
    private final AnnotatedBits state;

    /** Finds and hashes the sections of {@link #state}. */
    private final StateSections sections;

    /** Receives the new ids. */
    private final Renumbering renumbering;

    /** For each frame, its slot in the swap cache, or {@link #NONE}. */
    private final int[] slotOfFrame;

    /** For each frame, the frame that it migrates to or from, or {@link #NONE}. */
    private final int[] migrationPartnerOf;

    FrameAndSlotNumbering(Bounds bounds, AnnotatedBits state, StateSections sections, Renumbering renumbering) {
        this.state = state;
        this.sections = sections;
        this.renumbering = renumbering;
        this.slotOfFrame = new int[bounds.pages()];
        this.migrationPartnerOf = new int[bounds.pages()];
    }

    /**
     * Finds each frame's slot in the swap cache, and its partner in a migration. Call this once for each state, before
     * {@link #assignAll}.
     */
    void findSlotsAndPartners() {
        Arrays.fill(slotOfFrame, NONE);
        Arrays.fill(migrationPartnerOf, NONE);
        for (int frame = 0; frame < slotOfFrame.length; frame++) {
            int section = sections.sectionOfFrame(frame);
            // The only slot in a frame's section is its swap slot, and the only frame is its migration target.
            for (int i = state.indexOfFirstIdIn(section); i < state.indexAfterLastIdIn(section); i++) {
                int kind = state.kindAt(i);
                int id = state.idAt(i);
                if (kind == IdKinds.SLOT) {
                    slotOfFrame[frame] = id;
                } else if (kind == IdKinds.FRAME) {
                    migrationPartnerOf[frame] = id;
                    migrationPartnerOf[id] = frame;
                }
            }
        }
    }

    /** Gives every frame and slot its new id. The address spaces must have their new ids already. */
    void assignAll() {
        renumbering.clear(IdKinds.FRAME);
        renumbering.clear(IdKinds.SLOT);
        assignUsedByProcessesAndFile();
        assignNeighboursOfAssigned();
        assignRestInHashOrder();
    }

    /** Assigns the frames and slots that PTEs, pins, calls in progress and the shmem file's page cache refer to. */
    private void assignUsedByProcessesAndFile() {
        for (int mm : renumbering.oldIdsInNewOrder(IdKinds.MM)) {
            assignReferencedBy(sections.sectionOfMm(mm));
        }
        assignReferencedBy(sections.sectionOfFile());
    }

    /**
     * Assigns what the walk has not reached, such as free frames, by a hash of the contents. If two frames have the
     * same contents, their order does not matter. If different contents happen to have the same hash, the search may
     * visit a state twice under different ids, but it misses none.
     */
    private void assignRestInHashOrder() {
        while (renumbering.unassignedCount(IdKinds.FRAME) > 0) {
            renumbering.assignIfUnassigned(IdKinds.FRAME, unassignedWithSmallestHash(IdKinds.FRAME));
            assignNeighboursOfAssigned();
        }
        while (renumbering.unassignedCount(IdKinds.SLOT) > 0) {
            renumbering.assignIfUnassigned(IdKinds.SLOT, unassignedWithSmallestHash(IdKinds.SLOT));
        }
    }

    /** Assigns the frames and slots that a section refers to, in their order there. */
    private void assignReferencedBy(int section) {
        for (int i = state.indexOfFirstIdIn(section); i < state.indexAfterLastIdIn(section); i++) {
            if (state.kindAt(i) != IdKinds.MM) {
                renumbering.assignIfUnassigned(state.kindAt(i), state.idAt(i));
            }
        }
    }

    /**
     * Assigns all that can be reached from the assigned frames and slots. A frame leads to its slot and its migration
     * partner, and a slot leads to its frames in the swap cache.
     *
     * <p>The assigned frames serve as a work queue: this method goes through them by new id, and a newly assigned frame
     * joins the end. The slots form a second queue, which is served when the first is empty.
     */
    private void assignNeighboursOfAssigned() {
        int frameQueueHead = 0;
        int slotQueueHead = 0;
        while (true) {
            if (frameQueueHead < renumbering.assignedCount(IdKinds.FRAME)) {
                assignSlotAndPartnerOf(renumbering.oldIdOf(IdKinds.FRAME, /* newId= */ frameQueueHead));
                frameQueueHead++;
            } else if (slotQueueHead < renumbering.assignedCount(IdKinds.SLOT)) {
                assignFramesCachedAt(renumbering.oldIdOf(IdKinds.SLOT, /* newId= */ slotQueueHead));
                slotQueueHead++;
            } else {
                return;
            }
        }
    }

    private void assignSlotAndPartnerOf(int frame) {
        if (slotOfFrame[frame] != NONE) {
            renumbering.assignIfUnassigned(IdKinds.SLOT, slotOfFrame[frame]);
        }
        if (migrationPartnerOf[frame] != NONE) {
            renumbering.assignIfUnassigned(IdKinds.FRAME, migrationPartnerOf[frame]);
        }
    }

    /** Assigns the frames that the swap cache holds for this slot. */
    private void assignFramesCachedAt(int slot) {
        for (int frame = 0; frame < slotOfFrame.length; frame++) {
            if (slotOfFrame[frame] == slot) {
                renumbering.assignIfUnassigned(IdKinds.FRAME, frame);
            }
        }
    }

    /** Among the frames or slots that have no new id yet, finds the one with the smallest hash. Returns its old id. */
    private int unassignedWithSmallestHash(int kind) {
        boolean isOnlyOneLeft = renumbering.unassignedCount(kind) == 1;
        int smallest = NONE;
        long smallestHash = 0;
        for (int id = 0; id < renumbering.idCount(kind); id++) {
            if (renumbering.isAssigned(kind, id)) {
                continue;
            }
            if (isOnlyOneLeft) {
                // There is no choice, so save the hashing.
                return id;
            }
            long hash = kind == IdKinds.FRAME ? hashOfFrameAndPartner(id) : sections.hashOfSlotWithoutIds(id);
            if (smallest == NONE || hash < smallestHash) {
                smallest = id;
                smallestHash = hash;
            }
        }
        return smallest;
    }

    private long hashOfFrameAndPartner(int frame) {
        long hash = hashOfFrameAndItsSlot(frame);
        int partner = migrationPartnerOf[frame];
        return partner == NONE ? hash : 31 * hash + hashOfFrameAndItsSlot(partner);
    }

    private long hashOfFrameAndItsSlot(int frame) {
        long hash = sections.hashOfFrameWithoutIds(frame);
        int slot = slotOfFrame[frame];
        return slot == NONE ? hash : 31 * hash + sections.hashOfSlotWithoutIds(slot);
    }
}
