package dev.pagetwin.checker.engine;

import dev.pagetwin.checker.checkpoint.RecordFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A checkpoint's statistics, and the sizes and checksums of its other files.
 *
 * @param identity what must be equal for a search to resume from it
 */
record Manifest(
        Map<String, String> identity,
        int number,
        long[] levels,
        long transitions,
        long[] enabled,
        long[] taken,
        long[] fresh,
        long[] counters,
        List<Keys> keys,
        Links links,
        FrontierFile frontier) {
    /** A level takes about ten bytes; a key file about ten per partition. */
    static final int MAX_BYTES = 16 << 20;

    /** A key file, with the number of its keys in each partition. */
    record Keys(String name, long checksum, int[] counts) {}

    record Links(int levels, long length, long checksum) {}

    static Manifest read(Path file) throws IOException {
        return RecordFormat.PLAIN.decode(RecordFormat.read(file, MAX_BYTES), Manifest.class);
    }

    byte[] bytes() {
        return RecordFormat.withChecksum(RecordFormat.PLAIN.encode(this));
    }
}
