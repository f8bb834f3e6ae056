package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchCoordinator;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.Slice;
import dev.pagetwin.checker.model.explore.engine.SliceWorker;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.storage.StorageLevel;

/**
 * Searches all states of a model breadth first, on Spark. The states are divided by their hashes into {@link Slice}s,
 * and each partition of an RDD holds one slice. A <em>level</em> is the set of states at one depth, and the newest
 * level is the <em>frontier</em>. Each level takes one shuffle:
 *
 * <ol>
 *   <li>{@link Tasks.Expand} computes the successors of each slice's frontier states, and puts them into messages.
 *   <li>Spark routes the messages to the slices that own those successors.
 *   <li>{@link Tasks.Accept} builds the next version of each slice from its previous version and its messages.
 * </ol>
 *
 * <p>The states stay on the executors, and the driver receives only totals. Each state has a <em>parent link</em> to
 * the state from which it was reached, so that the steps to a failure can be rebuilt.
 *
 * <p>Starting a task costs as much as expanding hundreds of states. So a search may start with few slices, and split
 * them as its levels grow.
 */
final class SparkSearch {
    /** Slices are split only if each new slice still gets about this many frontier states. */
    private static final int STATES_PER_SLICE = 500;

    private final JavaSparkContext spark;
    private final int maxSlices;
    private final Checkpointer checkpointer;
    private final RemoteParentLinks parentLinks;

    /** Describes this search to the tasks. It includes the number of slices, and so is replaced when they are split. */
    private SearchDescription description;

    /**
     * Prepares a search that starts with {@code description.slices()} slices.
     *
     * @param maxSlices the number up to which slices are split. If it differs from the starting number, both must be
     *     powers of two
     */
    SparkSearch(JavaSparkContext spark, SearchDescription description, int maxSlices, Checkpointer checkpointer) {
        this.spark = spark;
        this.description = description;
        this.checkpointer = checkpointer;
        this.parentLinks = new RemoteParentLinks(description.partitions());
        this.maxSlices = maxSlices;
    }

    SearchResult run(ProgressListener observer) throws IOException {
        // The coordinator adds up the results of the slices, and decides when the search ends.
        SearchCoordinator coordinator =
                new SearchCoordinator(description.source().model(), observer);
        // Begin with empty slices, and with messages that carry the initial states. A message is a pair of an address,
        // which names the receiving slice, and the encoded states.
        SliceWorker worker = TaskCache.borrowWorker(description);
        List<Slice> emptySlices = IntStream.range(0, description.slices())
                .mapToObj(worker::emptySlice)
                .toList();
        JavaRDD<Slice> slices = spark.parallelize(emptySlices, description.slices());
        JavaPairRDD<Long, long[]> messages = spark.parallelizePairs(
                worker.initialMessages().stream().map(Tasks::toPair).toList(), /* numSlices= */ 1);
        TaskCache.releaseWorker(description, worker);
        // The slices of the previous level, before and after splitting. They stay cached until the next level is built.
        List<JavaRDD<Slice>> cached = List.of();
        try {
            do {
                JavaRDD<Slice> unsplit = acceptMessages(slices, messages);
                List<long[]> statistics = computeLevel(unsplit);
                coordinator.addLevel(statistics);
                unpersist(cached);
                slices = splitIfLarge(unsplit, coordinator.frontierSize());
                cached = List.of(unsplit, slices);
                messages = slices.mapPartitionsToPair(new Tasks.Expand(description, coordinator.levelToExpand()));
            } while (coordinator.shouldContinue());
            return coordinator.buildResult(parentLinks::fetch);
        } finally {
            unpersist(cached);
            parentLinks.unpersist();
            TaskCache.forget(description);
        }
    }

    /** Defines the next version of the slices. Spark is lazy, so nothing runs until {@link #computeLevel}. */
    private JavaRDD<Slice> acceptMessages(JavaRDD<Slice> previous, JavaPairRDD<Long, long[]> messages) {
        JavaPairRDD<Long, long[]> delivered =
                messages.repartitionAndSortWithinPartitions(new BySlice(description.slices()));
        return previous.zipPartitions(delivered, new Tasks.Accept(description)).persist(StorageLevel.MEMORY_AND_DISK());
    }

    /** Runs the Spark job that computes the slices and their parent links. Returns each slice's statistics. */
    private List<long[]> computeLevel(JavaRDD<Slice> slices) {
        JavaRDD<byte[][]> links = slices.map(Slice::links).persist(StorageLevel.MEMORY_AND_DISK());
        checkpointer.beforeLevel(slices, links);
        List<long[]> statistics =
                links.zipPartitions(slices, new Tasks.Summarise()).collect();
        checkpointer.afterLevel();
        parentLinks.addLevel(links);
        return statistics;
    }

    /**
     * Splits the slices if the frontier has grown enough. Slices are not joined again when the frontier shrinks near
     * the end of the search, because joining would move all visited states between executors.
     */
    private JavaRDD<Slice> splitIfLarge(JavaRDD<Slice> slices, long frontierStates) {
        // Round down to a power of two. For example, 3,000 states would fill 6 slices, and so get 4.
        int wanted = (int) Math.min(maxSlices, Long.highestOneBit(frontierStates / STATES_PER_SLICE));
        if (wanted <= description.slices()) {
            return slices;
        }
        Tasks.Split split = new Tasks.Split(/* factor= */ wanted / description.slices());
        description = description.withSlices(wanted);
        return slices.flatMapToPair(split)
                .partitionBy(new BySlice(wanted))
                .values()
                .persist(StorageLevel.MEMORY_AND_DISK());
    }

    private static void unpersist(List<JavaRDD<Slice>> rdds) {
        rdds.forEach(rdd -> rdd.unpersist(/* blocking= */ false));
    }
}
