package dev.pagetwin.checker.common.host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

public final class Directories {
    /** The prefix of a directory that is being filled or deleted. */
    private static final String UNFINISHED_PREFIX = ".new-";

    private Directories() {}

    @FunctionalInterface
    public interface Work {
        /** @throws IOException if the content cannot be read or written */
        void fill(Path directory) throws IOException;
    }

    /**
     * Fills a temporary directory and renames it, so a reader never sees a half-filled one. The directory is missing
     * for a moment.
     *
     * @throws SetupException if the work or the move fails with an I/O error
     */
    public static void replaceAtomically(Path directory, Work work) {
        Path parent = parent(directory);
        try {
            Files.createDirectories(parent);
            Path temporary = Files.createTempDirectory(parent, UNFINISHED_PREFIX);
            try {
                work.fill(temporary);
                // A temporary directory is owner-only, so give it the permissions of its parent.
                Files.setPosixFilePermissions(temporary, Files.getPosixFilePermissions(parent));
                moveAwayAndDelete(directory);
                Files.move(temporary, directory, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                // After a successful move there is nothing left to delete.
                delete(temporary);
            }
        } catch (IOException e) {
            throw cannotWrite(directory, e);
        } catch (UncheckedIOException e) {
            throw cannotWrite(directory, new IOException(e.getCause()));
        }
    }

    /** Moves it first, so that an interruption cannot leave a half-deleted directory under the original name. */
    private static void moveAwayAndDelete(Path directory) throws IOException {
        if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            Path trash = Files.createTempDirectory(parent(directory), UNFINISHED_PREFIX);
            Files.move(directory, trash.resolve("old"));
            delete(trash);
        }
    }

    /** The temporary directories of {@link #replaceAtomically}, which stay if the process is killed. */
    public static List<Path> unfinishedDirectories(Path parent) {
        String[] names = parent.toFile().list();
        if (names == null) {
            return List.of();
        }
        // createTempDirectory appends a random number to the prefix.
        return Stream.of(names)
                .filter(name -> name.matches(Pattern.quote(UNFINISHED_PREFIX) + "\\d+"))
                .map(parent::resolve)
                .toList();
    }

    /** @throws SetupException if the directory cannot be created or deleted, or the work fails with an I/O error */
    public static void withTemporary(Path scratch, Work work) {
        try {
            Files.createDirectories(scratch);
            Path temporary = Files.createTempDirectory(scratch, "work-");
            try {
                work.fill(temporary);
            } finally {
                delete(temporary);
            }
        } catch (IOException e) {
            throw cannotWrite(scratch, e);
        }
    }

    public static SetupException cannotWrite(Path path, IOException e) {
        String reason = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return new SetupException(path + ": cannot be written, " + reason, e);
    }

    /** @throws SetupException if the file cannot be read */
    public static byte[] readBytes(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new SetupException(file + ": cannot be read, " + e.getMessage(), e);
        }
    }

    /** @throws SetupException if the file cannot be read */
    public static String readLatin1(Path file) {
        return new String(readBytes(file), StandardCharsets.ISO_8859_1);
    }

    /** @throws SetupException if the path is the root directory */
    public static Path parent(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        if (parent == null) {
            throw new SetupException(path + ": is the root directory; name a subdirectory");
        }
        return parent;
    }

    /** The last element of a path; empty for the root directory. */
    public static String name(Path path) {
        Path name = path.getFileName();
        return name == null ? "" : name.toString();
    }

    /**
     * Deletes recursively, if the directory exists. Does not follow symbolic links.
     *
     * @throws IOException if an entry cannot be listed or deleted
     */
    public static void delete(Path directory) throws IOException {
        if (!Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.delete(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path done, @Nullable IOException e) throws IOException {
                if (e != null) {
                    throw e;
                }
                Files.delete(done);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /**
     * Every file below a directory, in the order of their names; nothing if there is no such directory.
     *
     * @throws UncheckedIOException if a directory cannot be listed
     */
    public static List<Path> filesBelow(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Sorted by name, without those that begin with a dot.
     *
     * @throws UncheckedIOException if a directory cannot be listed
     */
    public static List<Path> subdirectories(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.filter(Files::isDirectory)
                    .filter(child -> !name(child).startsWith("."))
                    .sorted(Comparator.comparing(Directories::name))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Skips files that vanish, since another process may be changing the directory. Each hard link counts.
     *
     * @throws UncheckedIOException if listing a directory fails partway
     */
    public static long totalBytes(Path directory) {
        AtomicLong totalBytes = new AtomicLong();
        try {
            Files.walkFileTree(directory, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    if (attributes.isRegularFile()) {
                        totalBytes.addAndGet(attributes.size());
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException vanished) {
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return totalBytes.get();
    }

    public static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }

    /** @throws IOException if the directory cannot be created, or belongs to another user */
    public static void createPrivate(Path directory) throws IOException {
        Files.setPosixFilePermissions(Files.createDirectories(directory), PosixFilePermissions.fromString("rwx------"));
    }
}
