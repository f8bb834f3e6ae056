package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import java.util.Arrays;

/**
 * Renumbers frames and slots in the order in which a walk through the state meets them, which does not depend on their
 * old ids. All variables here that name a frame or slot hold its old id.
 */
final class FrameAndSlotNumbering {
    private static final int NONE = -1;

    private final AnnotatedBits state;

    private final StateSections sections;

    private final Renumbering renumbering;

    private final int[] slotOfFrame;

    private final int[] migrationPartnerOf;

    FrameAndSlotNumbering(Bounds bounds, AnnotatedBits state, StateSections sections, Renumbering renumbering) {
        this.state = state;
        this.sections = sections;
        this.renumbering = renumbering;
        this.slotOfFrame = new int[bounds.pages()];
        this.migrationPartnerOf = new int[bounds.pages()];
    }

    /** Call this once for each state, before {@link #assignAll}. */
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

    /** The address spaces must have their new ids already. */
    void assignAll() {
        renumbering.clear(IdKinds.FRAME);
        renumbering.clear(IdKinds.SLOT);
        assignUsedByProcessesAndFile();
        assignNeighboursOfAssigned();
        assignRestInHashOrder();
    }

    private void assignUsedByProcessesAndFile() {
        for (int mm : renumbering.oldIdsInNewOrder(IdKinds.MM)) {
            assignReferencedBy(sections.sectionOfMm(mm));
        }
        assignReferencedBy(sections.sectionOfFile());
    }

    /** If different contents have the same hash, the search may visit a state twice, but it misses none. */
    private void assignRestInHashOrder() {
        while (renumbering.unassignedCount(IdKinds.FRAME) > 0) {
            renumbering.assignIfUnassigned(IdKinds.FRAME, unassignedWithSmallestHash(IdKinds.FRAME));
            assignNeighboursOfAssigned();
        }
        while (renumbering.unassignedCount(IdKinds.SLOT) > 0) {
            renumbering.assignIfUnassigned(IdKinds.SLOT, unassignedWithSmallestHash(IdKinds.SLOT));
        }
    }

    private void assignReferencedBy(int section) {
        for (int i = state.indexOfFirstIdIn(section); i < state.indexAfterLastIdIn(section); i++) {
            if (state.kindAt(i) != IdKinds.MM) {
                renumbering.assignIfUnassigned(state.kindAt(i), state.idAt(i));
            }
        }
    }

    /** The assigned frames and slots serve as two work queues, in the order of their new ids. */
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

    private void assignFramesCachedAt(int slot) {
        for (int frame = 0; frame < slotOfFrame.length; frame++) {
            if (slotOfFrame[frame] == slot) {
                renumbering.assignIfUnassigned(IdKinds.FRAME, frame);
            }
        }
    }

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
