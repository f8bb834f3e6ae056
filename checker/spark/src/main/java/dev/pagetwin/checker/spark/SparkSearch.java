package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ParentLookup.ParentLink;
import dev.pagetwin.checker.model.explore.engine.ProgressListener;
import dev.pagetwin.checker.model.explore.engine.SearchCoordinator;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.explore.engine.ShuffleMessage;
import dev.pagetwin.checker.model.explore.engine.Slice;
import dev.pagetwin.checker.model.explore.engine.SliceWorker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.Partitioner;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.storage.StorageLevel;
import org.checkerframework.checker.nullness.qual.Nullable;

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

    /** Routes a shuffle message to its destination slice. */
    private static final class BySlice extends Partitioner {
        private static final long serialVersionUID = 1L;

        private final int slices;

        BySlice(int slices) {
            this.slices = slices;
        }

        @Override
        public int numPartitions() {
            return slices;
        }

        @Override
        public int getPartition(Object address) {
            return ShuffleMessage.slice((Long) address);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof BySlice same && same.slices == slices;
        }

        @Override
        public int hashCode() {
            return slices;
        }
    }

    /**
     * For each state, the state from which it was reached. The links stay on the executors, and
     * the driver fetches them one by one to rebuild a failure's steps.
     */
    private static final class RemoteParentLinks {
        private final int hashPartitions;

        private final List<JavaRDD<byte[][]>> linksByLevel = new ArrayList<>();

        RemoteParentLinks(int hashPartitions) {
            this.hashPartitions = hashPartitions;
        }

        void addLevel(JavaRDD<byte[][]> links) {
            linksByLevel.add(links);
        }

        /** {@code position} identifies the state within its level, and includes its hash partition. */
        ParentLink fetch(int level, long position) {
            JavaRDD<byte[][]> links = linksByLevel.get(level);
            int slices = links.getNumPartitions();
            // Spark serialises the lambda below, so it must use this copy instead of the field.
            int partitions = hashPartitions;
            int[] owningSlice = {Slice.ownerOfPosition(position, slices, partitions)};
            // Look the link up on the executor, so that only this link travels to the driver.
            JavaRDD<long[]> lookup =
                    links.map(linksOfSlice -> encode(Slice.findParentLink(linksOfSlice, position, slices, partitions)));
            List<long[]> found = lookup.collectPartitions(owningSlice)[0];
            return decode(found.get(0));
        }

        /**
         * A link travels as two numbers: the parent's position, and the state's index among the parent's successors.
         */
        private static long[] encode(ParentLink link) {
            return new long[] {link.parent(), link.ordinal()};
        }

        private static ParentLink decode(long[] numbers) {
            return new ParentLink(numbers[0], (int) numbers[1]);
        }

        void unpersist() {
            linksByLevel.forEach(links -> links.unpersist(/* blocking= */ false));
        }
    }
}
