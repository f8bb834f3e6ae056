package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Bounds;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/** Reads the {@code HiddenState}. */
final class HiddenStateAbstraction {
    /** Stands for the process and the address in a query about a swap slot that concerns no particular PTE. */
    private static final int UNSPECIFIED = -1;

    private final Bounds bounds;
    private final KernelView view;

    /** A scratch buffer for the tags of one page, with one tag in each byte. */
    private final byte[] tags;

    private @MonotonicNonNull HiddenState lastHiddenState;

    HiddenStateAbstraction(KernelView view, Bounds bounds, byte[] tagBuffer) {
        this.bounds = bounds;
        this.view = view;
        this.tags = tagBuffer;
    }

    /** Each call overwrites and returns the same object. */
    HiddenState read() {
        if (lastHiddenState == null) {
            lastHiddenState = new HiddenState(bounds.pages(), bounds.slots(), bounds.granules());
        }
        HiddenState hiddenState = lastHiddenState;
        for (int pfn = 0; pfn < bounds.pages(); pfn++) {
            for (int granule = 0; granule < tags.length; granule++) {
                hiddenState.setTag(pfn, granule, view.tagMemory(pfn, granule));
            }
        }
        for (int slot = 0; slot < bounds.slots(); slot++) {
            Arrays.fill(tags, (byte) 0);
            boolean hasSavedTags = view.expectedTags(/* mm= */ UNSPECIFIED, /* va= */ UNSPECIFIED, slot, tags);
            hiddenState.setSlot(slot, hasSavedTags, tags, view.slotData(slot));
        }
        return hiddenState;
    }
}
