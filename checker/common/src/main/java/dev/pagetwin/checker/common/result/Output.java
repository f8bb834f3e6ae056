package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.host.AtomicFile;
import dev.pagetwin.checker.common.host.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Writes files, and turns an I/O error into {@link BadInput}. No method changes one of the {@link Inputs}, and only
 * {@link #write} replaces a file that is not pagetwin's own unchanged output.
 */
public final class Output {
    private Output() {}

    /**
     * The directory need not exist yet.
     *
     * @throws BadInput if the path, or its nearest existing parent, is not a writable directory
     */
    public static void checkWritable(Path directory) {
        if (directory.getFileSystem() != FileSystems.getDefault()) {
            throw new BadInput(directory + ": cannot be written to, it is in the jar of pagetwin");
        }
        Path existing = directory.toAbsolutePath();
        while (!Files.exists(existing)) {
            Path parent = existing.getParent();
            if (parent == null) {
                break;
            }
            existing = parent;
        }
        if (!Files.isDirectory(existing)) {
            throw new BadInput(directory + ": cannot be written to, " + existing + " is not a directory");
        }
        if (!Files.isWritable(existing)) {
            throw new BadInput(directory.toAbsolutePath() + ": cannot be written to, permission denied");
        }
    }

    /**
     * {@code file} is null if the option was not given.
     *
     * @throws BadInput if the path is a directory, device, pipe or socket, or its directory is not writable
     */
    public static void checkWritableFile(String option, @Nullable Path file) {
        if (file != null && Files.isDirectory(file)) {
            throw new BadInput(option + " " + file + ": found a directory, expected the name of a file");
        }
        if (file != null && AtomicFile.isSpecial(file)) {
            throw new BadInput(option + " " + file + ": found a device, pipe or socket, expected a regular file");
        }
        Path directory = file == null ? null : file.toAbsolutePath().getParent();
        if (directory != null) {
            checkWritable(directory);
        }
    }

    /**
     * Atomically replaces a file that the user has named as the output, or the target of such a link.
     *
     * @throws BadInput if the file is an input, or cannot be written
     */
    public static void write(Path file, String text) {
        if (Inputs.contain(file)) {
            throw new BadInput(file + ": cannot be written, it is an input of this command");
        }
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        OwnFiles.mark(store(file, content), content);
    }

    /**
     * Writes a file whose name pagetwin has chosen.
     *
     * @throws BadInput if the name is taken by an input or a file of the user's, or the file cannot be written
     */
    public static void writeOwn(Path file, String text) {
        writeOwn(Map.of(file, text));
    }

    /**
     * Writes several files whose names pagetwin has chosen.
     *
     * @throws BadInput if a name is taken, in which case no file is written, or if a file cannot be written
     */
    public static void writeOwn(Map<Path, String> texts) {
        Map<Path, byte[]> changed = new LinkedHashMap<>();
        texts.forEach((file, text) -> {
            byte[] content = OwnFiles.content(file, text);
            if (!OwnFiles.holds(file, content)) {
                checkFree(file);
                changed.put(file, content);
            }
        });
        changed.forEach((file, content) -> {
            // The user may have saved the file meanwhile.
            checkFree(file);
            store(file, content);
            if (!OwnFiles.isPage(file)) {
                OwnFiles.mark(file, content);
            }
        });
    }

    /** Returns the file that was written, which for a link is its target. */
    private static Path store(Path file, byte[] content) {
        try {
            Path target = Files.isRegularFile(file) ? file.toRealPath() : file;
            AtomicFile.write(target, content);
            return target;
        } catch (IOException e) {
            throw new BadInput(file + ": cannot be written, " + reason(e));
        }
    }

    /** Whether the name is unused, or has pagetwin's unchanged output that this command does not read. */
    public static boolean isFree(Path file) {
        return !Files.exists(file, LinkOption.NOFOLLOW_LINKS) || (OwnFiles.isUnchanged(file) && !Inputs.contain(file));
    }

    /**
     * Checks a name that pagetwin has chosen, and cannot change.
     *
     * @throws BadInput unless the name {@link #isFree}
     */
    public static void checkFree(Path file) {
        if (!isFree(file)) {
            String reason = Inputs.contain(file) ? "is an input of this command" : "is not pagetwin's unchanged output";
            throw new BadInput(file + ": exists, and " + reason + "; move it, or choose another directory");
        }
    }

    /** The first of {@code a.cex}, {@code a-2.cex}, {@code a-3.cex} and so on that {@link #isFree}. */
    public static Path freeName(Path usual) {
        return firstName(usual, Output::isFree);
    }

    /** Like {@link #freeName(Path)}, but also accepts a file that has this text already. */
    public static Path freeName(Path usual, String text) {
        return freeName(usual, text, _ -> false);
    }

    public static Path freeName(Path usual, String text, Predicate<Path> isReserved) {
        byte[] content = OwnFiles.content(usual, text);
        return firstName(usual, file -> !isReserved.test(file) && (OwnFiles.holds(file, content) || isFree(file)));
    }

    private static Path firstName(Path usual, Predicate<Path> isUsable) {
        String name = String.valueOf(usual.getFileName());
        int dot = name.contains(".") ? name.lastIndexOf('.') : name.length();
        Path file = usual;
        for (int number = 2; !isUsable.test(file); number++) {
            file = usual.resolveSibling(name.substring(0, dot) + "-" + number + name.substring(dot));
        }
        return file;
    }

    /** The cause of an I/O error, without the file name. */
    public static String reason(IOException e) {
        String reason = switch (e) {
            case NoSuchFileException _ -> "no such file";
            case AccessDeniedException _ -> "permission denied";
            case NotDirectoryException _, FileAlreadyExistsException _ -> "a file is in the way";
            case FileSystemException other -> other.getReason();
            default -> e.getMessage();
        };
        return reason == null ? e.getClass().getSimpleName() : reason.toLowerCase(Locale.ROOT);
    }

    /** Joins the lines of a text with spaces, and replaces each unprintable character with a question mark. */
    public static String oneLine(String text) {
        StringBuilder line = new StringBuilder();
        text.strip().replaceAll("\\R\\s*", " ").codePoints().forEach(c -> {
            int type = Character.getType(c);
            boolean unprintable = Character.isISOControl(c) || type == Character.FORMAT || type == Character.SURROGATE;
            line.appendCodePoint(unprintable ? '?' : c);
        });
        return line.toString();
    }

    public static String lowerCaseName(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Recognises pagetwin's unchanged output by a digest of its content. A page has the digest in a last comment, which
     * survives a copy. The other formats have no room for it, so it is an extended attribute. A file that has lost its
     * attribute counts as the user's.
     */
    private static final class OwnFiles {
        private static final String ATTRIBUTE = "pagetwin.digest";
        private static final int SEAL_BYTES = seal(new byte[0]).length();

        /** A larger file is not read, and counts as the user's. */
        private static final long MAX_BYTES = 64 << 20;

        private OwnFiles() {}

        /** Whether the file's {@link #content} carries its digest, so that it needs no {@link #mark}. */
        static boolean isPage(Path file) {
            return file.toString().endsWith(".html");
        }

        static byte[] content(Path file, String text) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            if (!isPage(file)) {
                return bytes;
            }
            return ByteBuffer.allocate(bytes.length + SEAL_BYTES)
                    .put(bytes)
                    .put(seal(bytes).getBytes(StandardCharsets.UTF_8))
                    .array();
        }

        private static String seal(byte[] page) {
            return "<!-- pagetwin " + Digest.of(page) + " -->\n";
        }

        static void mark(Path file, byte[] content) {
            try {
                Files.setAttribute(file, "user:" + ATTRIBUTE, Digest.of(content).getBytes(StandardCharsets.UTF_8));
            } catch (IOException | UnsupportedOperationException _) {
                // The file system has no extended attributes. A later run then chooses another name.
            }
        }

        static boolean isUnchanged(Path file) {
            try {
                if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) || Files.size(file) > MAX_BYTES) {
                    return false;
                }
                byte[] content = Files.readAllBytes(file);
                int end = Math.max(0, content.length - SEAL_BYTES);
                String tail = new String(content, end, content.length - end, StandardCharsets.UTF_8);
                return tail.equals(seal(Arrays.copyOf(content, end)))
                        || (Files.getAttribute(file, "user:" + ATTRIBUTE) instanceof byte[] digest
                                && new String(digest, StandardCharsets.UTF_8).equals(Digest.of(content)));
            } catch (IOException | UnsupportedOperationException | IllegalArgumentException _) {
                return false;
            }
        }

        static boolean holds(Path file, byte[] content) {
            try {
                return Files.isRegularFile(file)
                        && Files.size(file) == content.length
                        && Arrays.equals(Files.readAllBytes(file), content);
            } catch (IOException _) {
                return false;
            }
        }
    }
}
