package dev.pagetwin.impl.arch.mte.store;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.LongPredicate;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;
import org.eclipse.collections.impl.set.mutable.primitive.LongHashSet;

/**
 * Saved tags with a limit on the memory that they use. A <em>record</em> is the tags of one page. When the limit is
 * reached, the oldest records <em>spill</em> from an inner store to a file. Since restore cannot do I/O, a record must
 * be <em>staged</em> (prefetched) first. A staged record stays in memory, and does not count towards the limit if it is
 * also in the file.
 *
 * <p>A write error fails the save and loses nothing. A read error is equivalent to a swap read error, which is not
 * modelled: it throws {@link UncheckedIOException}.
 *
 * <p>A record's <em>key</em> is its swap entry. The index maps each key to a kind and a position. The kind, in the low
 * two bits, is one of:
 *
 * <ul>
 *   <li>{@link #MEMORY}: only in the inner store. The position is the record's place in the queue of records to spill.
 *   <li>{@link #FILE}: only in the file. The position is the record's place in the file.
 *   <li>{@link #STAGED}: in the file and also in the inner store. The position is the record's place in the file.
 * </ul>
 */
public final class SpillingTagStore implements SavedTagStore {
    private static final int KIND_BITS = 2;
    private static final int KIND_MASK = (1 << KIND_BITS) - 1;
    private static final int MEMORY = 1;
    private static final int FILE = 2;
    private static final int STAGED = 3;

    /** What the index returns for a key that has no record. */
    private static final long ABSENT = 0;

    private final SavedTagStore inner;
    private final int limit;
    private final RecordFile file;

    /** Scratch buffer for a record on its way between memory and the file. */
    private final byte[] transferBuffer;

    private final SlotIndex index = new SlotIndex();

    /** The keys of kind {@link #MEMORY}, oldest first. */
    private final SaveOrder spillQueue = new SaveOrder();

    /** The positions in the file that were freed and can be reused. */
    private final LongArrayList holes = new LongArrayList();

    /** The keys that are prefetched, whether or not they are in the file. */
    private final LongHashSet staged = new LongHashSet();

    /** The size of the file in records, holes included. */
    private long fileSize;

    /**
     * @param inner the in-memory store
     * @param tagBytes the size of a page's packed tags
     * @param limit the number of records that may stay in memory
     */
    public SpillingTagStore(SavedTagStore inner, int tagBytes, int limit) {
        this(inner, tagBytes, limit, new RecordFile(tagBytes));
    }

    /** Uses a spill file that the caller closes. */
    public SpillingTagStore(SavedTagStore inner, int tagBytes, int limit, RecordFile file) {
        this.inner = inner;
        this.limit = limit;
        this.file = file;
        this.transferBuffer = new byte[tagBytes];
    }

    private static long indexValue(long position, int kind) {
        return (position << KIND_BITS) | kind;
    }

    private static int kind(long indexValue) {
        return (int) (indexValue & KIND_MASK);
    }

    private static long position(long indexValue) {
        return indexValue >>> KIND_BITS;
    }

    // ---- save

    @Override
    public boolean put(long key, byte[] packed) {
        while (!hasRoom() && spillQueue.size() > 0) {
            if (!spill(spillQueue.oldest())) {
                return false;
            }
        }
        // There is still no room only if the limit is 0.
        return hasRoom() ? putInMemory(key, packed) : putInFile(key, packed);
    }

    private boolean hasRoom() {
        return spillQueue.size() < limit;
    }

    private boolean putInMemory(long key, byte[] packed) {
        dropStaged(key);
        if (!inner.put(key, packed)) {
            return false;
        }
        long queuePosition = spillQueue.add(key, index);
        relocate(key, queuePosition, MEMORY);
        return true;
    }

    private boolean putInFile(long key, byte[] packed) {
        long position = write(packed);
        if (position < 0) {
            return false;
        }
        dropStaged(key);
        inner.remove(key);
        relocate(key, position, FILE);
        return true;
    }

    /** Writes saved tags to the file. Prefetched tags also stay in memory, but no longer count towards the limit. */
    private boolean spill(long key) {
        inner.get(key, transferBuffer);
        long position = write(transferBuffer);
        if (position < 0) {
            return false;
        }
        if (staged.contains(key)) {
            relocate(key, position, STAGED);
        } else {
            inner.remove(key);
            relocate(key, position, FILE);
        }
        return true;
    }

    /** Writes saved tags to the file, reusing a hole if possible. Returns the position, or -1 on error. */
    private long write(byte[] tags) {
        boolean reusesHole = holes.notEmpty();
        long position = reusesHole ? holes.getLast() : fileSize;
        try {
            file.write(position, tags);
        } catch (IOException e) {
            return -1;
        }
        if (reusesHole) {
            holes.removeAtIndex(holes.size() - 1);
        } else {
            fileSize++;
        }
        return position;
    }

