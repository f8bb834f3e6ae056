package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.Origins;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.Slice;
import dev.pagetwin.checker.model.explore.engine.SliceWork;
import dev.pagetwin.checker.model.explore.engine.SlicedSearch;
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
 * Breadth-first search on Spark, with one shuffle per level. The driver receives only totals and parent links.
 * A task costs as much as hundreds of states, so a search may start with few slices, and splits them as its levels
 * grow.
 */
final class SparkSearch {
    /** Minimum ratio of the checkpoint interval to the duration of the last checkpoint. */
    private static final int ONE_PART_IN = 5;

    /** The states of a level that make another slice worth its tasks. */
    private static final int STATES_PER_SLICE = 500;

    private final JavaSparkContext spark;
    private final int maxSlices;
    private final Safety safety;
    private Workers.Order order;
    private final List<JavaRDD<byte[][]>> links = new ArrayList<>();
    private long lastSave = System.nanoTime();
    private long saveNanos;

    /**
     * Recovery settings for executor failures.
     *
     * @param reliable whether there is a checkpoint directory; without one, executors must run in the driver
     * @param checkpointInterval the minimum interval between checkpoints of the visited keys
     */
    record Safety(boolean reliable, Duration checkpointInterval) {}

    /** @param maxSlices the order's slices, which then stay as they are; or else a power of two, as those are */
    SparkSearch(JavaSparkContext spark, Workers.Order order, int maxSlices, Safety safety) {
        this.spark = spark;
        this.order = order;
        this.safety = safety;
        this.maxSlices = maxSlices;
    }

    SearchResult run(ProgressListener observer) throws IOException {
        SlicedSearch search = new SlicedSearch(order.source().model(), observer);
        SliceWork work = Workers.borrow(order);
        JavaRDD<Slice> before = spark.parallelize(
                IntStream.range(0, order.slices()).mapToObj(work::empty).toList(), order.slices());
        JavaPairRDD<Long, long[]> messages =
                spark.parallelizePairs(work.initial().stream().map(Tasks::pair).toList(), 1);
        Workers.release(order, work);
        List<JavaRDD<Slice>> held = List.of();
        try {
            do {
                JavaRDD<Slice> next = level(before, messages, search);
                held.forEach(slices -> slices.unpersist(false));
                before = resized(next, search.frontier());
                held = List.of(next, before);
                messages = before.mapPartitionsToPair(new Tasks.Expand(order, search.depth()));
            } while (search.hasMore());
            return search.outcome(this::origin);
        } finally {
            held.forEach(slices -> slices.unpersist(false));
            links.forEach(level -> level.unpersist(false));
            Workers.forget(order);
        }
    }

    /** Slices are never joined again: that would move all visited states, for the sake of the last few levels. */
    private JavaRDD<Slice> resized(JavaRDD<Slice> slices, long frontier) {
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

    private JavaRDD<Slice> level(JavaRDD<Slice> before, JavaPairRDD<Long, long[]> messages, SlicedSearch search) {
        JavaRDD<Slice> next = before.zipPartitions(
                        messages.repartitionAndSortWithinPartitions(new BySlice(order.slices())),
                        new Tasks.Accept(order))
                .persist(StorageLevel.MEMORY_AND_DISK());
        JavaRDD<byte[][]> origins = next.map(Slice::links).persist(StorageLevel.MEMORY_AND_DISK());
        long startNanos = System.nanoTime();
        boolean saves = safety.reliable()
                && startNanos - lastSave >= Math.max(safety.checkpointInterval().toNanos(), ONE_PART_IN * saveNanos);
        if (safety.reliable()) {
            origins.checkpoint();
        } else {
            next.rdd().localCheckpoint();
        }
        if (saves) {
            next.checkpoint();
        }
        List<long[]> summaries =
                origins.zipPartitions(next, new Tasks.Summarise()).collect();
        if (saves) {
            lastSave = System.nanoTime();
            saveNanos = lastSave - startNanos;
        }
        links.add(origins);
        search.take(summaries);
        return next;
    }

    private Origins.Origin origin(int level, long position) {
        int slices = links.get(level).getNumPartitions();
        int partitions = order.partitions();
        int[] holder = {Slice.holding(position, slices, partitions)};
        // Look the link up on the executor, so that only one is sent to the driver.
        long[] found = links.get(level)
                .map(slice -> {
                    Origins.Origin origin = Slice.origin(slice, position, slices, partitions);
                    return new long[] {origin.parent(), origin.ordinal()};
                })
                .collectPartitions(holder)[0]
                .get(0);
        return new Origins.Origin(found[0], (int) found[1]);
    }
}
