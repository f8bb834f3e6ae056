package dev.pagetwin.checker.design.lines;

import dev.pagetwin.checker.common.result.BadInput;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;

/** Reads a user's class file up to a limit, since a small jar can unpack to more than the heap holds. */
public final class ClassBytes {
    private static final int MAX_BYTES = 16 << 20;

    private ClassBytes() {}

    /**
     * @throws BadInput if it is over the limit
     * @throws UncheckedIOException if it cannot be read
     */
    public static byte[] read(URL file) {
        try (InputStream in = file.openStream()) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new BadInput(file + ": found more than " + MAX_BYTES + " bytes, expected a class file");
            }
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
