package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.host.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Recognises pagetwin's unchanged output by a digest of its content. A page has the digest in a last comment, which
 * survives a copy. The other formats have no room for it, so it is an extended attribute. A file that has lost its
 * attribute counts as the user's.
 */
final class OwnFiles {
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
