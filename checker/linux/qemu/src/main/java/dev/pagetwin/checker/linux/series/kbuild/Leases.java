package dev.pagetwin.checker.linux.series.kbuild;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps an entry of the {@link BuildCache}, such as a built kernel, from being evicted while any thread or process uses
 * it. This works like a read-write lock for each entry, and is built from locks on byte ranges of one file.
 *
 * <p>The hash of an entry's path selects a range of that file. Each user of the entry locks one random byte of the
 * range, so users rarely get in each other's way. To evict the entry, a process must lock the whole range, and that
 * fails while any byte of it is locked. (Shared locks on one byte would be simpler, but Java allows no overlapping
 * locks within a process.)
 */
final class Leases {
    /** The length of an entry's range. The file stays empty, since a lock may lie beyond the end of a file. */
    private static final long BYTES_PER_ENTRY = 1 << 20;

    /**
     * The open lock file of each cache, by the cache's root directory. No channel is ever closed, since that would drop
     * all locks that this process holds on the file.
     */
    private static final Map<Path, FileChannel> CHANNELS = new HashMap<>();

    private Leases() {}

    /** Marks an entry as in use, until the result is released. If the entry is being evicted, waits for that to end. */
    static FileLock acquire(Path root, Path entry) throws IOException {
        while (true) {
            long randomByte = ThreadLocalRandom.current().nextLong(BYTES_PER_ENTRY);
            FileLock lock = tryLock(root, entry, randomByte, /* bytes= */ 1);
            if (lock != null) {
                return lock;
            }
            BuildProgress.pause();
        }
    }

    /** Locks an entry for eviction, or returns null if it is in use. */
    static @Nullable FileLock tryExclusive(Path root, Path entry) throws IOException {
        return tryLock(root, entry, /* offset= */ 0, BYTES_PER_ENTRY);
    }

    /** Locks some bytes at an offset within an entry's range. Returns null if any of them is locked already. */
    private static synchronized @Nullable FileLock tryLock(Path root, Path entry, long offset, long bytes)
            throws IOException {
        FileChannel channel = CHANNELS.get(root);
        if (channel == null) {
            Path file = Files.createDirectories(root).resolve("leases");
            channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            CHANNELS.put(root, channel);
        }
        long rangeIndex =
                Integer.toUnsignedLong(root.relativize(entry).toString().hashCode());
        try {
            return channel.tryLock(rangeIndex * BYTES_PER_ENTRY + offset, bytes, /* shared= */ false);
        } catch (OverlappingFileLockException _) {
            // This process itself holds an overlapping lock.
            return null;
        }
    }
}
