package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import java.util.Arrays;

/**
 * Gives the frames and swap slots of a state new ids that do not depend on their old ids. {@link Canonicalizer} uses it
 * when any frame or slot may take any id. The new ids are given out in ascending order:
 *
 * <ol>
 *   <li>First come the frames and slots that PTEs, calls in progress and the page cache refer to, in the order of these
 *       references.
 *   <li>Next come the frames and slots that the swap cache or a migration links to an already numbered frame or slot.
 *   <li>The rest are sorted by a hash of their contents. Equal hashes mean equal contents, so either order gives the
 *       same encoding.
 * </ol>
 */
final class FrameAndSlotNumbering {
    private static final int NONE = -1;

    private final AnnotatedBits state;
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
     * Finds each frame's swap slot and migration partner. Call this once for each state, before {@link #assignAll}. A
     * slot id in the frame's section is its swap slot, and a frame id there is its partner.
     */
    void findSlotsAndMigrationPartners() {
        Arrays.fill(slotOfFrame, NONE);
        Arrays.fill(migrationPartnerOf, NONE);
        for (int frame = 0; frame < slotOfFrame.length; frame++) {
            int section = sections.sectionOfFrame(frame);
            for (int i = state.firstIdIndex(section); i < state.endIdIndex(section); i++) {
                if (state.kindAt(i) == IdKinds.SLOT) {
                    slotOfFrame[frame] = state.idAt(i);
                } else if (state.kindAt(i) == IdKinds.PAGE) {
                    migrationPartnerOf[frame] = state.idAt(i);
                    migrationPartnerOf[state.idAt(i)] = frame;
                }
            }
        }
    }

    /** Gives every frame and slot its new id. The address spaces must have their new ids already. */
    void assignAll() {
        renumbering.clear(IdKinds.PAGE);
        renumbering.clear(IdKinds.SLOT);
        for (int mm : renumbering.oldIds(IdKinds.MM)) {
            assignReferencedBy(sections.sectionOfMm(mm));
        }
        assignReferencedBy(sections.sectionOfFile());

        assignLinked();

        while (renumbering.unassignedCount(IdKinds.PAGE) > 0) {
            renumbering.assignNextId(IdKinds.PAGE, unassignedWithSmallestHash(IdKinds.PAGE));
            assignLinked();
        }
        while (renumbering.unassignedCount(IdKinds.SLOT) > 0) {
            renumbering.assignNextId(IdKinds.SLOT, unassignedWithSmallestHash(IdKinds.SLOT));
        }
    }

    /** Numbers the frames and slots that a section refers to, in their order there. */
    private void assignReferencedBy(int section) {
        for (int i = state.firstIdIndex(section); i < state.endIdIndex(section); i++) {
            if (state.kindAt(i) != IdKinds.MM) {
                renumbering.assignNextId(state.kindAt(i), state.idAt(i));
            }
        }
    }

    /**
     * Numbers the frames and slots that are reachable from those already numbered. This is a breadth-first search: the
     * numbered frames and slots, in the order of their new ids, are its two queues.
     */
    private void assignLinked() {
        int[] frameQueue = renumbering.oldIds(IdKinds.PAGE);
        int[] slotQueue = renumbering.oldIds(IdKinds.SLOT);
        int visitedFrames = 0;
        int visitedSlots = 0;
        while (true) {
            if (visitedFrames < renumbering.assignedCount(IdKinds.PAGE)) {
                assignSlotAndPartnerOf(frameQueue[visitedFrames++]);
            } else if (visitedSlots < renumbering.assignedCount(IdKinds.SLOT)) {
                assignFramesCachedAt(slotQueue[visitedSlots++]);
            } else {
                return;
            }
        }
    }

    private void assignSlotAndPartnerOf(int frame) {
        if (slotOfFrame[frame] != NONE) {
            renumbering.assignNextId(IdKinds.SLOT, slotOfFrame[frame]);
        }
        if (migrationPartnerOf[frame] != NONE) {
            renumbering.assignNextId(IdKinds.PAGE, migrationPartnerOf[frame]);
        }
    }

    /** Numbers the frames that the swap cache holds for this slot. */
    private void assignFramesCachedAt(int slot) {
        for (int frame = 0; frame < slotOfFrame.length; frame++) {
            if (slotOfFrame[frame] == slot) {
                renumbering.assignNextId(IdKinds.PAGE, frame);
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
            long hash = kind == IdKinds.PAGE ? hashOfFrameAndPartner(id) : sections.hashOfSlotWithoutIds(id);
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
