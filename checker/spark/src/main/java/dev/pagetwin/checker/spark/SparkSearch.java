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
 * Searches breadth first on Spark, with one {@link Slice} in each partition of an RDD, and one shuffle for each level.
 * The states stay on the executors. Starting a task costs as much as expanding hundreds of states, so a search may
 * start with few slices, and split them as its levels grow.
 */
final class SparkSearch {
    /** Slices are split only if each new slice still gets about this many frontier states. */
    private static final int STATES_PER_SLICE = 500;

    private final JavaSparkContext spark;
    private final int maxSlices;
    private final Checkpointer checkpointer;
    private final RemoteParentLinks parentLinks;

    /** Replaced when the slices are split, since it includes their number. */
    private SearchDescription description;

    /** If {@code maxSlices} differs from {@code description.slices()}, both must be powers of two. */
    SparkSearch(JavaSparkContext spark, SearchDescription description, int maxSlices, Checkpointer checkpointer) {
        this.spark = spark;
        this.description = description;
        this.checkpointer = checkpointer;
        this.parentLinks = new RemoteParentLinks(description.partitions());
        this.maxSlices = maxSlices;
    }

    SearchResult run(ProgressListener observer) throws IOException {
        SearchCoordinator coordinator =
                new SearchCoordinator(description.source().model(), observer);
        // Begin with empty slices, and with messages that carry the initial states.
        SliceWorker worker = TaskCache.borrowWorker(description);
        List<Slice> emptySlices = IntStream.range(0, description.slices())
                .mapToObj(worker::emptySlice)
                .toList();
        JavaRDD<Slice> slices = spark.parallelize(emptySlices, description.slices());
        JavaPairRDD<Long, long[]> messages = spark.parallelizePairs(
                worker.initialMessages().stream().map(Tasks::toPair).toList(), /* numSlices= */ 1);
        TaskCache.releaseWorker(description, worker);
        // The previous level's slices, before and after splitting, stay cached until the next level is built.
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

    /** Spark is lazy, so nothing runs until {@link #computeLevel}. */
    private JavaRDD<Slice> acceptMessages(JavaRDD<Slice> previous, JavaPairRDD<Long, long[]> messages) {
        JavaPairRDD<Long, long[]> delivered =
                messages.repartitionAndSortWithinPartitions(new BySlice(description.slices()));
        return previous.zipPartitions(delivered, new Tasks.Accept(description)).persist(StorageLevel.MEMORY_AND_DISK());
    }

    private List<long[]> computeLevel(JavaRDD<Slice> slices) {
        JavaRDD<byte[][]> links = slices.map(Slice::links).persist(StorageLevel.MEMORY_AND_DISK());
        checkpointer.beforeLevel(slices, links);
        List<long[]> statistics =
                links.zipPartitions(slices, new Tasks.Summarise()).collect();
        checkpointer.afterLevel();
        parentLinks.addLevel(links);
        return statistics;
    }

    /** Slices are not joined again as the frontier shrinks, because that would move all visited states. */
    private JavaRDD<Slice> splitIfLarge(JavaRDD<Slice> slices, long frontierStates) {
        // For example, 3,000 states would fill 6 slices, and so get 4.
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
