package dev.pagetwin.checker.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.WriteSet;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Incremental comparison: checks only state that the implementation reports as written, or whose object identity
 * changed in the specification. Counters, swap slots and saved tags are few and always compared.
 *
 * <p>After a difference that {@link Abstraction} tolerates, everything is compared until the states match exactly
 * again. {@code IncrementalComparisonTest} checks this against the full comparison for every seeded bug.
 */
final class IncrementalComparison {
    private final Window window;
    private final Abstraction abstraction;
    private final WriteSet touched = new WriteSet();
    private final ReferenceCounts counted;
    private final boolean[] frames;
    private final boolean[] mms;
    private final boolean whole;
    private boolean unsettled;

    IncrementalComparison(Kernel kernel, Window window, Abstraction abstraction) {
        this.window = window;
        this.abstraction = abstraction;
        this.counted = new ReferenceCounts(window.bounds());
        this.frames = new boolean[window.bounds().pages()];
        this.mms = new boolean[window.bounds().mms()];
        // With contpte or managed tag storage, a write can affect PTEs or pages that were not written.
        this.whole = abstraction.folds() || !window.bounds().regions().isEmpty();
        kernel.setTouched(touched);
    }

    /** Clears the tracked writes at the start of a step. */
    void begin() {
        touched.clear();
    }

    /** The counters of a state, as {@link Accounting#of} gives them. */
    Accounting accounting(Machine m) {
        counted.count(m);
        return counted.accounting();
    }

    /** The step's first write outside the {@link Window}, or null. */
    @Nullable
    Difference outOfWindowWrite() {
        for (int i = 0; i < touched.mms() && !touched.overflowed(); i++) {
            int mm = touched.mmAt(i);
            if (mm < window.mm() || mm >= window.mm() + mms.length) {
                return new Difference("the background", "unchanged", "address space " + mm + " was written to");
            }
        }
        for (int i = 0; i < touched.frames() && !touched.overflowed(); i++) {
            int frame = touched.frameAt(i);
            if (frame < window.frame() || frame >= window.frame() + frames.length) {
                return new Difference("the background", "unchanged", "frame " + frame + " was written to");
            }
        }
        return null;
    }

    /** Whether the states match exactly. If false, a full comparison must decide. */
    boolean agrees(Machine before, Machine after) {
        boolean all = whole || unsettled || touched.overflowed();
        mark(before, after, all);
        unsettled = true;
        for (MmId id : after.bounds().mmIds()) {
            if (mms[id.index()] && !abstraction.agreesOnMm(id, after)) {
                return false;
            }
        }
        for (Pfn id : after.bounds().pfns()) {
            if (frames[id.index()] && !abstraction.agreesOnFrame(id, after)) {
                return false;
            }
        }
        boolean file = all || touched.hasFile() || before.file() != after.file();
        if ((file && !abstraction.agreesOnFile(after)) || !abstraction.agreesOnSlots(after) || !counts(after)) {
            return false;
        }
        unsettled = false;
        return true;
    }

    private boolean counts(Machine m) {
        counted.count(m);
        return abstraction.agreesOnCounts(counted);
    }

    private void mark(Machine before, Machine after, boolean all) {
        for (int i = 0; i < mms.length; i++) {
            MmId id = MmId.of(i);
            mms[i] = all || before.mms().get(id) != after.mms().get(id);
        }
        for (int i = 0; i < frames.length; i++) {
            Pfn id = Pfn.of(i);
            frames[i] = all || before.page(id) != after.page(id);
        }
        for (int i = 0; i < frames.length && !all; i++) {
            Pfn id = Pfn.of(i);
            if (before.folios().get(id) != after.folios().get(id)) {
                markFolio(i);
            }
        }
        for (int i = 0; i < touched.mms() && !all; i++) {
            int mm = touched.mmAt(i) - window.mm();
            if (mm >= 0 && mm < mms.length) {
                mms[mm] = true;
            }
        }
        for (int i = 0; i < touched.frames() && !all; i++) {
            markFolio(touched.frameAt(i) - window.frame());
        }
    }

    /** Marks every frame that could share a folio with this one, since folio state applies to all of them. */
    private void markFolio(int frame) {
        int order = window.bounds().order();
        int first = frame >> order << order;
        for (int i = Math.max(0, first); i < Math.min(frames.length, first + (1 << order)); i++) {
            frames[i] = true;
        }
    }
}
