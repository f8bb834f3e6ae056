package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ParentLookup;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchCoordinator;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.Slice;
import dev.pagetwin.checker.model.explore.engine.SliceWorker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.storage.StorageLevel;

/**
 * Breadth-first search on Spark. The states are divided by their hashes into {@link Slice}s, one for each partition of
 * an RDD. Each level of the search is one shuffle:
 *
 * <ol>
 *   <li>{@link Tasks.Expand} turns each slice's frontier (its states of the newest level) into messages with the
 *       successor states.
 *   <li>Spark routes the messages to the slices that own those states.
 *   <li>{@link Tasks.Accept} builds each next slice from the previous slice and its messages.
 * </ol>
 *
 * <p>The states stay on the executors. The driver receives only totals and, for a trace, single links from a state to
 * its parent. Starting a task costs as much as expanding hundreds of states, so a search may start with few slices, and
 * split them as its levels grow.
 */
final class SparkSearch {
    /** Minimum ratio of the checkpoint interval to the duration of the last checkpoint. */
    private static final int CHECKPOINT_INTERVAL_FACTOR = 5;

    /** Slices are split only if each new slice still gets about this many frontier states. */
    private static final int STATES_PER_SLICE = 500;

    private final JavaSparkContext spark;
    private final int maxSlices;
    private final Safety safety;

    /** Tells the tasks which search they work for. It is replaced when the slices are split. */
    private Workers.Order order;

    /** The parent links of every level so far, from which a trace is rebuilt. */
    private final List<JavaRDD<byte[][]>> linksByLevel = new ArrayList<>();

    private long lastCheckpointNanos = System.nanoTime();
    private long checkpointDurationNanos;

    /**
     * Recovery settings for executor failures.
     *
     * @param reliable whether there is a checkpoint directory; without one, executors must run in the driver
     * @param checkpointInterval the minimum interval between checkpoints of the visited keys
     */
    record Safety(boolean reliable, Duration checkpointInterval) {}

    /**
     * Prepares a search that starts with the order's number of slices.
     *
     * @param maxSlices the number up to which slices are split. It must equal {@code order.slices()}, or else both
     *     numbers must be powers of two
     */
    SparkSearch(JavaSparkContext spark, Workers.Order order, int maxSlices, Safety safety) {
        this.spark = spark;
        this.order = order;
        this.safety = safety;
        this.maxSlices = maxSlices;
    }

    SearchResult run(ProgressListener observer) throws IOException {
        // The coordinator, which adds up the results of the slices and decides when the search ends.
        SearchCoordinator search = new SearchCoordinator(order.source().model(), observer);
        // Begin with empty slices, and with messages that carry the initial states.
        SliceWorker work = Workers.borrow(order);
        JavaRDD<Slice> before = spark.parallelize(
                IntStream.range(0, order.slices()).mapToObj(work::emptySlice).toList(), order.slices());
        JavaPairRDD<Long, long[]> messages = spark.parallelizePairs(
                work.initialMessages().stream().map(Tasks::pair).toList(), /* numSlices= */ 1);
        Workers.release(order, work);
        // The slices of the previous level, which stay cached until the next level is built.
        List<JavaRDD<Slice>> cached = List.of();
        try {
            do {
                JavaRDD<Slice> next = acceptLevel(before, messages, search);
                cached.forEach(slices -> slices.unpersist(/* blocking= */ false));
                before = splitIfLarge(next, search.frontier());
                cached = List.of(next, before);
                messages = before.mapPartitionsToPair(new Tasks.Expand(order, search.depth()));
            } while (search.hasMore());
            return search.outcome(this::origin);
        } finally {
            cached.forEach(slices -> slices.unpersist(/* blocking= */ false));
            linksByLevel.forEach(level -> level.unpersist(/* blocking= */ false));
            Workers.forget(order);
        }
    }

    /**
     * Splits the slices if the frontier has grown enough. They are never joined again, since that would move all
     * visited states for the sake of the last few levels.
     */
    private JavaRDD<Slice> splitIfLarge(JavaRDD<Slice> slices, long frontier) {
        // highestOneBit() rounds down to a power of two.
        int wanted = (int) Math.min(maxSlices, Long.highestOneBit(frontier / STATES_PER_SLICE));
        if (wanted <= order.slices()) {
            return slices;
        }
        Tasks.Split split = new Tasks.Split(wanted / order.slices());
        order = order.withSlices(wanted);
        return slices.flatMapToPair(split)
                .partitionBy(new BySlice(wanted))
                .values()
                .persist(StorageLevel.MEMORY_AND_DISK());
    }

    /**
     * Shuffles the messages, builds the next slices, and passes their summaries to the coordinator. Checkpoints keep
     * Spark from recomputing all levels after a failure. The parent links are saved at every level. The slices are
     * large, and so are saved only now and then.
     */
    private JavaRDD<Slice> acceptLevel(
            JavaRDD<Slice> before, JavaPairRDD<Long, long[]> messages, SearchCoordinator search) {
        JavaRDD<Slice> next = before.zipPartitions(
                        messages.repartitionAndSortWithinPartitions(new BySlice(order.slices())),
                        new Tasks.Accept(order))
                .persist(StorageLevel.MEMORY_AND_DISK());
        JavaRDD<byte[][]> links = next.map(Slice::links).persist(StorageLevel.MEMORY_AND_DISK());
        long startNanos = System.nanoTime();
        boolean checkpointsSlices = safety.reliable() && isCheckpointDue(startNanos);
        if (safety.reliable()) {
            links.checkpoint();
        } else {
            // Without a checkpoint directory, only cut the lineage, which would otherwise grow with each level.
            next.rdd().localCheckpoint();
        }
        if (checkpointsSlices) {
            next.checkpoint();
        }
        // Spark is lazy, so this collect() is what runs the whole level.
        List<long[]> summaries =
                links.zipPartitions(next, new Tasks.Summarise()).collect();
        if (checkpointsSlices) {
            lastCheckpointNanos = System.nanoTime();
            checkpointDurationNanos = lastCheckpointNanos - startNanos;
        }
        linksByLevel.add(links);
        search.addLevel(summaries);
        return next;
    }

    private boolean isCheckpointDue(long nowNanos) {
        long intervalNanos =
                Math.max(safety.checkpointInterval().toNanos(), CHECKPOINT_INTERVAL_FACTOR * checkpointDurationNanos);
        return nowNanos - lastCheckpointNanos >= intervalNanos;
    }

    /** Fetches the parent link of the state at a position of a level. */
    private ParentLookup.ParentLink origin(int level, long position) {
        int slices = linksByLevel.get(level).getNumPartitions();
        int partitions = order.partitions();
        int[] owningSlice = {Slice.ownerOfPosition(position, slices, partitions)};
        // Look the link up on the executor, so that only this link travels to the driver. It travels as an array of two
        // numbers, the link's parent and its ordinal.
        long[] found = linksByLevel
                .get(level)
                .map(slice -> {
                    ParentLookup.ParentLink origin = Slice.findParentLink(slice, position, slices, partitions);
                    return new long[] {origin.parent(), origin.ordinal()};
                })
                .collectPartitions(owningSlice)[0]
                .get(0);
        return new ParentLookup.ParentLink(found[0], (int) found[1]);
    }
}
