package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The cache of built kernels and their workspaces, whose entries are the directories {@code builds/KIND/NAME}. Several
 * processes may use it at once: a leased entry is never evicted, a workspace is changed only under its own lock, and
 * entries are stored and deleted by renaming, so that an interruption leaves nothing half done.
 */
public final class BuildCache implements Closeable {
    static final String LIMIT_VARIABLE = "PAGETWIN_CACHE_GB";

    /** Room for three workspaces and some dozens of kernels. */
    private static final String DEFAULT_GB = "10";

    private static final String SIZE_FILE = "size";

    private static final double BYTES_PER_GB = 1e9;

    private final Path root;

    private final Map<Path, FileLock> leases = new HashMap<>();

    public enum Kind {
        /** One {@link Workspace} for each release of Linux. */
        WORKSPACES,
        /** One {@link Build} for each cache key. */
        KERNELS,
        /** For each source tree, the digests of its files; see {@link Snapshot}. */
        INDEXES,
        /** Other cached results, such as those of compile tests. */
        RESULTS,
        /** The output of failed builds. */
        LOGS,
        /** Temporary directories, and those that are being deleted. */
        TRASH
    }

    public record ListedEntry(Path directory, String description, long bytes) {}

    /** @throws dev.pagetwin.checker.common.host.SetupException if the path cannot be resolved */
    public BuildCache(Path cacheDirectory) {
        try {
            root = cacheDirectory.resolve("builds").toFile().getCanonicalFile().toPath();
        } catch (IOException e) {
            throw Directories.cannotWrite(cacheDirectory, e);
        }
    }

    public Path root() {
        return root;
    }

    /**
     * Returns bytes.
     *
     * @throws BadInput if the value is not a number
     */
    static long parseLimit(@Nullable String value) {
        String gigabytes = value == null || value.isEmpty() ? DEFAULT_GB : value;
        if (!gigabytes.matches("\\d+(\\.\\d+)?")) {
            throw new BadInput(
                    LIMIT_VARIABLE + ": found '" + gigabytes + "', expected a number of gigabytes, such as 20");
        }
        return (long) (Double.parseDouble(gigabytes) * BYTES_PER_GB);
    }

    private Path directory(Kind kind) {
        return root.resolve(kind.name().toLowerCase(Locale.ROOT));
    }

    private List<Path> entries(Kind... kinds) {
        return Stream.of(kinds)
                .flatMap(kind -> Directories.subdirectories(directory(kind)).stream())
                .toList();
    }

    /**
     * Returns an entry's directory, which need not exist yet. No process evicts it before {@link #close}.
     *
     * @throws IOException if the lease cannot be taken
     */
    public Path lease(Kind kind, String name) throws IOException {
        Path entry = directory(kind).resolve(name);
        if (!leases.containsKey(entry)) {
            leases.put(entry, Leases.acquire(root, entry));
            // The directory's modification time records its last use, for trim().
            entry.toFile().setLastModified(System.currentTimeMillis());
        }
        return entry;
    }

    /** @throws IOException if the lease cannot be taken */
    public Path leaseResultFile(String key) throws IOException {
        return lease(Kind.RESULTS, key).resolve("result");
    }

    /** @throws IOException if a lease cannot be released */
    @Override
    public void close() throws IOException {
        for (FileLock lease : leases.values()) {
            lease.release();
        }
        leases.clear();
    }

    void trim(long limit) throws IOException {
        record SizedEntry(Path entry, long lastUse, long bytes) {}
        List<SizedEntry> oldestFirst = new ArrayList<>();
        for (Path entry : entries(Kind.values())) {
            oldestFirst.add(new SizedEntry(entry, entry.toFile().lastModified(), sizeOf(entry)));
        }
        oldestFirst.sort(Comparator.comparingLong(SizedEntry::lastUse));
        long total = oldestFirst.stream().mapToLong(SizedEntry::bytes).sum();
        for (SizedEntry candidate : oldestFirst) {
            if (total > limit && evict(candidate.entry())) {
                total -= candidate.bytes();
            }
        }
    }

    /**
     * In bytes. Measuring a workspace takes too long to do in each run, so its size is stored in {@link #SIZE_FILE}.
     */
    private long sizeOf(Path entry) throws IOException {
        Path sizeFile = entry.resolve(SIZE_FILE);
        if (entry.startsWith(directory(Kind.WORKSPACES)) && !Files.exists(sizeFile)) {
            // If another build holds the lock, nothing is stored this time.
            tryRunLocked(entry, BuildCache::storeSize);
        }
        String storedSize = StateFiles.read(sizeFile);
        boolean isNumber = storedSize.matches("\\d{1,18}");
        return isNumber ? Long.parseLong(storedSize) : Directories.totalBytes(entry);
    }

