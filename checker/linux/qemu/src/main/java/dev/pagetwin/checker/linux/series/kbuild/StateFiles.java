package dev.pagetwin.checker.linux.series.kbuild;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;

/** Reads and writes the build cache's small bookkeeping files. Writes are atomic, and a missing file reads as empty. */
final class StateFiles {
    private StateFiles() {}

    /** @throws IOException if a file cannot be accessed */
    static String read(Path file) throws IOException {
        return Files.isRegularFile(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
    }

    /** @throws IOException if a file cannot be accessed */
    static void write(Path file, String text) throws IOException {
        Path temporary =
                Files.createTempFile(Files.createDirectories(Directories.parent(file)), ".new-", /* suffix= */ null);
        Files.writeString(temporary, text);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Reads a map from a file of the form {@code KEY\0VALUE\0KEY\0VALUE\0}. If a key repeats, its last value counts.
     *
     * @throws IOException if a file cannot be accessed
     */
    static Map<String, String> readMap(Path file) throws IOException {
        String[] fields = read(file).split("\0");
        Map<String, String> map = new HashMap<>(fields.length);
        for (int i = 0; i + 1 < fields.length; i += 2) {
            map.put(fields[i], fields[i + 1]);
        }
        return map;
    }

    /** @throws IOException if a file cannot be accessed */
    static void writeMap(Path file, Map<String, String> map) throws IOException {
        StringBuilder text = new StringBuilder();
        map.forEach((key, value) -> text.append(key).append('\0').append(value).append('\0'));
        write(file, text.toString());
    }
}
