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

/** Names the {@link ObjectSet}s of a workspace, and tells which of them a new build can start from. */
public record ObjectSets(Path directory) {
    public ObjectSet named(String name) {
        return new ObjectSet(directory.resolve(name));
    }

    /**
     * The base is trusted, so its sets are kept even when its sources change. kbuild recompiles what is out of date.
     */
    public ObjectSet base(String toolsDigest, String requestedConfig) {
        return named("base-" + toolsDigest + "-" + Digest.of(requestedConfig));
    }

    /** A copy of another set: a series can run any command during its build, so it must not see the others. */
    public ObjectSet series() {
        return named("series");
    }

    /** A copy of a base set, in which the objects that changed headers cannot affect are marked as up to date. */
    public ObjectSet headerSet() {
        return named("headers");
    }

    public ObjectSet scratch() {
        return named("scratch");
    }

    public List<ObjectSet> baseSetsNewestFirst() {
        return Directories.subdirectories(directory).stream()
                .filter(set -> Directories.name(set).startsWith("base-"))
                .sorted(Comparator.comparingLong((Path set) -> -set.toFile().lastModified()))
                .map(ObjectSet::new)
                .toList();
    }

    /** @throws IOException if a file cannot be accessed */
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

    /** Neither text may repeat a line. */
    private static long countUnsharedLines(String first, String second) {
        long total = (first + second).lines().count();
        long distinct = (first + second).lines().distinct().count();
        // A line that both texts have counts twice in the total, and once among the distinct lines.
        long shared = total - distinct;
        return total - 2 * shared;
    }

    /**
     * A series may keep the previous series' objects if both run the same host code, so that neither can tamper with
     * the other's; if both change some file, so that it saves work; and if the kernel comes out the same as from a new
     * copy of {@code original}.
     *
     * @throws IOException if a file cannot be accessed
     */
    public boolean canKeepSeriesObjects(ObjectSet original, String hostCodeDigest, Set<String> changed)
            throws IOException {
        List<String> changedBefore = series().get(State.CHANGED).lines().toList();
        // If a.o is REUSED and only the previous series changed a.c, a new copy would have the old a.o. Here make would
        // recompile it, and might give a different kernel.
        boolean mayDifferFromNewCopy = !original.get(State.REUSED).isEmpty() && !changed.containsAll(changedBefore);
        boolean runsSameHostCode = series().get(State.LINEAGE).equals(hostCodeDigest);
        boolean sharesFiles = changedBefore.stream().anyMatch(changed::contains);
        return runsSameHostCode && sharesFiles && !mayDifferFromNewCopy;
    }

    /** @throws IOException if a file cannot be accessed */
    public void markSeriesObjectsStale() throws IOException {
        series().set(State.LINEAGE, "");
    }
}
