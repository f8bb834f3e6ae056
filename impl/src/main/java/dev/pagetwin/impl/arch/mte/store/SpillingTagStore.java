package dev.pagetwin.impl.arch.mte.store;

import dev.pagetwin.impl.Thresholds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.LongPredicate;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;
import org.eclipse.collections.impl.set.mutable.primitive.LongHashSet;

/**
 * Keeps saved tags, one record for each page, with a limit on the memory that they use. New records go to another
 * store, in memory. When the limit is reached, the oldest records spill to a file.
 *
 * <p>The kernel restores tags with {@link #get} at a point where it cannot do I/O. So it must first call
 * {@link #prefetch}. The record then stays in memory until {@link #endPrefetches}. If it is also in the file, it does
 * not count towards the limit.
 *
 * <p>For example, with a limit of 2 records:
 *
 * <pre>
 * after                   in memory  in the file
 * put A, B                A B
 * put C                   B C        A
 * prefetch A              A B C      A
 * end the prefetch of A   B C        A
 * </pre>
 *
 * <p>After a write error, {@link #put} returns false and loses no record. A read error would have to fail the swap-in,
 * but the model has no failing swap reads. So a read error throws {@link UncheckedIOException}.
 */
public final class SpillingTagStore implements SavedTagStore {
    private static final long WRITE_FAILED = -1;

    private final SavedTagStore memory;

    private final int limit;

    private final RecordFile file;

    private final byte[] transferBuffer;

    private SlotIndex locations = new SlotIndex(Thresholds.REAL);

    private SpillQueue spillQueue = new SpillQueue(Thresholds.REAL);

    /** The positions in the file that were freed and can be reused. */
    private final LongArrayList holes = new LongArrayList();

    /** The keys whose records must stay in memory, whether or not they are also in the file. */
    private final LongHashSet prefetched = new LongHashSet();

    /** The size of the file in records, holes included. */
    private long fileSize;

    /**
     * @param tagBytes the size of a page's tags, at two tags to a byte
     * @param limit the most records that may be in memory only
     */
    public SpillingTagStore(SavedTagStore memory, int tagBytes, int limit) {
        this(memory, tagBytes, limit, new RecordFile(tagBytes));
    }

    /** Uses a spill file that the caller closes. */
    public SpillingTagStore(SavedTagStore memory, int tagBytes, int limit, RecordFile file) {
        this.memory = memory;
        this.limit = limit;
        this.file = file;
        this.transferBuffer = new byte[tagBytes];
    }

    @Override
    public void use(Thresholds thresholds) {
        memory.use(thresholds);
        locations = new SlotIndex(thresholds);
        spillQueue = new SpillQueue(thresholds);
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
        endPrefetch(key);
        if (!memory.put(key, packed)) {
            return false;
        }
        long queuePosition = spillQueue.add(key, locations);
        relocate(key, RecordLocation.memoryOnly(queuePosition));
        return true;
    }

    private boolean putInFile(long key, byte[] packed) {
        long position = writeToFile(packed);
        if (position == WRITE_FAILED) {
            return false;
        }
        endPrefetch(key);
        memory.remove(key);
        relocate(key, RecordLocation.fileOnly(position));
        return true;
    }

    /** Moves a record to the file. A prefetched record also stays in memory. Returns false on a write error. */
    private boolean spill(long key) {
        memory.get(key, transferBuffer);
        long position = writeToFile(transferBuffer);
        if (position == WRITE_FAILED) {
            return false;
        }
        if (prefetched.contains(key)) {
            relocate(key, RecordLocation.fileAndMemory(position));
        } else {
            memory.remove(key);
            relocate(key, RecordLocation.fileOnly(position));
        }
        return true;
    }

    /** Returns the position, or {@link #WRITE_FAILED}. */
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

    private void relocate(long key, long location) {
        long oldLocation = locations.put(key, location);
        freePosition(oldLocation);
    }

    private void freePosition(long location) {
        if (RecordLocation.isMemoryOnly(location)) {
            spillQueue.remove(RecordLocation.position(location));
        } else if (location != RecordLocation.ABSENT) {
            holes.add(RecordLocation.position(location));
        }
    }

    // ---- restore

    /** Reads a record without I/O. Returns false if it is not in memory, even if it is in the file. */
    @Override
    public boolean get(long key, byte[] packedOut) {
        return memory.get(key, packedOut);
    }

    /**
     * Like {@link #get}, but also reads from the file. Does not prefetch the record.
     *
     * @throws UncheckedIOException if the tags are in the spill file, and it cannot be read
     */
    @Override
    public boolean getEvenFromFile(long key, byte[] packedOut) {
        long location = locations.get(key);
        if (!RecordLocation.isFileOnly(location)) {
            return memory.get(key, packedOut);
        }
        readFile(RecordLocation.position(location), packedOut);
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
    public void prefetch(long key) {
        long location = locations.get(key);
        if (RecordLocation.isFileOnly(location)) {
            readFile(RecordLocation.position(location), transferBuffer);
            memory.put(key, transferBuffer);
            locations.put(key, RecordLocation.fileAndMemory(RecordLocation.position(location)));
        }
        if (location != RecordLocation.ABSENT) {
            prefetched.add(key);
        }
    }

    @Override
    public int endPrefetches(LongPredicate needed) {
        for (long key : prefetched.toArray()) {
            if (!needed.test(key)) {
                endPrefetch(key);
            }
        }
        return prefetched.size();
    }

    private void endPrefetch(long key) {
        prefetched.remove(key);
        long location = locations.get(key);
        if (RecordLocation.isFileAndMemory(location)) {
            memory.remove(key);
            locations.put(key, RecordLocation.fileOnly(RecordLocation.position(location)));
        }
    }

    // ---- free

    @Override
    public void remove(long key) {
        endPrefetch(key);
        memory.remove(key);
        freePosition(locations.remove(key));
    }

    /** @throws UncheckedIOException if the spill file cannot be truncated */
    @Override
    public void clear() {
        memory.clear();
        locations.clear();
        spillQueue.clear();
        prefetched.clear();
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
        return locations.size();
    }

    @Override
    public int indexNodes() {
        return locations.nodes() + memory.indexNodes();
    }

    /** The number of records that take up space in memory or in the file. A record that is in both counts once. */
    @Override
    public int allocated() {
        int inFile = (int) fileSize - holes.size();
        int inBoth = prefetched.count(key -> RecordLocation.isFileAndMemory(locations.get(key)));
        return memory.allocated() + inFile - inBoth;
    }
}
