package dev.pagetwin.impl.page;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;
import java.util.Objects;

/**
 * The tags of a large machine, stored compactly. Most pages are uniform: all their granules have the same tag. For such
 * a page, normally only that tag is stored. Any other page keeps all its tags in an object of a small slab allocator.
 */
final class SlabTagMemory extends TagMemory {

    private static final int LINK_BYTES = 4;

    private static final int NO_OBJECT = -1;
    private static final int TAG_VALUES = 16;
    private static final int TAG_MASK = TAG_VALUES - 1;

    private final Thresholds thresholds;

    private final int granules;

    private final int tagBytes;

    private final int frames;

    /** For each frame, the number of its slab object, or a negative {@link #uniformEntry}. */
    private final int[] objectOrTag;

    private final byte[][] uniformPages;

    private byte[][] chunks = new byte[0][];

    private final int chunkShift;

    /** The number of objects that were ever handed out, whether in use or free now. */
    private int objectCount;

    /** The head of the free list. Each free object has the number of the next in its first bytes. */
    private int firstFreeObject = NO_OBJECT;

    SlabTagMemory(Geometry geometry) {
        thresholds = geometry.thresholds();
        granules = geometry.granules();
        tagBytes = geometry.tagBytes();
        frames = geometry.frames();
        objectOrTag = new int[frames];
        Arrays.fill(objectOrTag, uniformEntry(0));
        uniformPages = new byte[TAG_VALUES][tagBytes];
        for (int tag = 0; tag < uniformPages.length; tag++) {
            for (int granule = 0; granule < granules; granule++) {
                NibbleTags.set(uniformPages[tag], /* base= */ 0, granule, tag);
            }
        }
        // Round down to a power of two, so that an object number splits into chunk and index by shifting and masking.
        int objectsPerChunk = Integer.highestOneBit(Math.max(1, thresholds.of(Threshold.FRAME_TAG_CHUNK) / tagBytes));
        chunkShift = Integer.numberOfTrailingZeros(objectsPerChunk);
    }

    /** Whether the tags of a page take enough bytes that a free object has room for its link. */
    static boolean supports(Geometry geometry) {
        return geometry.tagBytes() >= LINK_BYTES;
    }

    /** The entry in {@link #objectOrTag} of a uniform page with this tag: -1 for tag 0, down to -16 for tag 15. */
    private static int uniformEntry(int tag) {
        return -1 - tag;
    }

    private static boolean isUniformEntry(int entry) {
        return entry < 0;
    }

    private static int tagOf(int entry) {
        return -1 - entry;
    }

    // ---- one granule

    @Override
    int get(@PfnNo int pfn, int granule) {
        Objects.checkIndex(granule, granules);
        int entry = objectOrTag[pfn];
        return isUniformEntry(entry) ? tagOf(entry) : NibbleTags.get(chunkOf(entry), offsetInChunk(entry), granule);
    }

    @Override
    void set(@PfnNo int pfn, int granule, int tag) {
        Objects.checkIndex(granule, granules);
        if (objectOrTag[pfn] == uniformEntry(tag & TAG_MASK)) {
            return;
        }
        int object = initialisedObjectFor(pfn);
        NibbleTags.set(chunkOf(object), offsetInChunk(object), granule, tag);
        // The page may have become uniform again. Testing that reads the whole page, so test only after a write to
        // the last granule, which is where a loop over the page ends.
        boolean isLastGranule = granule == granules - 1;
        if (isLastGranule && isUniform(chunkOf(object), offsetInChunk(object), tag & TAG_MASK)) {
            makeUniform(pfn, tag & TAG_MASK);
        }
    }

    // ---- a page

    @Override
    void read(@PfnNo int pfn, byte[] packed) {
        int entry = objectOrTag[pfn];
        if (isUniformEntry(entry)) {
            System.arraycopy(uniformPages[tagOf(entry)], 0, packed, 0, tagBytes);
        } else {
            System.arraycopy(chunkOf(entry), offsetInChunk(entry), packed, 0, tagBytes);
        }
    }

    @Override
    void write(@PfnNo int pfn, byte[] packed) {
        if (isUniform(packed, 0, packed[0] & TAG_MASK)) {
            makeUniform(pfn, packed[0] & TAG_MASK);
        } else {
            int object = objectFor(pfn);
            System.arraycopy(packed, 0, chunkOf(object), offsetInChunk(object), tagBytes);
        }
    }

    @Override
    void zero(@PfnNo int pfn) {
        makeUniform(pfn, /* tag= */ 0);
    }

    @Override
    void copy(@PfnNo int to, @PfnNo int from) {
        if (isUniformEntry(objectOrTag[from])) {
            makeUniform(to, tagOf(objectOrTag[from]));
        } else if (to != from) {
            int object = objectFor(to);
            int source = objectOrTag[from];
            System.arraycopy(chunkOf(source), offsetInChunk(source), chunkOf(object), offsetInChunk(object), tagBytes);
        }
    }

