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

/** Helpers for files and directories: atomic replacement of a directory, temporary directories, reading and listing. */
public final class Directories {
    /** The prefix of a directory that is being filled or deleted. */
    private static final String UNFINISHED_PREFIX = ".new-";

    private Directories() {}

    /** Work that writes into a directory that it is given, and may throw {@link IOException}. */
    @FunctionalInterface
    public interface Work {
        /**
         * Fills the directory.
         *
         * @throws IOException if the content cannot be read or written
         */
        void fill(Path directory) throws IOException;
    }

    /**
     * Fills a temporary directory beside {@code directory} and then renames it to {@code directory}. Any old content is
     * replaced. A reader thus never sees a half-filled directory, though the directory is missing for a moment.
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

    /**
     * Deletes a directory. It is first moved away, so that an interruption cannot leave a half-deleted directory under
     * the original name.
     */
    private static void moveAwayAndDelete(Path directory) throws IOException {
        if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            Path trash = Files.createTempDirectory(parent(directory), UNFINISHED_PREFIX);
            Files.move(directory, trash.resolve("old"));
            delete(trash);
        }
    }

    /**
     * Lists the temporary directories that {@link #replaceAtomically} has created in {@code parent} and not removed
     * yet. They stay there if the process is killed.
     */
    public static List<Path> unfinishedDirectories(Path parent) {
        String[] names = parent.toFile().list();
        if (names == null) {
            // The parent does not exist, or cannot be listed.
            return List.of();
        }
        // createTempDirectory appends a random number to the prefix.
        return Stream.of(names)
                .filter(name -> name.matches(Pattern.quote(UNFINISHED_PREFIX) + "\\d+"))
                .map(parent::resolve)
                .toList();
    }

    /**
     * Runs the work in a new temporary directory below {@code scratch}, and then deletes the temporary directory.
     *
     * @throws SetupException if the directory cannot be created or deleted, or the work fails with an I/O error
     */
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

    /** The exception for a path that cannot be written. */
    public static SetupException cannotWrite(Path path, IOException e) {
        String reason = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
        return new SetupException(path + ": cannot be written, " + reason, e);
    }

    /**
     * Reads a whole file.
     *
     * @throws SetupException if the file cannot be read
     */
    public static byte[] readBytes(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new SetupException(file + ": cannot be read, " + e.getMessage(), e);
        }
    }

    /**
     * Reads a whole file, with one character for each byte.
     *
     * @throws SetupException if the file cannot be read
     */
    public static String readLatin1(Path file) {
        return new String(readBytes(file), StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns the absolute path of the directory that contains a path.
     *
     * @throws SetupException if the path is the root directory
     */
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
     * Deletes a directory with all its contents, if it exists. Symbolic links are not followed.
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
     * The subdirectories of a directory, sorted by name. Names that begin with a dot are left out.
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
     * Returns the total size in bytes of the files below a directory. Another process may be changing the directory, so
     * a file that vanishes meanwhile is skipped. Each hard link counts separately.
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

    /** Formats a size in MB. */
    public static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }

    /**
     * Creates a directory if needed, and makes it owner-only.
     *
     * @throws IOException if the directory cannot be created, or belongs to another user
     */
    public static void createPrivate(Path directory) throws IOException {
        Files.setPosixFilePermissions(Files.createDirectories(directory), PosixFilePermissions.fromString("rwx------"));
    }
}
