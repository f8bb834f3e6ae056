package dev.pagetwin.checker.model.explore.engine;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One worker's visited states and frontier between two levels. It never changes once built, so Spark can recompute a
 * lost slice from the previous one. Spark serializes it, so the fields are plain numbers and arrays.
 */
public final class Slice implements Serializable {
    private static final long serialVersionUID = 1;

    int number;

    int firstPartition;

    /** The {@link SortedRuns} of visited keys, for each partition of this slice. */
    long[][][] visitedRuns = {};

    /** The frontier: {@code chunkSizes[i]} encoded states of one partition, from {@code chunkPositions[i]} on. */
    long[][] chunks = {};

    int[] chunkSizes = {};
    long[] chunkPositions = {};

    /** The frontier's encoded {@link ParentLinks}, by partition. */
    byte[][] links = {};

    /** For each action, the number of frontier states that it reached first. */
    long[] newStatesByAction = {};

    /** The encoded {@link SliceReport} from expanding the previous frontier. Empty at the first level. */
    long[] report = {};

    /** The serializer needs a constructor without arguments. */
    private Slice() {}

    Slice(int number, int firstPartition, int partitionCount, int actionCount) {
        this.number = number;
        this.firstPartition = firstPartition;
        this.visitedRuns = new long[partitionCount][][];
        Arrays.fill(visitedRuns, new long[0][]);
        this.links = new byte[partitionCount][0];
        this.newStatesByAction = new long[actionCount];
    }

    long bytes() {
        long bytes = 0;
        for (long[][] partitionRuns : visitedRuns) {
            for (long[] run : partitionRuns) {
                bytes += (long) Long.BYTES * run.length;
            }
        }
        for (long[] chunk : chunks) {
            bytes += (long) Long.BYTES * chunk.length;
        }
        for (byte[] partitionLinks : links) {
            bytes += partitionLinks.length;
        }
        return bytes;
    }

    public int number() {
        return number;
    }

    /**
     * {@code factor} must divide the partition count. The parts get no statistics or links: those are recorded already.
     */
    public List<Slice> split(int factor) {
        List<Slice> parts = new ArrayList<>();
        for (int partIndex = 0; partIndex < factor; partIndex++) {
            parts.add(part(partIndex, factor));
        }
        return parts;
    }

    private Slice part(int partIndex, int partCount) {
        int partitionsPerPart = partitionCount() / partCount;
        int from = partIndex * partitionsPerPart;
        int partNumber = number * partCount + partIndex;
        Slice part = new Slice(partNumber, firstPartition + from, partitionsPerPart, newStatesByAction.length);
        System.arraycopy(visitedRuns, from, part.visitedRuns, 0, partitionsPerPart);
        part.takeOwnChunksFrom(this);
        return part;
    }

    private void takeOwnChunksFrom(Slice whole) {
        int[] ownChunks = IntStream.range(0, whole.chunks.length)
                .filter(chunk -> owns(whole.partitionOfChunk(chunk)))
                .toArray();
        chunkPositions = new long[ownChunks.length];
        chunkSizes = new int[ownChunks.length];
        chunks = new long[ownChunks.length][];
        for (int i = 0; i < ownChunks.length; i++) {
            int chunk = ownChunks[i];
            chunkPositions[i] = whole.chunkPositions[chunk];
            chunkSizes[i] = whole.chunkSizes[chunk];
            chunks[i] = whole.chunks[chunk];
        }
    }

    private int partitionOfChunk(int chunk) {
        return StatePosition.partitionOf(chunkPositions[chunk]);
    }

    int partitionCount() {
        // There is one array of links for each partition.
        return links.length;
    }

    private boolean owns(int partition) {
        return partition >= firstPartition && partition < firstPartition + partitionCount();
    }

    int frontierSizeOf(int partition) {
        int states = 0;
        for (int chunk = 0; chunk < chunks.length; chunk++) {
            if (partitionOfChunk(chunk) == partition) {
                states += chunkSizes[chunk];
            }
        }
        return states;
    }

    public byte[][] links() {
        return links;
    }

    public static int ownerOfPosition(long position, int totalSlices, int totalPartitions) {
        return ownerOfPartition(StatePosition.partitionOf(position), totalSlices, totalPartitions);
    }

    public static ParentLookup.ParentLink findParentLink(
            byte[][] links, long position, int totalSlices, int totalPartitions) {
        int owner = ownerOfPosition(position, totalSlices, totalPartitions);
        int firstPartitionOfOwner = firstPartitionOf(owner, totalSlices, totalPartitions);
        byte[] linksOfPartition = links[StatePosition.partitionOf(position) - firstPartitionOfOwner];
        return ParentLinks.linkAt(linksOfPartition, StatePosition.indexOf(position));
    }

    /** All that {@link SearchCoordinator} needs to know of this slice, as one array that Spark can send. */
    public long[] summary() {
        return Summary.encode(this);
    }

    /** Spreads partitions evenly over slices: 3 slices of 64 partitions start at 0, 21 and 42. */
    static int firstPartitionOf(int slice, int slices, int partitions) {
        return (int) ((long) slice * partitions / slices);
    }

    static int ownerOfPartition(int partition, int slices, int partitions) {
        return (int) (((long) partition * slices + slices - 1) / partitions);
    }

    /**
     * The frontier's size, the memory in use, {@link #newStatesByAction} and {@link #report}, in this order.
     */
    record Summary(long[] words, int actionCount) {
        private static final int FRONTIER_SIZE = 0;
        private static final int BYTES = 1;
        private static final int HEADER_WORDS = 2;

        private static long[] encode(Slice slice) {
            int actionCount = slice.newStatesByAction.length;
            long[] words = new long[HEADER_WORDS + actionCount + slice.report.length];
            words[FRONTIER_SIZE] =
                    Arrays.stream(slice.chunkSizes).asLongStream().sum();
            words[BYTES] = slice.bytes();
            System.arraycopy(slice.newStatesByAction, 0, words, HEADER_WORDS, actionCount);
            System.arraycopy(slice.report, 0, words, HEADER_WORDS + actionCount, slice.report.length);
            return words;
        }

        long frontierSize() {
            return words[FRONTIER_SIZE];
        }

        long bytes() {
            return words[BYTES];
        }

        void addNewStatesByActionTo(long[] totals) {
            for (int action = 0; action < actionCount; action++) {
                totals[action] += words[HEADER_WORDS + action];
            }
        }

        void addReportTo(LevelCounts counts, FirstViolations violations) {
            SliceReport.decodeAndAdd(words, HEADER_WORDS + actionCount, counts, violations);
        }
    }
}
