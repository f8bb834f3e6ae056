package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.series.kbuild.files.StateFiles;
import dev.pagetwin.checker.linux.series.kbuild.files.WorkspaceLock;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The cache of built kernels and their workspaces, in {@code builds} below the cache directory. An <em>entry</em> is a
 * directory {@code builds/KIND/NAME}. A <em>workspace</em> is the entry in which the kernels of one Linux release are
 * compiled. Several processes may use the cache at once:
 *
 * <ul>
 *   <li>A process that uses an entry holds a <em>lease</em> on it until {@link #close}. Many processes can lease the
 *       same entry, and a leased entry is never evicted. {@link Leases} implements this with file locks.
 *   <li>A workspace also has a lock of its own, so that only one build at a time changes it; see {@link #tryRunLocked}.
 *   <li>Kernels are stored, and entries are deleted, by renaming, so that an interruption leaves neither half done.
 * </ul>
 *
 * <p>{@link #trim} evicts the least recently used entries when the cache is over its limit.
 */
public final class BuildCache implements Closeable {
    /** The environment variable that limits the size of {@link #root}. */
    static final String LIMIT_VARIABLE = "PAGETWIN_CACHE_GB";

    /** The default limit in gigabytes, which has room for three workspaces and some dozens of kernels. */
    private static final String DEFAULT_GB = "10";

    /** The file in a workspace that remembers its size. */
    private static final String SIZE_FILE = "size";

    private static final double BYTES_PER_GB = 1e9;

    private final Path root;

    /** The leases on the entries that this instance has used. */
    private final Map<Path, FileLock> leases = new HashMap<>();

    /** The kinds of entry. Each kind has a directory, which is its name in lower case. */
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

    /** A kernel or a workspace, as it is listed for the user. */
    public record ListedEntry(Path directory, String description, long bytes) {}

    /**
     * Opens the cache below a directory, which need not exist yet.
     *
     * @throws dev.pagetwin.checker.common.host.SetupException if the path cannot be resolved
     */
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
     * Converts a value of {@link #LIMIT_VARIABLE} to bytes. Null or an empty value gives the default.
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
     * Returns the directory of an entry, which need not exist yet, and marks it as just used. No process evicts it
     * before {@link #close}.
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

    /**
     * Returns the file for a small cached result, and protects it as {@link #lease} does.
     *
     * @throws IOException if the lease cannot be taken
     */
    public Path leaseResultFile(String key) throws IOException {
        return lease(Kind.RESULTS, key).resolve("result");
    }

    /**
     * Lets other processes evict the entries that this instance has used.
     *
     * @throws IOException if a lease cannot be released
     */
    @Override
    public void close() throws IOException {
        for (FileLock lease : leases.values()) {
            lease.release();
        }
        leases.clear();
    }

    /** Evicts the least recently used entries until the rest fit into {@code limit} bytes, or are all in use. */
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
     * Returns an entry's size in bytes. Measuring a workspace takes too long to do in each run, so its size is stored
     * in {@link #SIZE_FILE} until {@link #forgetSize} deletes that file.
     */
    private long sizeOf(Path entry) throws IOException {
        Path sizeFile = entry.resolve(SIZE_FILE);
        if (entry.startsWith(directory(Kind.WORKSPACES)) && !Files.exists(sizeFile)) {
            // If another build holds the lock, nothing is stored this time.
            tryRunLocked(entry, BuildCache::storeSize);
        }
        // Without a size file, measure the entry now. That happens if the entry is not a workspace, or if another build
        // holds the workspace's lock.
        String storedSize = StateFiles.read(sizeFile);
        boolean isNumber = storedSize.matches("\\d{1,18}");
        return isNumber ? Long.parseLong(storedSize) : Directories.totalBytes(entry);
    }

    private static void storeSize(Path workspace) throws IOException {
        // Creating the file changes the directory's modification time, which trim() takes for the time of its last use.
        // So restore that time.
        FileTime lastUse = Files.getLastModifiedTime(workspace);
        StateFiles.write(workspace.resolve(SIZE_FILE), Long.toString(Directories.totalBytes(workspace)));
        Files.setLastModifiedTime(workspace, lastUse);
    }

    /** Forgets a workspace's remembered size, after a change to its files. The caller holds the workspace's lock. */
    void forgetSize(Path workspace) throws IOException {
        Files.deleteIfExists(workspace.resolve(SIZE_FILE));
    }

    /** Deletes an entry, or returns false if it is in use. */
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

    /**
     * Lists the workspaces and kernels.
     *
     * @throws BadInput if the cache cannot be read
     */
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
     * Creates or replaces an entry. {@code work} fills a temporary directory in the trash, which is then renamed to
     * {@code entry}. An interruption leaves only that temporary directory, and {@link #trim} can evict it later.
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

    /**
     * Deletes a directory. It is moved to the trash first, so that an interruption cannot leave half of it in place.
     */
    void discard(Path directory) throws IOException {
        if (Files.exists(directory)) {
            Files.createDirectories(directory(Kind.TRASH));
            Path inTrash = Files.move(directory, newTrashEntry());
            Directories.delete(inTrash);
        }
    }

    /** Returns an unused path in the trash. The path is leased, so that no other process evicts it while we use it. */
    private Path newTrashEntry() throws IOException {
        return lease(Kind.TRASH, UUID.randomUUID().toString());
    }

    /**
     * Runs {@code work} on a workspace's directory, while holding the workspace's lock. Returns false without waiting
     * if another thread or process holds the lock.
     */
    boolean tryRunLocked(Path workspace, Directories.Work work) throws IOException {
        return new WorkspaceLock(root.resolve("locks")).tryRunLocked(workspace, work);
    }
}
