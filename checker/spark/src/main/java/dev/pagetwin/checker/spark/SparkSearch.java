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
 * the state from which it was reached. To rebuild the steps to a failure, the driver fetches these links one by one.
 *
 * <p>Starting a task costs as much as expanding hundreds of states. So a search may start with few slices, and split
 * them as its levels grow.
 */
final class SparkSearch {
    /** The time between two checkpoints is at least this many times the duration of the last checkpoint. */
    private static final int CHECKPOINT_INTERVAL_FACTOR = 5;

    /** Slices are split only if each new slice still gets about this many frontier states. */
    private static final int STATES_PER_SLICE = 500;

    private final JavaSparkContext spark;
    private final int maxSlices;
    private final Safety safety;

    /** Describes this search to the tasks. It includes the number of slices, and so is replaced when they are split. */
    private Workers.Order description;

    /** For each level so far, the encoded parent links of its states: one {@code byte[][]} for each slice. */
    private final List<JavaRDD<byte[][]>> linksByLevel = new ArrayList<>();

    private long lastCheckpointNanos = System.nanoTime();
    private long checkpointDurationNanos;

    /**
     * Recovery settings for executor failures.
     *
     * @param reliable whether there is a checkpoint directory; without one, executors must run in the driver
     * @param checkpointInterval the minimum time between two checkpoints of the slices
     */
    record Safety(boolean reliable, Duration checkpointInterval) {}

    /**
     * Prepares a search that starts with {@code description.slices()} slices.
     *
     * @param maxSlices the number up to which slices are split. If it differs from the starting number, both must be
     *     powers of two
     */
    SparkSearch(JavaSparkContext spark, Workers.Order description, int maxSlices, Safety safety) {
        this.spark = spark;
        this.description = description;
        this.safety = safety;
        this.maxSlices = maxSlices;
    }

    SearchResult run(ProgressListener observer) throws IOException {
        // The coordinator adds up the results of the slices, and decides when the search ends.
        SearchCoordinator coordinator =
                new SearchCoordinator(description.source().model(), observer);
        // Begin with empty slices, and with messages that carry the initial states. A SliceWorker creates both.
        SliceWorker worker = Workers.borrow(description);
        List<Slice> emptySlices = IntStream.range(0, description.slices())
                .mapToObj(worker::emptySlice)
                .toList();
        JavaRDD<Slice> slices = spark.parallelize(emptySlices, description.slices());
        JavaPairRDD<Long, long[]> messages = spark.parallelizePairs(
                worker.initialMessages().stream().map(Tasks::pair).toList(), /* numSlices= */ 1);
        Workers.release(description, worker);
        // The slices of the previous level, before and after splitting. They stay cached until the next level is built.
        List<JavaRDD<Slice>> cached = List.of();
        try {
            do {
                JavaRDD<Slice> unsplit = acceptLevel(slices, messages, coordinator);
                cached.forEach(rdd -> rdd.unpersist(/* blocking= */ false));
                slices = splitIfLarge(unsplit, coordinator.frontier());
                cached = List.of(unsplit, slices);
                messages = slices.mapPartitionsToPair(new Tasks.Expand(description, coordinator.depth()));
            } while (coordinator.hasMore());
            return coordinator.outcome(this::fetchParentLink);
        } finally {
            cached.forEach(rdd -> rdd.unpersist(/* blocking= */ false));
            linksByLevel.forEach(level -> level.unpersist(/* blocking= */ false));
            Workers.forget(description);
        }
    }

    /**
     * Splits the slices if the frontier has grown enough. Slices are not joined again when the frontier shrinks near
     * the end of the search, because joining would move all visited states between executors.
     */
    private JavaRDD<Slice> splitIfLarge(JavaRDD<Slice> slices, long frontierStates) {
        // highestOneBit() rounds down to a power of two.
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

    /**
     * Shuffles the messages, builds the next slices, and passes their statistics to the coordinator.
     *
     * <p>Checkpoints keep Spark from recomputing all levels after a failure. The parent links are checkpointed at every
     * level. The slices are large, and so are checkpointed only now and then.
     */
    private JavaRDD<Slice> acceptLevel(
            JavaRDD<Slice> previous, JavaPairRDD<Long, long[]> messages, SearchCoordinator coordinator) {
        // BySlice is the partitioner that sends each message to the slice in its address.
        JavaRDD<Slice> next = previous.zipPartitions(
                        messages.repartitionAndSortWithinPartitions(new BySlice(description.slices())),
                        new Tasks.Accept(description))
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
        coordinator.addLevel(summaries);
        return next;
    }

    private boolean isCheckpointDue(long nowNanos) {
        long intervalNanos =
                Math.max(safety.checkpointInterval().toNanos(), CHECKPOINT_INTERVAL_FACTOR * checkpointDurationNanos);
        return nowNanos - lastCheckpointNanos >= intervalNanos;
    }

    /**
     * Fetches the parent link of one state.
     *
     * @param position identifies the state within its level, and includes the state's hash partition
     */
    private ParentLookup.ParentLink fetchParentLink(int level, long position) {
        int slices = linksByLevel.get(level).getNumPartitions();
        // Hash partitions are not RDD partitions: their number is fixed, and each slice owns a range of them.
        int hashPartitions = description.partitions();
        int[] owningSlice = {Slice.ownerOfPosition(position, slices, hashPartitions)};
        // Look the link up on the executor, so that only this link travels to the driver. It travels as two numbers:
        // the parent's position, and the state's index among the parent's successors.
        long[] parentAndOrdinal = linksByLevel
                .get(level)
                .map(links -> {
                    ParentLookup.ParentLink link = Slice.findParentLink(links, position, slices, hashPartitions);
                    return new long[] {link.parent(), link.ordinal()};
                })
                .collectPartitions(owningSlice)[0]
                .get(0);
        return new ParentLookup.ParentLink(parentAndOrdinal[0], (int) parentAndOrdinal[1]);
    }
}
