package dev.pagetwin.checker.linux.series.kbuild;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * The object files of one kernel build, with a record of what they were built from. {@code directory}, which make's
 * sandbox cannot see, has a file for each {@link State}, and the objects while the set is not active.
 */
public record ObjectSet(Path directory) {
    public enum State {
        /** The digest and modification time that each source file had when make last ran on this set. */
        MANIFEST,
        /** The cache key of the kernel that make last built. Emptied when new work on the set begins. */
        BUILT,
        /** An empty file that exists while make runs. If a later run finds it, make was interrupted. */
        WRITING,
        /** A cache of the sources and headers that kbuild's .cmd files list as dependencies of the objects. */
        INPUTS,
        /** In a base set: the config options that were requested from Kconfig. */
        REQUEST,
        /** In the series set: a digest of the Makefiles, scripts and host programs that the series' build may run. */
        LINEAGE,
        /** In the series set: the files that the series changes, one on each line. */
        CHANGED,
        /** In the header set: a digest of the unpatched kernel and the changed headers for which the set was made. */
        HEADERS,
        /** In the header set and its copies: the objects that were reused despite a changed header, one per line. */
        REUSED,
        /** In the header set and its copies: {@code OBJECT: REASON} for each compared object that was not reused. */
        REASONS
    }

    public Path objects() {
        return directory.resolve("objects");
    }

    public Path file(State state) {
        return directory.resolve(state.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Empty if it was never recorded.
     *
     * @throws IOException if a file cannot be accessed
     */
    public String get(State state) throws IOException {
        return StateFiles.read(file(state));
    }

    /** @throws IOException if a file cannot be accessed */
    public void set(State state, String value) throws IOException {
        StateFiles.write(file(state), value);
    }

    /**
     * Empty if the last build did not finish.
     *
     * @throws IOException if a file cannot be accessed
     */
    public String lastBuiltKey() throws IOException {
        return get(State.BUILT);
    }

    /**
     * The user's tree may have changed since.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean hasCompleteBuild() throws IOException {
        return !lastBuiltKey().isEmpty();
    }

    /** @throws IOException if a file cannot be accessed */
    public void markBuildIncomplete() throws IOException {
        set(State.BUILT, "");
    }
}
