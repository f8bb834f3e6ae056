package dev.pagetwin.checker.linux.build;

import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.search.CorpusFile;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** The built kernels and their workspaces, in {@code builds} below the cache directory, and the corpus. */
public final class BuildCache {
    /** Closing any channel to a file drops the process's lock on it, so threads must exclude each other first. */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private final Path root;
    private final Path corpus;

    /** A kernel, a workspace or the corpus. */
    public record Entry(Path directory, String description, long bytes) {}

    public BuildCache(Path cacheDirectory) {
        corpus = cacheDirectory.resolve(CorpusFile.DIRECTORY);
        try {
            root = cacheDirectory.resolve("builds").toFile().getCanonicalFile().toPath();
        } catch (IOException e) {
            throw Directories.failed(cacheDirectory, e);
        }
    }

    public Path root() {
        return root;
    }

    Path kernels() {
        return root.resolve("kernels");
    }

    Path workspaces() {
        return root.resolve("workspaces");
    }

    Path indexes() {
        return root.resolve("indexes");
    }

    public List<Entry> list() {
        List<Entry> entries = new ArrayList<>();
        try {
            for (Path parent : List.of(workspaces(), kernels())) {
                for (Path one : Directories.directories(parent)) {
                    entries.add(new Entry(one, StateFiles.read(one.resolve("description")), size(one.toFile())));
                }
            }
        } catch (IOException e) {
            throw new BadInput(root + ": cannot be read, " + Output.reason(e));
        }
        if (Files.exists(corpus)) {
            entries.add(new Entry(corpus, "corpus of the search", size(corpus.toFile())));
        }
        return entries;
    }

    /** Tolerates files that a running build deletes. */
    private static long size(File file) {
        if (Files.isSymbolicLink(file.toPath())) {
            return 0;
        }
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(BuildCache::size).sum();
    }

    /** Deletes all builds and the corpus, and returns the bytes freed. Stops at a workspace that is in use. */
    public long clean() {
        long bytes = size(root.toFile()) + size(corpus.toFile());
        try {
            Directories.delete(root.resolve("trash"));
            for (Path workspace : Directories.directories(workspaces())) {
                if (!tryLocked(workspace, this::discard)) {
                    throw new BadInput(workspace + ": in use by a running build; try again when it has ended");
                }
            }
            discard(kernels());
            discard(indexes());
            Directories.delete(corpus);
        } catch (IOException e) {
            throw new BadInput(root + ": cannot be cleaned, " + Output.reason(e));
        }
        return bytes;
    }

    /** Renames first, so that an interruption leaves nothing half deleted in use. */
    private void discard(Path directory) throws IOException {
        if (Files.exists(directory)) {
            Directories.delete(Files.move(directory, root.resolve("trash")));
        }
    }

    /** Does the work under the workspace's lock, or returns false if someone else holds it. */
    boolean tryLocked(Path workspace, Directories.Work work) throws IOException {
        Path file = Files.createDirectories(root.resolve("locks")).resolve(Directories.name(workspace));
        if (!LOCKED.add(file)) {
            return false;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (channel.tryLock() == null) {
                return false;
            }
            work.fill(workspace);
            return true;
        } finally {
            LOCKED.remove(file);
        }
    }
}
