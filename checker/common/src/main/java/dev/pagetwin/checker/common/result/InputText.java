package dev.pagetwin.checker.common.result;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import org.apache.commons.io.input.BOMInputStream;

public final class InputText {
    private InputText() {}

    /**
     * Decodes UTF-8, with or without a BOM. Other bytes become U+FFFD, which a parser then names.
     *
     * @throws UncheckedIOException never, since the bytes are in memory
     */
    public static String decode(byte[] bytes) {
        try (InputStream text = BOMInputStream.builder().setByteArray(bytes).get()) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
