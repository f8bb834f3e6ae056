package dev.pagetwin.checker.engine;

import java.io.IOException;
import java.util.List;

/**
 * A checkpoint's frontier file: for each partition, a state count followed by the states.
 *
 * @param name the file name; empty if there is no file
 * @param length the size in bytes
 * @param checksum the CRC32C of the contents
 */
record FrontierFile(String name, long length, long checksum) {
    static final FrontierFile NONE = new FrontierFile("", 0, 0);

    static FrontierFile write(SearchDirectory directory, String name, List<Partition> all) throws IOException {
        String temporary = directory.newTemporary();
        try (WordWriter out = new WordWriter(directory, temporary)) {
            Spool.Window window = new Spool.Window();
            for (Partition p : all) {
                out.put(p.frontier().records());
                for (Spool.Segment s : p.frontier().segments()) {
                    out.put(p.words(s, window), 0, s.used());
                }
            }
            out.finish();
            directory.publish(temporary, name);
            return new FrontierFile(name, out.length(), out.checksum());
        }
    }

    /** Restores each partition's frontier; returns the total number of states. */
    long restore(SearchDirectory directory, List<Partition> all, FrontierReader restored) throws IOException {
        long states = 0;
        try (WordReader in = new WordReader(directory.file(name))) {
            for (Partition p : all) {
                long left = in.get();
                if (left < 0 || left > length / Long.BYTES) {
                    throw new CheckpointException(name + " has " + left + " states in " + length + " bytes");
                }
                states += left;
                for (; left > 0; left--) {
                    p.restoreFrontier(restored.next(in));
                }
            }
            if (in.position() != length) {
                throw new CheckpointException(name + " has " + length + " bytes instead of " + in.position());
            }
        }
        return states;
    }
}
