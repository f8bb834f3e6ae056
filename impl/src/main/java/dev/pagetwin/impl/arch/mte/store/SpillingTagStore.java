package dev.pagetwin.impl.arch.mte.store;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.LongPredicate;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;
import org.eclipse.collections.impl.set.mutable.primitive.LongHashSet;

/**
 * Keeps the memory tags of swapped-out pages, with a limit on the memory that they use. A <em>record</em> is the tags
 * of one page, and its <em>key</em> is the page's swap entry. New records go to an inner store in memory. When the
 * limit is reached, the oldest records <em>spill</em> to a file.
 *
 * <p>The kernel restores tags with {@link #get} at a point where it cannot do I/O. So it must first call {@link
 * #stage}, which prefetches the record. The record then stays in memory until {@link #unstage} ends the prefetch.
 *
 * <p>{@link #index} maps each key to a long that holds a <em>kind</em> in its low two bits, and a <em>position</em>
 * above them. The kind says whether the record is in memory, in the file or in both. The position is the record's place
 * in the file or, if it has not spilled yet, in the queue of records that will spill.
 *
 * <p>For example, with a limit of 2 records:
 *
 * <pre>
 * after        in memory  in the file  kind of A
 * put A, B     A B                     IN_MEMORY
 * put C        B C        A            IN_FILE
 * stage A      A B C      A            IN_BOTH
 * unstage A    B C        A            IN_FILE
 * </pre>
 *
 * <p>After a write error, {@link #put} returns false and loses no record. A read error would have to fail the swap-in,
 * but the model has no failing swap reads. So a read error throws {@link UncheckedIOException}.
 */
public final class SpillingTagStore implements SavedTagStore {
    private static final int KIND_BITS = 2;
    private static final int KIND_MASK = (1 << KIND_BITS) - 1;

    /** The kind of a record that is only in the inner store. Its position is its place in {@link #spillQueue}. */
    private static final int IN_MEMORY = 1;

    /** The kind of a record that is only in the file. Its position is its place in the file. */
    private static final int IN_FILE = 2;

    /**
     * The kind of a record that is in the file, and is also prefetched into the inner store. Its position is its place
     * in the file. It does not count towards the limit.
     */
    private static final int IN_BOTH = 3;

    /** What the index returns for a key that has no record. */
    private static final long ABSENT = 0;

    private static final long WRITE_FAILED = -1;

    private final SavedTagStore inner;

    /** The most records of kind {@link #IN_MEMORY} that may exist. */
    private final int limit;

    private final RecordFile file;

    /** Scratch buffer for a record on its way between memory and the file. */
    private final byte[] transferBuffer;

    /** For each key, the kind and position of its record; see {@link #indexValue}. */
    private final SlotIndex index = new SlotIndex();

    /** The keys of kind {@link #IN_MEMORY}, oldest first. */
    private final SpillQueue spillQueue = new SpillQueue();

    /** The positions in the file that were freed and can be reused. */
    private final LongArrayList holes = new LongArrayList();

    /**
     * The keys whose records must stay in memory. Such a record is {@link #IN_BOTH}, or is {@link #IN_MEMORY} if it has
     * not spilled yet.
     */
    private final LongHashSet staged = new LongHashSet();

    /** The size of the file in records, holes included. */
    private long fileSize;

