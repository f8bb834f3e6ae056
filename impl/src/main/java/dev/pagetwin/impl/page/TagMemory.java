package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;
import java.util.Objects;

/**
 * The raw tag memory of all frames. As on hardware, freed frames keep their tags.
 *
 * <p>Small configurations use a flat array. In large ones each frame has either one uniform tag or a slab object. The
 * object is allocated at the first differing tag. It is freed when a whole-page write, or a write to the last granule,
 * leaves the page uniform. {@code TagMemoryTest} checks that both forms behave the same.
 */
public final class TagMemory {
    /** The maximum size of the flat array in bytes. */
    public static final int FLAT = 1 << 20;

    private static final int CHUNK = 1 << 20;

    /** The size of the free list link in a free slab object. */
    private static final int LINK_BYTES = 4;

    private static final int END = -1;

    private final int granules;
    private final int tagBytes;
    private final int frames;
    private final boolean direct;
    private final byte[] flat;

    /** Per frame: the complement of its uniform tag, or its slab object number. */
    private final int[] where;

    /** A uniformly tagged page for each tag value. */
    private final byte[][] uniformPages;

    private final int chunkShift;
    private byte[][] chunks = new byte[0][];
    private int objects;
    private int freeObject = END;

    TagMemory(Geometry geometry) {
        this(geometry, FLAT);
    }

    TagMemory(Geometry geometry, int max) {
        granules = geometry.granules();
        tagBytes = geometry.tagBytes();
        frames = geometry.frames();
        direct = tagBytes < LINK_BYTES || (long) frames * tagBytes <= max;
        flat = new byte[direct ? Math.multiplyExact(frames, tagBytes) : 0];
        where = new int[direct ? 0 : frames];
        Arrays.fill(where, ~0);
        uniformPages = new byte[direct ? 0 : 16][tagBytes];
        for (int tag = 0; tag < uniformPages.length; tag++) {
            for (int granule = 0; granule < granules; granule++) {
                NibbleTags.set(uniformPages[tag], 0, granule, tag);
            }
        }
        chunkShift = 31 - Integer.numberOfLeadingZeros(Math.max(1, CHUNK / tagBytes));
    }

    // ---- one granule

    int get(@PfnNo int pfn, int granule) {
        Objects.checkIndex(granule, granules);
        if (direct) {
            return NibbleTags.get(flat, pfn * tagBytes, granule);
        }
        int object = where[pfn];
        return object < 0 ? ~object : NibbleTags.get(chunk(object), base(object), granule);
    }

    void set(@PfnNo int pfn, int granule, int tag) {
        Objects.checkIndex(granule, granules);
        if (direct) {
            NibbleTags.set(flat, pfn * tagBytes, granule, tag);
        } else if (where[pfn] != ~(tag & 0xf)) {
            int object = object(pfn);
            NibbleTags.set(chunk(object), base(object), granule, tag);
            if (granule == granules - 1 && isUniform(chunk(object), base(object), tag & 0xf)) {
                fill(pfn, tag & 0xf);
            }
        }
    }

    // ---- a page

    void read(@PfnNo int pfn, byte[] packed) {
        if (direct) {
            System.arraycopy(flat, pfn * tagBytes, packed, 0, tagBytes);
            return;
        }
        int object = where[pfn];
        if (object < 0) {
            System.arraycopy(uniformPages[~object], 0, packed, 0, tagBytes);
        } else {
            System.arraycopy(chunk(object), base(object), packed, 0, tagBytes);
        }
    }

    void write(@PfnNo int pfn, byte[] packed) {
        if (direct) {
            System.arraycopy(packed, 0, flat, pfn * tagBytes, tagBytes);
        } else if (isUniform(packed, 0, packed[0] & 0xf)) {
            fill(pfn, packed[0] & 0xf);
        } else {
            int object = objectFor(pfn);
            System.arraycopy(packed, 0, chunk(object), base(object), tagBytes);
        }
    }

    void zero(@PfnNo int pfn) {
        if (direct) {
            Arrays.fill(flat, pfn * tagBytes, (pfn + 1) * tagBytes, (byte) 0);
        } else {
            fill(pfn, 0);
        }
    }

