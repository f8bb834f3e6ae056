package dev.pagetwin.impl.arch.mte.store;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.LongPredicate;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;
import org.eclipse.collections.impl.set.mutable.primitive.LongHashSet;

/**
 * Saved tags, one record per page, with a memory limit. The oldest records spill to a file first. A staged (prefetched)
 * record stays in memory, and does not count towards the limit if it is also in the file.
 *
 * <p>A write error fails the save and loses nothing. A read error is equivalent to a swap read error, which is not
 * modelled: it throws {@link UncheckedIOException}.
 *
 * <p>The low two bits of an index value are 1 (in memory), 2 (in the file) or 3 (in the file and staged). The other
 * bits are the position in the save order for 1, otherwise in the file.
 */
public final class SpillingTagStore implements SavedTagStore {
    private static final int KIND = 3;
    private static final int MEMORY = 1;
    private static final int FILE = 2;
    private static final int STAGED = 3;

    private final SavedTagStore inner;
    private final int limit;
    private final RecordFile file;
    private final byte[] moving;
    private final SlotIndex index = new SlotIndex();
    private final SaveOrder order = new SaveOrder();
    private final LongArrayList holes = new LongArrayList();
    private final LongHashSet staged = new LongHashSet();
    private long places;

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
        this.moving = new byte[tagBytes];
    }

    // ---- save

    @Override
    public boolean put(long key, byte[] packed) {
        while (!hasRoom() && order.size() > 0) {
            if (!spill(order.oldest())) {
                return false;
            }
        }
        return hasRoom() ? putInMemory(key, packed) : putInFile(key, packed);
    }

    private boolean hasRoom() {
        return order.size() < limit;
    }

    private boolean putInMemory(long key, byte[] packed) {
        dropStaged(key);
        if (!inner.put(key, packed)) {
            return false;
        }
        freePosition(index.put(key, order.add(key, index) << 2 | MEMORY));
        return true;
    }

    private boolean putInFile(long key, byte[] packed) {
        long place = write(packed);
        if (place < 0) {
            return false;
        }
        dropStaged(key);
        inner.remove(key);
        freePosition(index.put(key, place << 2 | FILE));
        return true;
    }

    /** Writes saved tags to the file. Prefetched tags also stay in memory, but no longer count towards the limit. */
    private boolean spill(long key) {
        inner.get(key, moving);
        long place = write(moving);
        if (place < 0) {
            return false;
        }
        if (staged.contains(key)) {
            freePosition(index.put(key, place << 2 | STAGED));
        } else {
            inner.remove(key);
            freePosition(index.put(key, place << 2 | FILE));
        }
        return true;
    }

    /** Writes saved tags to the file, reusing a hole if possible. Returns the position, or -1 on error. */
    private long write(byte[] tags) {
        boolean hole = holes.notEmpty();
        long place = hole ? holes.getLast() : places;
        try {
            file.write(place, tags);
        } catch (IOException e) {
            return -1;
        }
        if (hole) {
            holes.removeAtIndex(holes.size() - 1);
        } else {
            places++;
        }
        return place;
    }

    /** Frees the queue or file position in an index value. */
    private void freePosition(long value) {
        if ((value & KIND) == MEMORY) {
            order.remove(value >>> 2);
        } else if (value != 0) {
            holes.add(value >>> 2);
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
        if ((value & KIND) != FILE) {
            return inner.get(key, packedOut);
        }
        readFile(value >>> 2, packedOut);
        return true;
    }

    private void readFile(long place, byte[] recordOut) {
        try {
            file.read(place, recordOut);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the tag spill file", e);
        }
    }

    /** @throws UncheckedIOException if the tags are in the spill file, and it cannot be read */
    @Override
    public void stage(long key) {
        long value = index.get(key);
        if ((value & KIND) == FILE) {
            readFile(value >>> 2, moving);
            inner.put(key, moving);
            index.put(key, value | STAGED);
        }
        if (value != 0) {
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
        if ((value & KIND) == STAGED) {
            inner.remove(key);
            index.put(key, value & ~(long) KIND | FILE);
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
        order.clear();
        staged.clear();
        holes.clear();
        places = 0;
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
        int inFile = (int) places - holes.size();
        return inner.allocated() + inFile - staged.count(key -> (index.get(key) & KIND) == STAGED);
    }

    /** A FIFO of the keys in memory. Removed keys leave gaps. */
    private static final class SaveOrder {
        private static final long GAP = -1;
        private long[] keys = new long[16];
        private long first;
        private long next;
        private int size;

        /** Appends a key and returns its position. */
        long add(long key, SlotIndex places) {
            if (next - first == keys.length) {
                makeRoom(places);
            }
            keys[at(next)] = key;
            size++;
            return next++;
        }

        private int at(long place) {
            return (int) place & keys.length - 1;
        }

        /** Compacts the queue and updates the positions in the index. */
        private void makeRoom(SlotIndex places) {
            long[] roomier = new long[size * 2 > keys.length ? keys.length * 2 : keys.length];
            int kept = 0;
            for (long place = first; place < next; place++) {
                long key = keys[at(place)];
                if (key != GAP) {
                    places.put(key, (long) kept << 2 | MEMORY);
                    roomier[kept++] = key;
                }
            }
            keys = roomier;
            first = 0;
            next = kept;
        }

        void remove(long place) {
            keys[at(place)] = GAP;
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