    /**
     * @param inner the in-memory store
     * @param tagBytes the size of a page's tags, at two tags to a byte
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

    /** Saves a record, and spills older records to make room. Returns false if the record could not be saved. */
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
        // The key may have an older record, which this one replaces.
        dropStaged(key);
        if (!inner.put(key, packed)) {
            return false;
        }
        long queuePosition = spillQueue.add(key, index);
        relocate(key, queuePosition, IN_MEMORY);
        return true;
    }

    private boolean putInFile(long key, byte[] packed) {
        long position = writeToFile(packed);
        if (position == WRITE_FAILED) {
            return false;
        }
        // Remove any older record of the key from memory.
        dropStaged(key);
        inner.remove(key);
        relocate(key, position, IN_FILE);
        return true;
    }

    /** Moves a record to the file. A staged record also stays in memory. Returns false on a write error. */
    private boolean spill(long key) {
        inner.get(key, transferBuffer);
        long position = writeToFile(transferBuffer);
        if (position == WRITE_FAILED) {
            return false;
        }
        if (staged.contains(key)) {
            relocate(key, position, IN_BOTH);
        } else {
            inner.remove(key);
            relocate(key, position, IN_FILE);
        }
        return true;
    }

    /** Writes saved tags to the file, reusing a hole if possible. Returns the position, or {@link #WRITE_FAILED}. */
    private long writeToFile(byte[] tags) {
        boolean reusesHole = holes.notEmpty();
        long position = reusesHole ? holes.getLast() : fileSize;
        try {
            file.write(position, tags);
        } catch (IOException e) {
            return WRITE_FAILED;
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

    /** Frees the place in the queue or in the file to which an index value points. */
    private void freePosition(long value) {
        if (kind(value) == IN_MEMORY) {
            spillQueue.remove(position(value));
        } else if (value != ABSENT) {
            holes.add(position(value));
        }
    }

    // ---- restore

    /** Reads a record without I/O. Returns false if it is not in memory, even if it is in the file. */
    @Override
    public boolean get(long key, byte[] packedOut) {
        return inner.get(key, packedOut);
    }

    /**
     * Like {@link #get}, but also reads from the file. Does not prefetch the record.
     *
     * @throws UncheckedIOException if the tags are in the spill file, and it cannot be read
     */
    @Override
    public boolean read(long key, byte[] packedOut) {
        long value = index.get(key);
        if (kind(value) != IN_FILE) {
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

    /**
     * Brings the record into memory, if the key has one, and keeps it there.
     *
     * @throws UncheckedIOException if the tags are in the spill file, and it cannot be read
     */
    @Override
    public void stage(long key) {
        long value = index.get(key);
        if (kind(value) == IN_FILE) {
            readFile(position(value), transferBuffer);
            inner.put(key, transferBuffer);
            index.put(key, indexValue(position(value), IN_BOTH));
        }
        if (value != ABSENT) {
            staged.add(key);
        }
    }

    /** Ends the prefetch of each key that is no longer {@code needed}. Returns how many keys remain staged. */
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
        if (kind(value) == IN_BOTH) {
            inner.remove(key);
            index.put(key, indexValue(position(value), IN_FILE));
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

    /** The number of nodes that the two indexes have allocated. */
    @Override
    public int indexNodes() {
        return index.nodes() + inner.indexNodes();
    }

    /** The number of records that take up space in memory or in the file. A record that is in both counts once. */
    @Override
    public int allocated() {
        int inFile = (int) fileSize - holes.size();
        int inBoth = staged.count(key -> kind(index.get(key)) == IN_BOTH);
        return inner.allocated() + inFile - inBoth;
    }

    /**
     * A queue of the keys in memory, oldest first, in a ring buffer whose size is a power of two. Each added key gets
     * the next position, and positions grow without wrapping around. A key that is removed from the middle leaves a
     * gap, so that the other keys keep their positions.
     */
    private static final class SpillQueue {
        private static final long GAP = -1;
        private static final int INITIAL_CAPACITY = 16;

        private long[] keys = new long[INITIAL_CAPACITY];

        /** The position of the oldest key. */
        private long first;

        /** The position that the next key will get. */
        private long next;

        /** The number of keys, without the gaps. */
        private int size;

        /** Appends a key and returns its position. If other keys must move to make room, updates {@code index}. */
        long add(long key, SlotIndex index) {
            if (next - first == keys.length) {
                compact(index);
            }
            keys[ringIndex(next)] = key;
            size++;
            return next++;
        }

        /** The index in the ring buffer of a position. */
        private int ringIndex(long position) {
            // The position modulo the buffer's size.
            return (int) position & (keys.length - 1);
        }

        /** Closes the gaps, and updates the positions in the index. Doubles the buffer if it stays over half full. */
        private void compact(SlotIndex index) {
            boolean isOverHalfFull = size * 2 > keys.length;
            int capacity = isOverHalfFull ? keys.length * 2 : keys.length;
            long[] compacted = new long[capacity];
            int kept = 0;
            for (long position = first; position < next; position++) {
                long key = keys[ringIndex(position)];
                if (key != GAP) {
                    index.put(key, indexValue(kept, IN_MEMORY));
                    compacted[kept++] = key;
                }
            }
            keys = compacted;
            first = 0;
            next = kept;
        }

        void remove(long position) {
            keys[ringIndex(position)] = GAP;
            size--;
            // Skip the gaps at the front, so that "first" is the position of a key again.
            while (first < next && keys[ringIndex(first)] == GAP) {
                first++;
            }
        }

        long oldest() {
            return keys[ringIndex(first)];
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