    void copy(@PfnNo int to, @PfnNo int from) {
        if (direct) {
            System.arraycopy(flat, from * tagBytes, flat, to * tagBytes, tagBytes);
        } else if (where[from] < 0) {
            fill(to, ~where[from]);
        } else if (to != from) {
            int object = objectFor(to);
            System.arraycopy(chunk(where[from]), base(where[from]), chunk(object), base(object), tagBytes);
        }
    }

    /** Sets all granules to one tag and frees the slab object. */
    private void fill(@PfnNo int pfn, int tag) {
        int object = where[pfn];
        where[pfn] = ~tag;
        if (object >= 0) {
            link(object, freeObject);
            freeObject = object;
        }
    }

    private boolean isUniform(byte[] packed, int from, int tag) {
        return Arrays.equals(packed, from, from + tagBytes, uniformPages[tag], 0, tagBytes);
    }

    // ---- the slab

    private byte[] chunk(int object) {
        return chunks[object >> chunkShift];
    }

    private int base(int object) {
        return (object & (1 << chunkShift) - 1) * tagBytes;
    }

    /** The frame's slab object, allocated and filled with its tags if needed. */
    private int object(@PfnNo int pfn) {
        int tag = ~where[pfn];
        int object = objectFor(pfn);
        if (tag >= 0) {
            System.arraycopy(uniformPages[tag], 0, chunk(object), base(object), tagBytes);
        }
        return object;
    }

    /** The frame's slab object, allocated uninitialised if needed. */
    private int objectFor(@PfnNo int pfn) {
        if (where[pfn] < 0) {
            where[pfn] = take();
        }
        return where[pfn];
    }

    private int take() {
        if (freeObject != END) {
            int object = freeObject;
            freeObject = linked(object);
            return object;
        }
        int object = objects++;
        int at = object >> chunkShift;
        if (at == chunks.length) {
            byte[][] more = new byte[at + 1][0];
            System.arraycopy(chunks, 0, more, 0, at);
            more[at] = new byte[tagBytes << chunkShift];
            chunks = more;
        }
        return object;
    }

    private void link(int object, int next) {
        byte[] chunk = chunk(object);
        int base = base(object);
        for (int i = 0; i < LINK_BYTES; i++) {
            chunk[base + i] = (byte) (next >>> 8 * i);
        }
    }

    private int linked(int object) {
        byte[] chunk = chunk(object);
        int base = base(object);
        int next = 0;
        for (int i = 0; i < LINK_BYTES; i++) {
            next |= (chunk[base + i] & 0xff) << 8 * i;
        }
        return next;
    }

    // ---- inspection

    /** Describes an inconsistency in the slab, or returns an empty string. */
    public String malformed() {
        boolean[] seen = new boolean[objects];
        int held = 0;
        for (int pfn = 0; pfn < where.length; pfn++) {
            int object = where[pfn];
            if (object < -16 || object >= objects || (object >= 0 && seen[object])) {
                return "pfn " + pfn + ": its tag slab object is out of range or shared";
            }
            if (object >= 0) {
                seen[object] = true;
                held++;
            }
        }
        int free = 0;
        for (int object = freeObject; object != END; object = linked(object)) {
            if (object < 0 || object >= objects || seen[object]) {
                return "tag memory: object " + object + " is free, but in use or free twice, or does not exist";
            }
            seen[object] = true;
            free++;
        }
        return held + free == objects ? "" : "tag memory: leaked slab object";
    }

    // ---- snapshots, in which the tags are dense

    void save(Snapshot.Writer out) {
        if (direct) {
            out.put(flat);
            return;
        }
        byte[] dense = new byte[Math.multiplyExact(frames, tagBytes)];
        byte[] packed = new byte[tagBytes];
        for (int pfn = 0; pfn < frames; pfn++) {
            read(Ids.pfn(pfn), packed);
            System.arraycopy(packed, 0, dense, pfn * tagBytes, tagBytes);
        }
        out.put(dense);
    }

    void load(Snapshot.Reader in) {
        if (direct) {
            in.get(flat);
            return;
        }
        byte[] dense = new byte[Math.multiplyExact(frames, tagBytes)];
        in.get(dense);
        for (int pfn = 0; pfn < frames; pfn++) {
            write(Ids.pfn(pfn), Arrays.copyOfRange(dense, pfn * tagBytes, (pfn + 1) * tagBytes));
        }
    }
}
