package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.checker.model.twin.state.HiddenState;
import dev.pagetwin.spec.Bounds;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Hashes the sections of an encoded state without their ids, and copies it with new ids, without decoding it. */
final class StateSections {
    /** The width in bits of a tag, and of the number that stands for a page's data. */
    private static final int VALUE_BITS = 4;

    private static final int DIRTY_LINES_BITS = 2;

    private final Bounds bounds;
    private final AnnotatedBits state;

    // MachineEncoder writes the sections in this order: address spaces, frames, slots, and the file.
    private static final int FIRST_MM_SECTION = 0;
    private final int firstFrameSection;
    private final int firstSlotSection;
    private final int fileSection;

    /** Copying with this renumbering blanks out the ids. */
    private final int[][] everyIdToZero;

    private final Bits scratch = new Bits();

    /** Null in a search of the specification alone. */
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