    private static void storeSize(Path workspace) throws IOException {
        // Creating the file changes the directory's time, which trim() takes for its last use.
        FileTime lastUse = Files.getLastModifiedTime(workspace);
        StateFiles.write(workspace.resolve(SIZE_FILE), Long.toString(Directories.totalBytes(workspace)));
        Files.setLastModifiedTime(workspace, lastUse);
    }

    /** The caller holds the workspace's lock. */
    void forgetSize(Path workspace) throws IOException {
        Files.deleteIfExists(workspace.resolve(SIZE_FILE));
    }

    private boolean evict(Path entry) throws IOException {
        try (FileLock exclusive = Leases.tryExclusive(root, entry)) {
            boolean isInUse = exclusive == null;
            if (isInUse) {
                return false;
            }
            // A workspace may be changed only under its own lock, which is separate from the lease.
            if (entry.startsWith(directory(Kind.WORKSPACES))) {
                return tryRunLocked(entry, this::discard);
            }
            discard(entry);
            return true;
        }
    }

    /** @throws BadInput if the cache cannot be read */
    public List<ListedEntry> list() {
        List<ListedEntry> entries = new ArrayList<>();
        try {
            for (Path entry : entries(Kind.WORKSPACES, Kind.KERNELS)) {
                entries.add(new ListedEntry(
                        entry, StateFiles.read(entry.resolve("description")), Directories.totalBytes(entry)));
            }
        } catch (IOException e) {
            throw new BadInput(root + ": cannot be read, " + Output.reason(e));
        }

        return entries;
    }

    /**
     * Deletes all entries, and returns the bytes freed.
     *
     * @throws BadInput at the first entry that is in use or cannot be deleted
     */
    public long clean() {
        long bytes = Directories.totalBytes(root);
        try {
            for (Path entry : entries(Kind.values())) {
                if (!evict(entry)) {
                    throw new BadInput(entry + ": in use by a running command; try again when it has ended");
                }
            }
        } catch (IOException e) {
            throw new BadInput(root + ": cannot be cleaned, " + Output.reason(e));
        }
        return bytes;
    }

    /**
     * Creates or replaces an entry. {@code work} fills a directory in the trash, so an interruption leaves only that.
     */
    void publish(Path entry, Directories.Work work) throws IOException {
        Path staged = Files.createDirectories(newTrashEntry());
        try {
            work.fill(staged);
            discard(entry);
            Files.createDirectories(Directories.parent(entry));
            Files.move(staged, entry, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Directories.delete(staged);
        }
    }

    /** Moves it to the trash first, so that an interruption cannot leave half of it in place. */
    void discard(Path directory) throws IOException {
        if (Files.exists(directory)) {
            Files.createDirectories(directory(Kind.TRASH));
            Path inTrash = Files.move(directory, newTrashEntry());
            Directories.delete(inTrash);
        }
    }

    /** The path is leased, so that no other process evicts it. */
    private Path newTrashEntry() throws IOException {
        return lease(Kind.TRASH, UUID.randomUUID().toString());
    }

    /** Returns false without waiting if another thread or process holds the lock. */
    boolean tryRunLocked(Path workspace, Directories.Work work) throws IOException {
        return new WorkspaceLock(root.resolve("locks")).tryRunLocked(workspace, work);
    }

    /** Lets only one build at a time change a workspace, among all threads and processes that share the cache. */
    private record WorkspaceLock(Path locksDirectory) {
        /**
         * A thread may open a lock file only after adding it here: a file lock belongs to the whole process, and
         * closing any channel to the file releases it.
         */
        private static final Set<Path> LOCKED_BY_THIS_PROCESS = ConcurrentHashMap.newKeySet();

        /**
         * Returns false without waiting if another thread or process holds the lock.
         *
         * @throws IOException if the lock file cannot be opened, or the work fails
         */
        boolean tryRunLocked(Path workspace, Directories.Work work) throws IOException {
            Path file = Files.createDirectories(locksDirectory).resolve(Directories.name(workspace));
            boolean isHeldInThisProcess = !LOCKED_BY_THIS_PROCESS.add(file);
            if (isHeldInThisProcess) {
                return false;
            }
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                boolean isHeldByOtherProcess = channel.tryLock() == null;
                if (isHeldByOtherProcess) {
                    return false;
                }
                work.fill(workspace);
                return true;
            } finally {
                LOCKED_BY_THIS_PROCESS.remove(file);
            }
        }
    }

    /**
     * A read-write lock for each entry of the {@link BuildCache}, made of locks on byte ranges of one file. Each user
     * locks one random byte of the entry's range, and eviction needs the whole range. Shared locks would be simpler,
     * but Java allows no overlapping locks within a process.
     */
    private static final class Leases {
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
}
