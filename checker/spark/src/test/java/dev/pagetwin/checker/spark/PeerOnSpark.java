package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.ClusterOptions;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.peers.MteSwap;
import dev.pagetwin.checker.model.random.cluster.SearchCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** Benchmark entry point: explores the model shared with TLC and SPIN on Spark. See checker/bench/spark.sh. */
final class PeerOnSpark {
    private PeerOnSpark() {}

    /** Arguments: bounds M,V,F,S,T; bug 0 to 4; symmetry none, fs or all; master; shards. */
    public static void main(String[] args) throws IOException {
        MteSwap.Symmetry symmetry = switch (args[2]) {
            case "none" -> MteSwap.Symmetry.NONE;
            case "fs" -> MteSwap.Symmetry.FOLIOS_AND_SLOTS;
            case "all" -> MteSwap.Symmetry.ALL;
            default -> throw new IllegalArgumentException("no symmetry " + args[2]);
        };
        PeerSource source = new PeerSource(args[0], Integer.parseInt(args[1]), symmetry);
        ClusterOptions terms =
                new ClusterOptions(args[3], Integer.parseInt(args[4]), null, Duration.ofSeconds(10), Map.of());
        long[] max = {0};
        ProgressListener observer = progress -> max[0] = Math.max(max[0], progress.memory());
        try (SearchCluster cluster = new SparkEngine().connect(terms)) {
            SearchResult found = cluster.explore(source, observer);
            System.out.println(source.model().name() + ": " + found.status() + " states=" + found.distinctStates()
                    + " transitions=" + found.transitions() + " levels="
                    + found.newStatesByDepth().size() + " bytes=" + max[0]);
        }
    }
}
