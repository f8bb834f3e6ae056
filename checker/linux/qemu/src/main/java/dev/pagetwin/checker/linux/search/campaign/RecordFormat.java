package dev.pagetwin.checker.linux.search.campaign;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonParseException;
import dev.pagetwin.checker.common.host.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Converts a record to one line of JSON and back. In a file, the line is wrapped with a checksum, as
 * {@code {"checksum":"...","content":RECORD}}.
 *
 * <p>The input is not trusted: it throws {@link FormatException} unless this version could have written exactly that
 * text. The caller must still check that the values of the fields make sense.
 */
final class RecordFormat {

    private static final String BEFORE_CONTENT = "\",\"content\":";
    private static final String AFTER_CONTENT = "}\n";

    private final Gson gson;

    public RecordFormat(GsonBuilder adapters) {
        this.gson = adapters.serializeNulls().disableHtmlEscaping().create();
    }

    public String encode(Record value) {
        return gson.toJson(value);
    }

    /** @throws FormatException unless this version could have written the text */
    public <T extends Record> T decode(String json, Class<T> type) {
        T value;
        try {
            value = gson.fromJson(json, type);
        } catch (JsonParseException | NumberFormatException _) {
            throw otherFormat();
        }
        // Gson ignores unknown and missing fields. Encoding the value again shows whether there were any.
        if (value == null || !encode(value).equals(json)) {
            throw otherFormat();
        }
        return value;
    }

    private static FormatException otherFormat() {
        return new FormatException("it was not written by this version of pagetwin");
    }

    public static byte[] withChecksum(String json) {
        return wrap(json).getBytes(StandardCharsets.UTF_8);
    }

    private static String wrap(String json) {
        return "{\"checksum\":\"" + Digest.of(json) + BEFORE_CONTENT + json + AFTER_CONTENT;
    }

    /**
     * @throws IOException if the file cannot be read
     * @throws FormatException if it has more than {@code limit} bytes, another format or a wrong checksum
     */
    public static String read(Path file, int limit) throws IOException {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(limit + 1);
        }
        if (bytes.length > limit) {
            throw new FormatException("it has more than " + limit + " bytes, so it is no checkpoint");
        }
        String text = new String(bytes, StandardCharsets.UTF_8);
        int start = text.indexOf(BEFORE_CONTENT);
        if (start < 0) {
            throw otherFormat();
        }
        // A truncated file gives empty JSON here, and then fails the comparison below.
        String json = text.endsWith(AFTER_CONTENT)
                ? text.substring(start + BEFORE_CONTENT.length(), text.length() - AFTER_CONTENT.length())
                : "";
        if (!text.equals(wrap(json))) {
            throw new FormatException("the checkpoint is damaged: its checksum is wrong");
        }
        return json;
    }
}
