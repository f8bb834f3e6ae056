package dev.pagetwin.checker.common.host;

import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces a file by renaming {@code .NAME.PID-COUNTER.tmp} from the same directory. The PID lets a later writer remove
 * what a killed process has left behind.
 */
public final class AtomicFile {
    private static final AtomicLong COUNTER = new AtomicLong();
    private static final String EXTENSION = ".tmp";
    private static final Pattern TEMPORARY_SUFFIX = Pattern.compile("([0-9]{1,18})-[0-9]+\\" + EXTENSION);

    /** Temporary files in use, deleted on JVM shutdown. */
    private static final Set<Path> UNFINISHED = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> UNFINISHED.forEach(AtomicFile::deleteQuietly), "files end"));
    }

    private AtomicFile() {}

    /**
     * Creates parent directories as needed.
     *
     * @throws FileSystemException if the path is a device, pipe or socket
     * @throws IOException if the file cannot be written; its old content then stays
     */
    public static void write(Path file, byte[] bytes) throws IOException {
        Path absolute = file.toAbsolutePath();
        Path directory = absolute.getParent();
        if (directory == null) {
            throw new IOException(file + " is not a file's name");
        }
        if (isSpecial(file)) {
            throw new FileSystemException(file.toString(), /* other= */ null, "not a regular file");
        }
        Files.createDirectories(directory);
        String prefix = "." + absolute.getFileName() + ".";
        removeAbandoned(directory, prefix);
        String unique = ProcessHandle.current().pid() + "-" + COUNTER.incrementAndGet();
        Path temporary = directory.resolve(prefix + unique + EXTENSION);
        UNFINISHED.add(temporary);
        try {
            Files.write(temporary, bytes, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
            replace(temporary, absolute);
        } finally {
            deleteQuietly(temporary);
            UNFINISHED.remove(temporary);
        }
    }

    /** Whether this is, or links to, a device, pipe or socket, which a rename would destroy. */
    public static boolean isSpecial(Path file) {
        return Files.exists(file) && !Files.isRegularFile(file) && !Files.isDirectory(file);
    }

    /** {@code prefix} is {@code .NAME.}. */
    private static void removeAbandoned(Path directory, String prefix) {
        try (DirectoryStream<Path> paths = Files.newDirectoryStream(directory, entry -> {
            String name = String.valueOf(entry.getFileName());
            return name.startsWith(prefix) && isAbandoned(name.substring(prefix.length()));
        })) {
            paths.forEach(AtomicFile::deleteQuietly);
        } catch (IOException | DirectoryIteratorException _) {
            // Leftover files are harmless.
        }
    }

    private static boolean isAbandoned(String suffix) {
        Matcher matcher = TEMPORARY_SUFFIX.matcher(suffix);
        return matcher.matches()
                && ProcessHandle.of(Long.parseLong(String.valueOf(matcher.group(1))))
                        .isEmpty();
    }

    private static void deleteQuietly(Path temporary) {
        try {
            Files.deleteIfExists(temporary);
        } catch (IOException _) {
            // A later writer removes it, once the process that created it has ended.
        }
    }

    private static void replace(Path from, Path to) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (AtomicMoveNotSupportedException _) {
            Files.move(from, to, StandardCopyOption.REPLACE_EXISTING);
        }
    }
}
