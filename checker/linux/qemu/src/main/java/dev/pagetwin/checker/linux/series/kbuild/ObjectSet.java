package dev.pagetwin.checker.linux.series.kbuild;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * One of a {@link Workspace}'s sets of object files, with a record of what it was built from. Each {@link State} is a
 * small file beside the objects, which no build can see or write.
 *
 * @param directory holds the state, and the objects too while another set is in use
 */
record ObjectSet(Path directory) {
    /** What is recorded of a set. */
    enum State {
        /** The digest and time of each source file, as make last saw it; see {@link SourceCopy}. */
        MANIFEST,
        /** The key of the kernel, if the last make completed it and nothing has changed since. */
        BUILT,
        /** The marker of {@link BuildRecovery}. Only its existence and its time count. */
        WRITING,
        /** What {@link BuildRecords#inputs} has read before. */
        INPUTS,
        /** For a base: the input of Kconfig. */
        REQUEST,
        /** For a series: its {@link Jobs#lineage}. */
        LINEAGE,
        /** For a series: the files in which it differs from the base, one on each line. */
        CHANGED,
        /** From {@link HeaderObjects}: a digest of the base and the changed headers. */
        HEADERS,
        /**
         * From {@link HeaderObjects}: the objects that read a changed header and need no compiling, one on each line.
         */
        REUSED,
        /** From {@link HeaderObjects}: a line {@code OBJECT: REASON} for each object that must be compiled. */
        REASONS
    }

    Path objects() {
        return directory.resolve("objects");
    }

    Path file(State state) {
        return directory.resolve(state.name().toLowerCase(Locale.ROOT));
    }

    String get(State state) throws IOException {
        return StateFiles.read(file(state));
    }

    void set(State state, String value) throws IOException {
        StateFiles.write(file(state), value);
    }
}
