package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.arch.Scratch;
import java.util.Arrays;

/**
 * Stores saved tags in compressed form. {@link TagRuns} run-length encodes a page's tags. A {@link SlotIndex} maps each
 * swap entry to a long, its index value. The low two bits of that value are its kind, which says where the encoding is:
 *
 * <ul>
 *   <li>{@link #INLINE}: the encoding has at most 62 bits, and is in the other bits of the index value.
 *   <li>{@link #IN_SLAB}: the encoding is in a slab object of the smallest size class that fits. Bits 2 to 7 give the
 *       size class, and bits 8 and up the object's number.
 * </ul>
 *
 * <p>If the encoding fits no size class smaller than the raw tags, these are stored instead, in a slab of their own. So
 * a page never costs more than its raw tags plus the index value.
 */
public final class CompressedTagStore implements SavedTagStore {
    /** The object sizes of the slab size classes, in bytes. */
    private static final int[] SIZES = {8, 16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024, 1536};

    private static final int KIND_BITS = 2;
    private static final int KIND_MASK = (1 << KIND_BITS) - 1;
    private static final int SIZE_CLASS_MASK = 0x3f;
    private static final int OBJECT_SHIFT = 8;
    private static final int INLINE = 1;
    private static final int IN_SLAB = 2;

    private static final long ABSENT = 0;

    private final int tagBytes;

    @Scratch
    private final TagRuns codec;

    private Thresholds thresholds = Thresholds.REAL;

    private Slab[] classSlabs;

    /** The size class of raw tags is {@code classSlabs.length}. */
    private Slab raw;

    private SlotIndex index = new SlotIndex(Thresholds.REAL);

    private int inlined;

    /** @param tagBytes the size of a page's raw tags, which are packed two to a byte */
    public CompressedTagStore(int tagBytes) {
        this(tagBytes, new TagRuns(2 * tagBytes));
    }

    public CompressedTagStore(int tagBytes, TagRuns codec) {
        this.tagBytes = tagBytes;
        this.codec = codec;
        classSlabs = slabsBelow(tagBytes, Thresholds.REAL);
        raw = new Slab(tagBytes, Thresholds.REAL);
    }

    private static Slab[] slabsBelow(int tagBytes, Thresholds thresholds) {
        return Arrays.stream(SIZES)
                .filter(size -> size < tagBytes)
                .mapToObj(size -> new Slab(size, thresholds))
                .toArray(Slab[]::new);
    }

    @Override
    public void use(Thresholds ofMachine) {
        thresholds = ofMachine;
        classSlabs = slabsBelow(tagBytes, thresholds);
        raw = new Slab(tagBytes, thresholds);
        index = new SlotIndex(thresholds);
    }

    @Override
    public boolean put(long key, byte[] packed) {
        // The codec remembers these tags, and encodes them once we know where the encoding goes.
        int bits = codec.measure(packed);
        boolean needsSlab = thresholds.reach(Threshold.INLINE_TAGS, bits > thresholds.of(Threshold.INLINE_TAGS));
        long value = needsSlab ? storeInSlab(packed, bits) : storeInline();
        long oldValue = index.put(key, value);
        release(oldValue);
        return true;
    }

    private long storeInline() {
        inlined++;
        return (codec.encodeAsLong() << KIND_BITS) | INLINE;
    }

    /** @param bits the size of their encoding */
    private long storeInSlab(byte[] packed, int bits) {
        int size = (bits + Byte.SIZE - 1) / Byte.SIZE;
        // If no class fits, sizeClass ends at classSlabs.length, which means "raw".
        int sizeClass = 0;
        while (sizeClass < classSlabs.length && classSlabs[sizeClass].objectBytes() < size) {
            sizeClass++;
        }
        Slab slab = slab(sizeClass);
        int object = slab.allocate();
        byte[] chunk = slab.chunk(object);
        int begin = slab.at(object);
        if (slab == raw) {
            System.arraycopy(packed, 0, chunk, begin, tagBytes);
        } else {
            codec.write(chunk, begin);
            // The decoder takes the last set bit for the end, so the rest of the object must be zero.
            Arrays.fill(chunk, begin + size, begin + slab.objectBytes(), (byte) 0);
        }
        return ((long) object << OBJECT_SHIFT) | ((long) sizeClass << KIND_BITS) | IN_SLAB;
    }

    private Slab slab(int sizeClass) {
        return sizeClass == classSlabs.length ? raw : classSlabs[sizeClass];
    }

    private Slab slabOf(long value) {
        int sizeClass = (int) (value >>> KIND_BITS) & SIZE_CLASS_MASK;
        return slab(sizeClass);
    }

    private static int objectOf(long value) {
        return (int) (value >>> OBJECT_SHIFT);
    }

    private void release(long value) {
        if ((value & KIND_MASK) == IN_SLAB) {
            slabOf(value).free(objectOf(value));
        } else if (value != ABSENT) {
            inlined--;
        }
    }

    @Override
    public boolean get(long key, byte[] packedOut) {
        long value = index.get(key);
        if (value == ABSENT) {
            return false;
        }
        if ((value & KIND_MASK) == INLINE) {
            codec.decode(value >>> KIND_BITS, packedOut);
            return true;
        }
        Slab slab = slabOf(value);
        int object = objectOf(value);
        if (slab == raw) {
            System.arraycopy(slab.chunk(object), slab.at(object), packedOut, 0, tagBytes);
        } else {
            codec.decode(slab.chunk(object), slab.at(object), slab.objectBytes(), packedOut);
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
        Arrays.stream(classSlabs).forEach(Slab::clear);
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
        for (Slab slab : classSlabs) {
            count += slab.allocated();
        }
        return count;
    }
}
