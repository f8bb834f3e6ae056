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
 * Tells other threads and processes which entries of a {@link BuildCache} are in use, with locks on one file. The hash
 * of an entry's path selects a range of that file. A user of the entry locks one random byte of the range, and whoever
 * wants to evict it must lock the whole range.
 *
 * <p>Shared locks on the same byte would be simpler, but Java allows no overlapping locks within a process.
 */
final class Leases {
    private static final long BYTES_PER_ENTRY = 1 << 20;

    /** The lock file of each cache. No channel is ever closed, since that would drop all locks of this process. */
    private static final Map<Path, FileChannel> CHANNELS = new HashMap<>();

    private Leases() {}

    /** Marks an entry as in use, after waiting for any eviction of it to end. */
    static FileLock share(Path root, Path entry) throws IOException {
        while (true) {
            FileLock lock = tryLock(root, entry, ThreadLocalRandom.current().nextLong(BYTES_PER_ENTRY), 1);
            if (lock != null) {
                return lock;
            }
            BuildProgress.pause();
        }
    }

    /** Locks an entry for eviction, or returns null if it is in use. */
    static @Nullable FileLock tryExclusive(Path root, Path entry) throws IOException {
        return tryLock(root, entry, 0, BYTES_PER_ENTRY);
    }

    private static synchronized @Nullable FileLock tryLock(Path root, Path entry, long offset, long bytes)
            throws IOException {
        FileChannel channel = CHANNELS.get(root);
        if (channel == null) {
            Path file = Files.createDirectories(root).resolve("leases");
            channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            CHANNELS.put(root, channel);
        }
        long range = Integer.toUnsignedLong(root.relativize(entry).toString().hashCode());
        try {
            return channel.tryLock(range * BYTES_PER_ENTRY + offset, bytes, false);
        } catch (OverlappingFileLockException e) {
            return null;
        }
    }
}
