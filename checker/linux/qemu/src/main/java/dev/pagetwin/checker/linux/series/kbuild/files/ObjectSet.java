package dev.pagetwin.checker.linux.series.kbuild.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * One of a workspace's sets of object files, with a record of what it was built from. Each {@link State} is a
 * small file beside the objects, which no build can see or write.
 *
 * @param directory holds the state, and the objects too while another set is in use
 */
public record ObjectSet(Path directory) {
    /** What is recorded of a set. */
    public enum State {
        /** The digest and time of each source file, as make last saw it; see {@code SourceCopy}. */
        MANIFEST,
        /** The key of the kernel, if the last make completed it and nothing has changed since. */
        BUILT,
        /** The marker of {@code BuildRecovery}. Only its existence and its time count. */
        WRITING,
        /** What {@code BuildRecords.inputs} has read before. */
        INPUTS,
        /** For a base: the input of Kconfig. */
        REQUEST,
        /** For a series: the digest of the code that its build may run on the host. */
        LINEAGE,
        /** For a series: the files in which it differs from the base, one on each line. */
        CHANGED,
        /** From {@code HeaderObjects}: a digest of the base and the changed headers. */
        HEADERS,
        /**
         * From {@code HeaderObjects}: the objects that read a changed header and need no compiling, one on each line.
         */
        REUSED,
        /** From {@code HeaderObjects}: a line {@code OBJECT: REASON} for each object that must be compiled. */
        REASONS
    }

    /** The directory of the objects while the set is not active. */
    public Path objects() {
        return directory.resolve("objects");
    }

    /** The file in which a state is recorded. */
    public Path file(State state) {
        return directory.resolve(state.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Returns a recorded state, or the empty string if it was never recorded.
     *
     * @throws IOException if a file cannot be accessed
     */
    public String get(State state) throws IOException {
        return StateFiles.read(file(state));
    }

    /**
     * Records a state.
     *
     * @throws IOException if a file cannot be accessed
     */
    public void set(State state, String value) throws IOException {
        StateFiles.write(file(state), value);
    }

    /**
     * Returns the cache key of the kernel that these objects have last built; empty if that build did not finish.
     *
     * @throws IOException if a file cannot be accessed
     */
    public String lastBuiltKey() throws IOException {
        return get(State.BUILT);
    }

    /**
     * Whether the last make has completed a kernel, and no source has changed since.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean hasCompleteBuild() throws IOException {
        return !lastBuiltKey().isEmpty();
    }

    /**
     * Forgets the last build, because the objects no longer match its kernel.
     *
     * @throws IOException if a file cannot be accessed
     */
    public void markBuildIncomplete() throws IOException {
        set(State.BUILT, "");
    }
}