    /** Enters a record's new position and kind in the index, and frees its old position, if it had one. */
    private void relocate(long key, long position, int kind) {
        long oldValue = index.put(key, indexValue(position, kind));
        freePosition(oldValue);
    }

    /** Frees the queue or file position in an index value. */
    private void freePosition(long value) {
        if (kind(value) == MEMORY) {
            spillQueue.remove(position(value));
        } else if (value != ABSENT) {
            holes.add(position(value));
        }
    }

    // ---- restore

    @Override
    public boolean get(long key, byte[] packedOut) {
        return inner.get(key, packedOut);
    }

    /** @throws UncheckedIOException if the tags are in the spill file, and it cannot be read */
    @Override
    public boolean read(long key, byte[] packedOut) {
        long value = index.get(key);
        if (kind(value) != FILE) {
            return inner.get(key, packedOut);
        }
        readFile(position(value), packedOut);
        return true;
    }

    private void readFile(long position, byte[] recordOut) {
        try {
            file.read(position, recordOut);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the tag spill file", e);
        }
    }

    /** @throws UncheckedIOException if the tags are in the spill file, and it cannot be read */
    @Override
    public void stage(long key) {
        long value = index.get(key);
        if (kind(value) == FILE) {
            readFile(position(value), transferBuffer);
            inner.put(key, transferBuffer);
            index.put(key, indexValue(position(value), STAGED));
        }
        if (value != ABSENT) {
            staged.add(key);
        }
    }

    @Override
    public int unstage(LongPredicate needed) {
        for (long key : staged.toArray()) {
            if (!needed.test(key)) {
                dropStaged(key);
            }
        }
        return staged.size();
    }

    /** Ends a prefetch, freeing the in-memory copy if the tags are also in the file. */
    private void dropStaged(long key) {
        staged.remove(key);
        long value = index.get(key);
        if (kind(value) == STAGED) {
            inner.remove(key);
            index.put(key, indexValue(position(value), FILE));
        }
    }

    // ---- free

    @Override
    public void remove(long key) {
        dropStaged(key);
        inner.remove(key);
        freePosition(index.remove(key));
    }

    /** @throws UncheckedIOException if the spill file cannot be truncated */
    @Override
    public void clear() {
        inner.clear();
        index.clear();
        spillQueue.clear();
        staged.clear();
        holes.clear();
        fileSize = 0;
        try {
            file.clear();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot empty the tag spill file", e);
        }
    }

    // ---- checker queries

    @Override
    public int size() {
        return index.size();
    }

    @Override
    public int indexNodes() {
        return index.nodes() + inner.indexNodes();
    }

    /** A record that is both in the file and staged counts once. */
    @Override
    public int allocated() {
        int inFile = (int) fileSize - holes.size();
        int inBoth = staged.count(key -> kind(index.get(key)) == STAGED);
        return inner.allocated() + inFile - inBoth;
    }

    /**
     * A queue of the keys in memory, in a ring buffer whose size is a power of two. It holds the positions from
     * {@code first} up to {@code next}, exclusive. A key that is removed from the middle leaves a gap.
     */
    private static final class SaveOrder {
        private static final long GAP = -1;
        private long[] keys = new long[16];
        private long first;
        private long next;
        private int size;

        /** Appends a key and returns its position. */
        long add(long key, SlotIndex index) {
            if (next - first == keys.length) {
                compact(index);
            }
            keys[at(next)] = key;
            size++;
            return next++;
        }

        /** The index in the ring buffer of a position. */
        private int at(long position) {
            // The position modulo the buffer's size.
            return (int) position & (keys.length - 1);
        }

        /** Closes the gaps, and updates the positions in the index. Doubles the buffer if it stays over half full. */
        private void compact(SlotIndex index) {
            int capacity = size * 2 > keys.length ? keys.length * 2 : keys.length;
            long[] compacted = new long[capacity];
            int kept = 0;
            for (long position = first; position < next; position++) {
                long key = keys[at(position)];
                if (key != GAP) {
                    index.put(key, indexValue(kept, MEMORY));
                    compacted[kept++] = key;
                }
            }
            keys = compacted;
            first = 0;
            next = kept;
        }

        void remove(long position) {
            keys[at(position)] = GAP;
            size--;
            while (first < next && keys[at(first)] == GAP) {
                first++;
            }
        }

        long oldest() {
            return keys[at(first)];
        }

        int size() {
            return size;
        }

        void clear() {
            first = 0;
            next = 0;
            size = 0;
        }
    }
}
