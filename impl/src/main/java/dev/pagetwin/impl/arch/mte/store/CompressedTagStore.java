package dev.pagetwin.impl.arch.mte.store;

import java.util.Arrays;

/**
 * Saved tags compressed with {@link TagRuns}. An encoding of at most 62 bits is stored inline in the index, a longer
 * one in the smallest slab size class that fits. Tags that do not compress into a smaller class are stored raw, so the
 * cost never exceeds the raw tags plus the index value.
 *
 * <p>The low two bits of an index value are 1 for an inline encoding, held in the other bits, or 2 for a slab object.
 * In that case bits 2 to 7 are the size class (the last is raw) and bits 8 and up the object number.
 */
public final class CompressedTagStore implements SavedTagStore {
    private static final int[] SIZES = {8, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024, 1536};
    private static final int INLINE_BITS = 62;
    private static final int CODE = 1;
    private static final int OBJECT = 2;

    private final int tagBytes;
    private final TagRuns runs;
    private final Slab[] classes;
    private final Slab raw;
    private final SlotIndex index = new SlotIndex();
    private int inlined;

    /** @param tagBytes the size of a page's packed tags */
    public CompressedTagStore(int tagBytes) {
        this(tagBytes, new TagRuns(2 * tagBytes));
    }

    /** Uses a custom codec, sized for two granules per byte. */
    public CompressedTagStore(int tagBytes, TagRuns runs) {
        this.tagBytes = tagBytes;
        this.runs = runs;
        this.classes = Arrays.stream(SIZES)
                .filter(size -> size < tagBytes)
                .mapToObj(Slab::new)
                .toArray(Slab[]::new);
        this.raw = new Slab(tagBytes);
    }

    @Override
    public boolean put(long key, byte[] packed) {
        int bits = runs.measure(packed);
        long value = bits <= INLINE_BITS ? inlined() : laid(packed, bits);
        release(index.put(key, value));
        return true;
    }

    private long inlined() {
        inlined++;
        return runs.inline() << 2 | CODE;
    }

    private long laid(byte[] packed, int bits) {
        int size = (bits + 7) >> 3;
        int at = 0;
        while (at < classes.length && classes[at].objectBytes() < size) {
            at++;
        }
        Slab slab = slab(at);
        int object = slab.allocate();
        byte[] chunk = slab.chunk(object);
        int begin = slab.at(object);
        if (slab == raw) {
            System.arraycopy(packed, 0, chunk, begin, tagBytes);
        } else {
            runs.write(chunk, begin);
            Arrays.fill(chunk, begin + size, begin + slab.objectBytes(), (byte) 0);
        }
        return (long) object << 8 | (long) at << 2 | OBJECT;
    }

    private Slab slab(int at) {
        return at == classes.length ? raw : classes[at];
    }

    private void release(long value) {
        if ((value & 3) == OBJECT) {
            slab((int) value >>> 2 & 0x3f).free((int) (value >>> 8));
        } else if (value != 0) {
            inlined--;
        }
    }

    @Override
    public int absent(long key) {
        return index.absent(key);
    }

    @Override
    public boolean get(long key, byte[] packedOut) {
        long value = index.get(key);
        if (value == 0) {
            return false;
        }
        if ((value & 3) == CODE) {
            runs.decode(value >>> 2, packedOut);
            return true;
        }
        Slab slab = slab((int) value >>> 2 & 0x3f);
        int object = (int) (value >>> 8);
        if (slab == raw) {
            System.arraycopy(slab.chunk(object), slab.at(object), packedOut, 0, tagBytes);
        } else {
            runs.decode(slab.chunk(object), slab.at(object), slab.objectBytes(), packedOut);
        }
        return true;
    }

    @Override
    public void remove(long key) {
        release(index.remove(key));
    }

    @Override
    public void clear() {
        index.clear();
        Arrays.stream(classes).forEach(Slab::clear);
        raw.clear();
        inlined = 0;
    }

    @Override
    public int size() {
        return index.size();
    }

    @Override
    public int indexNodes() {
        return index.nodes();
    }

    @Override
    public int allocated() {
        int count = inlined + raw.allocated();
        for (Slab slab : classes) {
            count += slab.allocated();
        }
        return count;
    }
}