    private void makeUniform(@PfnNo int pfn, int tag) {
        int oldEntry = objectOrTag[pfn];
        objectOrTag[pfn] = uniformEntry(tag);
        if (!isUniformEntry(oldEntry)) {
            setNextFree(oldEntry, firstFreeObject);
            firstFreeObject = oldEntry;
        }
    }

    private boolean isUniform(byte[] packed, int from, int tag) {
        return Arrays.equals(packed, from, from + tagBytes, uniformPages[tag], 0, tagBytes);
    }

    // ---- the slab

    private byte[] chunkOf(int object) {
        return chunks[object >> chunkShift];
    }

    private int offsetInChunk(int object) {
        int indexInChunk = object & ((1 << chunkShift) - 1);
        return indexInChunk * tagBytes;
    }

    private int initialisedObjectFor(@PfnNo int pfn) {
        int oldEntry = objectOrTag[pfn];
        int object = objectFor(pfn);
        if (isUniformEntry(oldEntry)) {
            System.arraycopy(uniformPages[tagOf(oldEntry)], 0, chunkOf(object), offsetInChunk(object), tagBytes);
        }
        return object;
    }

    /** If the page was uniform, allocates an object, which the caller must overwrite whole. */
    private int objectFor(@PfnNo int pfn) {
        if (isUniformEntry(objectOrTag[pfn])) {
            objectOrTag[pfn] = allocateObject();
        }
        return objectOrTag[pfn];
    }

    private int allocateObject() {
        if (firstFreeObject != NO_OBJECT) {
            int object = firstFreeObject;
            firstFreeObject = nextFree(object);
            return object;
        }
        int object = objectCount++;
        int chunkIndex = object >> chunkShift;
        if (thresholds.reach(Threshold.FRAME_TAG_CHUNK, chunkIndex == chunks.length)) {
            byte[][] grown = new byte[chunkIndex + 1][0];
            System.arraycopy(chunks, 0, grown, 0, chunkIndex);
            int objectsPerChunk = 1 << chunkShift;
            grown[chunkIndex] = new byte[objectsPerChunk * tagBytes];
            chunks = grown;
        }
        return object;
    }

    private void setNextFree(int object, int next) {
        byte[] chunk = chunkOf(object);
        int base = offsetInChunk(object);
        for (int i = 0; i < LINK_BYTES; i++) {
            chunk[base + i] = (byte) (next >>> (Byte.SIZE * i));
        }
    }

    private int nextFree(int object) {
        byte[] chunk = chunkOf(object);
        int base = offsetInChunk(object);
        int next = 0;
        for (int i = 0; i < LINK_BYTES; i++) {
            next |= Byte.toUnsignedInt(chunk[base + i]) << (Byte.SIZE * i);
        }
        return next;
    }

    // ---- inspection

    /** Checks that each slab object belongs to exactly one frame, or is on the free list exactly once. */
    @Override
    public String malformed() {
        boolean[] seen = new boolean[objectCount];
        int inUse = 0;
        for (int pfn = 0; pfn < objectOrTag.length; pfn++) {
            int object = objectOrTag[pfn];
            // The entries from -16 to -1 are valid: they stand for uniform pages.
            boolean isOutOfRange = object < -TAG_VALUES || object >= objectCount;
            if (isOutOfRange || (object >= 0 && seen[object])) {
                return "pfn " + pfn + ": its tag slab object is out of range or shared";
            }
            if (object >= 0) {
                seen[object] = true;
                inUse++;
            }
        }
        int free = 0;
        for (int object = firstFreeObject; object != NO_OBJECT; object = nextFree(object)) {
            if (object < 0 || object >= objectCount || seen[object]) {
                return "tag memory: object " + object + " is free, but in use or free twice, or does not exist";
            }
            seen[object] = true;
            free++;
        }
        return inUse + free == objectCount ? "" : "tag memory: leaked slab object";
    }

    // ---- snapshots, which hold the tags of all frames in one flat array

    @Override
    void save(Snapshot.Writer out) {
        byte[] flatForm = new byte[Math.multiplyExact(frames, tagBytes)];
        byte[] packed = new byte[tagBytes];
        for (int pfn = 0; pfn < frames; pfn++) {
            read(Ids.pfn(pfn), packed);
            System.arraycopy(packed, 0, flatForm, pfn * tagBytes, tagBytes);
        }
        out.put(flatForm);
    }

    @Override
    void load(Snapshot.Reader in) {
        byte[] flatForm = new byte[Math.multiplyExact(frames, tagBytes)];
        in.get(flatForm);
        for (int pfn = 0; pfn < frames; pfn++) {
            write(Ids.pfn(pfn), Arrays.copyOfRange(flatForm, pfn * tagBytes, (pfn + 1) * tagBytes));
        }
    }
}
