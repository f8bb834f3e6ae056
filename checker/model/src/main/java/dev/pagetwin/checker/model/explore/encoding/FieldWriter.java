package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.EnsuresNonNullIf;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Appends the single fields of a state to a bit string, and records where its ids are. */
final class FieldWriter {
    /** For a small value, such as an enum constant, a tag, a page's data, a folio order or a type code. */
    static final int NIBBLE_BITS = 4;

    private final int idBits;
    private final AnnotatedBits out;

    FieldWriter(Bounds bounds, AnnotatedBits out) {
        this.idBits = idBits(bounds);
        this.out = out;
    }

    /** The width in bits of an id, and also of an address, a file offset or a length in pages. */
    static int idBits(Bounds bounds) {
        // With vas() virtual pages, an address is 0 to vas() - 1, but a length is 0 to vas().
        int lengths = bounds.vas() + 1;
        int mostValues =
                Collections.max(List.of(bounds.mms(), lengths, bounds.pages(), bounds.slots(), bounds.offsets()));
        return Bits.bitsNeededFor(mostValues);
    }

    void beginSection() {
        out.beginSection();
    }

    void putMmId(MmId mm) {
        out.putId(IdKinds.MM, mm.index(), idBits);
    }

    void putOptionalPfn(@Nullable Pfn pfn) {
        if (putPresence(pfn)) {
            putPfn(pfn);
        }
    }

    void putOptionalVa(@Nullable Va va) {
        if (putPresence(va)) {
            putVa(va);
        }
    }

    void putPfn(Pfn pfn) {
        out.putId(IdKinds.FRAME, pfn.index(), idBits);
    }

    void putSlot(SlotId slot) {
        out.putId(IdKinds.SLOT, slot.index(), idBits);
    }

    void putVa(Va va) {
        putNumber(va.index());
    }

    /** An address, a file offset or a length. These are never renumbered. */
    void putNumber(int value) {
        out.putChecked(value, idBits);
    }

    void putNibble(int value) {
        out.putChecked(value, NIBBLE_BITS);
    }

    @EnsuresNonNullIf(expression = "#1", result = true)
    boolean putPresence(@Nullable Object value) {
        putFlag(value != null);
        return value != null;
    }

    void putFlag(boolean value) {
        out.put(value ? 1 : 0, 1);
    }

    /** Appends two flags with one write, the first in the lower bit. */
    void putFlags(boolean first, boolean second) {
        out.put((first ? 1 : 0) | (second ? 2 : 0), 2);
    }

    void putFlags(boolean first, boolean second, boolean third) {
        out.put((first ? 1 : 0) | (second ? 2 : 0) | (third ? 4 : 0), 3);
    }
}
