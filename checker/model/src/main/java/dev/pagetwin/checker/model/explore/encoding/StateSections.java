package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Gives {@link Canonicalizer} access to an encoded state, without decoding it. The state is a bit string with a
 * <em>section</em> for each address space, frame and swap slot, and one for the shmem file and the swap devices. The
 * sections refer to each other by <em>ids</em>, the numbers of address spaces, frames and slots. This class can hash a
 * section while ignoring its ids, and can copy the whole state with new ids.
 */
final class StateSections {
    /** The width in bits of a tag, and of the number that stands for a page's data. */
    private static final int VALUE_BITS = 4;

    /** The width of {@link HiddenState#dirtyLines}, a frame's two flags for dirty CPU cache lines. */
    private static final int DIRTY_LINES_BITS = 2;

    private final Bounds bounds;
    private final AnnotatedBits state;

    // MachineEncoder writes the sections in this order: address spaces, frames, slots, and the file.
    private static final int FIRST_MM_SECTION = 0;
    private final int firstFrameSection;
    private final int firstSlotSection;
    private final int fileSection;

    /** A renumbering, indexed by kind and old id, that turns every id into 0. Copying with it blanks out the ids. */
    private final int[][] everyIdToZero;

    /** The buffer into which a section is copied to be hashed. */
    private final Bits scratch = new Bits();

    /**
     * Data that the implementation has and the specification lacks, such as the tags in free frames; null in a search
     * of the specification alone.
     */
    private @Nullable HiddenState hiddenState;

    StateSections(Bounds bounds, AnnotatedBits state) {
        this.bounds = bounds;
        this.state = state;
        this.firstFrameSection = bounds.mms();
        this.firstSlotSection = firstFrameSection + bounds.pages();
        this.fileSection = firstSlotSection + bounds.slots();
        this.everyIdToZero = new int[][] {new int[bounds.mms()], new int[bounds.pages()], new int[bounds.slots()]};
    }

    void setHiddenState(@Nullable HiddenState hidden) {
        hiddenState = hidden;
    }

    int sectionOfMm(int mm) {
        return FIRST_MM_SECTION + mm;
    }

    int sectionOfFrame(int frame) {
        return firstFrameSection + frame;
    }

    int sectionOfFile() {
        return fileSection;
    }

    long hashOfMmWithoutIds(int mm) {
        copyToScratchWithoutIds(sectionOfMm(mm));
        return scratch.hash();
    }

    long hashOfFrameWithoutIds(int frame) {
        copyToScratchWithoutIds(sectionOfFrame(frame));
        if (hiddenState != null) {
            putHiddenStateOfFrame(hiddenState, frame, scratch);
        }
        return scratch.hash();
    }

    long hashOfSlotWithoutIds(int slot) {
        copyToScratchWithoutIds(firstSlotSection + slot);
        if (hiddenState != null) {
            putHiddenStateOfSlot(hiddenState, slot, scratch);
        }
        return scratch.hash();
    }

    private void copyToScratchWithoutIds(int section) {
        scratch.clear();
        state.copySection(section, everyIdToZero, scratch);
    }

    /** Appends the whole state to {@code out}, with the sections in their new order and with the new ids in them. */
    void copyRenumbered(Renumbering renumbering, Bits out) {
        copySections(IdKinds.MM, FIRST_MM_SECTION, renumbering, out);
        copySections(IdKinds.FRAME, firstFrameSection, renumbering, out);
        copySections(IdKinds.SLOT, firstSlotSection, renumbering, out);
        state.copySection(fileSection, renumbering.newIdsByKind(), out);
        HiddenState hidden = hiddenState;
        if (hidden == null) {
            return;
        }
        for (int frame : renumbering.oldIdsInNewOrder(IdKinds.FRAME)) {
            putHiddenStateOfFrame(hidden, frame, out);
        }
        for (int slot : renumbering.oldIdsInNewOrder(IdKinds.SLOT)) {
            putHiddenStateOfSlot(hidden, slot, out);
        }
    }

    /** Copies the sections of all address spaces, frames or slots, as {@code kind} says, in their new order. */
    private void copySections(int kind, int firstSection, Renumbering renumbering, Bits out) {
        for (int oldId : renumbering.oldIdsInNewOrder(kind)) {
            state.copySection(firstSection + oldId, renumbering.newIdsByKind(), out);
        }
    }

    private void putHiddenStateOfFrame(HiddenState hidden, int frame, Bits out) {
        for (int granule = 0; granule < bounds.granules(); granule++) {
            out.put(hidden.tag(frame, granule), VALUE_BITS);
        }
        out.put(hidden.dirtyLines(frame), DIRTY_LINES_BITS);
    }

    private void putHiddenStateOfSlot(HiddenState hidden, int slot, Bits out) {
        out.put(hidden.data(slot), VALUE_BITS);
        boolean hasSavedTags = hidden.hasSavedTags(slot);
        out.put(hasSavedTags ? 1 : 0, 1);
        if (hasSavedTags) {
            for (int granule = 0; granule < bounds.granules(); granule++) {
                out.put(hidden.savedTag(slot, granule), VALUE_BITS);
            }
        }
    }
}
