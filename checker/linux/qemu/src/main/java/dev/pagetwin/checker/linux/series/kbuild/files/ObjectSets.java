package dev.pagetwin.checker.linux.series.kbuild.files;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.series.kbuild.files.ObjectSet.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The {@link ObjectSet}s of one build directory. Each set holds the object files of one kernel build. This class names
 * the sets, and tells which of them a new build can start from. {@code Workspace} does the copying and moving. The
 * <em>base</em> is the tree without the patch series.
 *
 * @param directory has a subdirectory for each set
 */
public record ObjectSets(Path directory) {
    /** Returns the set in a subdirectory, which need not exist. */
    public ObjectSet named(String name) {
        return new ObjectSet(directory.resolve(name));
    }

    /**
     * Returns the base's set for one toolchain and config. The base is trusted, so these sets are kept even when its
     * sources change. kbuild then recompiles what is out of date.
     *
     * @param toolsDigest a digest of the tools that build it
     * @param requestedConfig the options that are requested from Kconfig, one on each line
     */
    public ObjectSet base(String toolsDigest, String requestedConfig) {
        return named("base-" + toolsDigest + "-" + Digest.of(requestedConfig));
    }

    /**
     * Returns the set in which the patched kernels are built, a copy of another set. A series can run any command
     * during its build, so it must not see the other sets.
     */
    public ObjectSet series() {
        return named("series");
    }

    /**
     * Returns the set from which a series starts if it changes headers. It is a copy of a base set, in which the
     * objects that the change cannot affect are marked as up to date.
     */
    public ObjectSet headerSet() {
        return named("headers");
    }

    /** Returns the set for work whose objects are thrown away. */
    public ObjectSet scratch() {
        return named("scratch");
    }

    /** Returns the base's sets that exist. */
    public List<ObjectSet> baseSetsNewestFirst() {
        return Directories.subdirectories(directory).stream()
                .filter(set -> Directories.name(set).startsWith("base-"))
                .sorted(Comparator.comparingLong((Path set) -> -set.toFile().lastModified()))
                .map(ObjectSet::new)
                .toList();
    }

    /**
     * Among the sets that the same tools have built, returns the set whose requested config is closest to {@code
     * requestedConfig}.
     *
     * @throws IOException if a file cannot be accessed
     */
    public static Optional<ObjectSet> mostSimilar(List<ObjectSet> sets, String toolsDigest, String requestedConfig)
            throws IOException {
        Optional<ObjectSet> nearest = Optional.empty();
        long leastDistance = Long.MAX_VALUE;
        for (ObjectSet set : sets) {
            long distance = countUnsharedLines(requestedConfig, set.get(State.REQUEST));
            // A set's name contains the digest of the tools that built it.
            if (Directories.name(set.directory()).contains(toolsDigest) && distance < leastDistance) {
                nearest = Optional.of(set);
                leastDistance = distance;
            }
        }
        return nearest;
    }

    /** Returns the number of lines that only one of two texts has. Neither text may repeat a line. */
    private static long countUnsharedLines(String first, String second) {
        long total = (first + second).lines().count();
        long distinct = (first + second).lines().distinct().count();
        // A line that both texts have counts twice in the total, and once among the distinct lines.
        long shared = total - distinct;
        return total - 2 * shared;
    }

    /**
     * Whether a series can start from the objects that the previous series has left in {@link #series}, instead of from
     * a new copy of {@code original}. All of these conditions must hold:
     *
     * <ul>
     *   <li>Both series run the same code on the host, so neither can tamper with the other's objects.
     *   <li>Some file is changed by both series, so keeping the objects can save work.
     *   <li>The kernel comes out the same as from a new copy.
     * </ul>
     *
     * @param original a base set, or the set {@link #headerSet}
     * @param hostCodeDigest a digest of the Makefiles, scripts and host programs that the series' build may run
     * @param changed the files in which the series differs from the base
     * @throws IOException if a file cannot be accessed
     */
    public boolean canKeepSeriesObjects(ObjectSet original, String hostCodeDigest, Set<String> changed)
            throws IOException {
        List<String> changedBefore = series().get(State.CHANGED).lines().toList();
        // In the set "headers", REUSED lists the objects that were not recompiled after the change to headers.
        // Suppose that a.o is one of them, and that only the previous series changed a.c. A new copy would have the old
        // a.o. But among the previous series' objects, make would recompile a.o, and so might give a different kernel.
        boolean mayDifferFromNewCopy = !original.get(State.REUSED).isEmpty() && !changed.containsAll(changedBefore);
        boolean runsSameHostCode = series().get(State.LINEAGE).equals(hostCodeDigest);
        boolean sharesFiles = changedBefore.stream().anyMatch(changed::contains);
        return runsSameHostCode && sharesFiles && !mayDifferFromNewCopy;
    }

    /**
     * Makes {@link #canKeepSeriesObjects} return false until the set {@link #series} has been copied anew.
     *
     * @throws IOException if a file cannot be accessed
     */
    public void markSeriesObjectsStale() throws IOException {
        series().set(State.LINEAGE, "");
    }
}
