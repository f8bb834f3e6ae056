package dev.pagetwin.checker.linux.series.kbuild.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * The object files of one kernel build, with a record of what they were built from. A build directory ({@code
 * Workspace}) keeps several such sets, of three main kinds:
 *
 * <ul>
 *   <li>A <em>base set</em> is built from the tree without the patch series.
 *   <li>The <em>series set</em> is built from the patched tree.
 *   <li>The <em>header set</em> is a copy of a base set, for a series that changes headers. The objects that the change
 *       cannot affect are marked as up to date in it.
 * </ul>
 *
 * <p>make works on one set at a time, the <em>active</em> set, whose objects are moved to make's output directory.
 *
 * @param directory holds a small file for each {@link State}, and also the objects while the set is not active. make
 *     runs in a sandbox, and cannot see this directory
 */
public record ObjectSet(Path directory) {
    /** The things that are recorded about a set. */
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
     * Returns the cache key of the kernel that was last built from these objects; empty if that build did not finish.
     *
     * @throws IOException if a file cannot be accessed
     */
    public String lastBuiltKey() throws IOException {
        return get(State.BUILT);
    }

    /**
     * Whether these objects are a complete build of some kernel. The user's tree may have changed since.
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
