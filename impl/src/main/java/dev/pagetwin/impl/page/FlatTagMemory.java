package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;
import java.util.Objects;

/** The tags of a small machine, all in one array. */
final class FlatTagMemory extends TagMemory {
    private final int granules;

    private final int tagBytes;

    /** The packed tags of frame 0, then those of frame 1, and so on. */
    private final byte[] flat;

    FlatTagMemory(Geometry geometry) {
        granules = geometry.granules();
        tagBytes = geometry.tagBytes();
        flat = new byte[Math.multiplyExact(geometry.frames(), tagBytes)];
    }

    @Override
    int get(@PfnNo int pfn, int granule) {
        Objects.checkIndex(granule, granules);
        return NibbleTags.get(flat, pfn * tagBytes, granule);
    }

    @Override
    void set(@PfnNo int pfn, int granule, int tag) {
        Objects.checkIndex(granule, granules);
        NibbleTags.set(flat, pfn * tagBytes, granule, tag);
    }

    @Override
    void read(@PfnNo int pfn, byte[] packed) {
        System.arraycopy(flat, pfn * tagBytes, packed, 0, tagBytes);
    }

    @Override
    void write(@PfnNo int pfn, byte[] packed) {
        System.arraycopy(packed, 0, flat, pfn * tagBytes, tagBytes);
    }

    @Override
    void zero(@PfnNo int pfn) {
        Arrays.fill(flat, pfn * tagBytes, (pfn + 1) * tagBytes, (byte) 0);
    }

    @Override
    void copy(@PfnNo int to, @PfnNo int from) {
        System.arraycopy(flat, from * tagBytes, flat, to * tagBytes, tagBytes);
    }

    @Override
    public String malformed() {
        return "";
    }

    @Override
    void save(Snapshot.Writer out) {
        out.put(flat);
    }

    @Override
    void load(Snapshot.Reader in) {
        in.get(flat);
    }
}
