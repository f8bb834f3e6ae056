package dev.pagetwin.checker.common.host;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

public final class Resource {
    private Resource() {}

    /**
     * Reads UTF-8. The name is relative to the class's package, unless it begins with a slash.
     *
     * @throws IllegalStateException if the resource is not packaged
     * @throws UncheckedIOException if the resource cannot be read
     */
    public static String text(Class<?> beside, String name) {
        try (InputStream in = beside.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException("not packaged: " + name);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
