package dev.pagetwin.checker.model.explore.encoding;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Reads the single fields of an encoded state, in the order in which {@link FieldWriter} has appended them. */
final class FieldReader {
    private final int idBits;

    private final Bits in = new Bits();

    FieldReader(Bounds bounds) {
        this.idBits = FieldWriter.idBits(bounds);
    }

    void load(long[] words, int from, int length) {
        in.load(words, from, length);
    }

    int wordsRead() {
        return in.wordsRead();
    }

    Prot readProt() {
        return Prot.values()[readNibble()];
    }

    Pfn readPfn() {
        return Pfn.of(readNumber());
    }

    @Nullable
    Pfn readOptionalPfn() {
        return readFlag() ? readPfn() : null;
    }

    @Nullable
    Va readOptionalVa() {
        return readFlag() ? readVa() : null;
    }

    SlotId readSlot() {
        return SlotId.of(readNumber());
    }

    Va readVa() {
        return Va.of(readNumber());
    }

    int readNumber() {
        return in.read(idBits);
    }

    int readNibble() {
        return in.read(FieldWriter.NIBBLE_BITS);
    }

    boolean readFlag() {
        return in.read(1) == 1;
    }
}
