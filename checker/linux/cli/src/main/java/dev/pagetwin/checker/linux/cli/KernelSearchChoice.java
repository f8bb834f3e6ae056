package dev.pagetwin.checker.linux.cli;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.linux.search.Strategy;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What a command asks of a kernel's search. It replays {@code regressions} first, and saves each result in
 * {@code journal}. {@code cluster} is null for a search on this machine.
 */
record KernelSearchChoice(
        List<Path> regressions,
        Set<Strategy> strategies,
        boolean failFast,
        boolean verbose,
        @Nullable Path journal,
        @Nullable Cluster cluster) {
    /** For a command that runs given files, and has no options for a search. */
    static final KernelSearchChoice NONE = ofExploration(/* verbose= */ false, null, null);

    /** An exploration replays nothing, and has no option --fail-fast. */
    static KernelSearchChoice ofExploration(boolean verbose, @Nullable Path journal, @Nullable Cluster cluster) {
        return new KernelSearchChoice(
                List.of(), EnumSet.allOf(Strategy.class), /* failFast= */ false, verbose, journal, cluster);
    }
}
