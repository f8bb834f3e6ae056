package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import java.util.Arrays;

/**
 * Renumbers the page frames and swap slots of a state, in an order that does not depend on their old numbers (ids). Two
 * states that differ only in these ids then become equal. {@link Canonicalizer} uses this class when any frame or slot
 * may take any id. The new ids are given out in ascending order:
 *
 * <ol>
 *   <li>First come the frames and slots that PTEs, calls in progress and the page cache refer to, in the order of these
 *       references.
 *   <li>Next come the frames and slots that are linked to a numbered one. The swap cache links a frame and a slot, and
 *       a migration links two frames.
 *   <li>The rest are sorted by a hash of their contents. If two hashes are equal, the contents are taken to be equal,
 *       so the order of the two does not matter.
 * </ol>
 *
 * <p>The state is a bit string. It has a <em>section</em> for each address space, frame and slot, and one for the shmem
 * file. For each section, {@link AnnotatedBits} lists the ids that occur in it.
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
     * Fills {@link #slotOfFrame} and {@link #migrationPartnerOf}. Call this once for each state, before
     * {@link #assignAll}. The section of a frame contains at most two ids: its swap slot, and the frame that it
     * migrates to.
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
        // 1. The frames and slots that the address spaces and the file refer to.
        for (int mm : renumbering.oldIds(IdKinds.MM)) {
            assignReferencedBy(sections.sectionOfMm(mm));
        }
        assignReferencedBy(sections.sectionOfFile());

        // 2. The frames and slots that are linked to those.
        assignLinked();

        // 3. The rest, by their hashes.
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
     * Numbers the frames and slots that are linked, directly or not, to those already numbered. This is a breadth-first
     * search with two queues. The queues are the arrays in which {@link #renumbering} lists the old ids in their new
     * order. So giving a frame or slot its new id also appends it to its queue.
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
