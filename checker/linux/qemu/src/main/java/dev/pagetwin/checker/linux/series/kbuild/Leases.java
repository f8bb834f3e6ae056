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
 * A read-write lock for each entry of the {@link BuildCache}, made of locks on byte ranges of one file. Each user locks
 * one random byte of the entry's range, and eviction needs the whole range. Shared locks would be simpler, but Java
 * allows no overlapping locks within a process.
 */
final class Leases {
    /** The file stays empty, since a lock may lie beyond its end. */
    private static final long BYTES_PER_ENTRY = 1 << 20;

    /** No channel is ever closed, since that would drop all locks that this process holds on the file. */
    private static final Map<Path, FileChannel> CHANNELS = new HashMap<>();

    private Leases() {}

    /** If the entry is being evicted, waits for that to end. */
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

    static @Nullable FileLock tryExclusive(Path root, Path entry) throws IOException {
        return tryLock(root, entry, /* offset= */ 0, BYTES_PER_ENTRY);
    }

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
