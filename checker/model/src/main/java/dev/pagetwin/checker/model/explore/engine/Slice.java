package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.PartitionOwners;
import dev.pagetwin.checker.model.explore.engine.keys.SortedRuns;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One worker's share of a breadth-first search, as it stands between two levels. The states are divided by their hash
 * into <em>partitions</em>, and a slice covers a range of partitions. Its worker is a thread or an Apache Spark task.
 *
 * <p>A slice holds:
 *
 * <ul>
 *   <li>a <em>key</em> of one or two longs for each visited state, which identifies that state;
 *   <li>the <em>frontier</em>: the states whose successors are computed next;
 *   <li>a <em>link</em> from each state of the frontier to its parent, the state from which it was reached;
 *   <li>statistics.
 * </ul>
 *
 * <p>{@link SliceWorker} builds a new slice for each level, and never changes it afterwards. The new slice depends only
 * on the previous slice and on the states that the worker has received, so Spark can recompute a lost slice.
 */
public final class Slice implements Serializable {
    private static final long serialVersionUID = 1;

    int number;
    int firstPartition;

    /** For each partition, the keys of the visited states, as a few sorted arrays (runs); see {@link SortedRuns}. */
    long[][][] visitedRuns = {};

    /** The frontier. A <em>chunk</em> is an array of consecutive encoded states of one partition. */
    long[][] chunks = {};

    /** For each chunk, the {@link StatePosition} of its first state: its partition and its index there. */
    long[] chunkPositions = {};

    /** For each chunk, the number of its states. */
    int[] chunkSizes = {};

    /** For each partition, the encoded {@link ParentLinks} from its frontier states to their parents. */
    byte[][] links = {};

    /** For each action (operation of the model), the number of frontier states that were first reached through it. */
    long[] newStatesByAction = {};

    /** The statistics and violations of the previous level, as a {@link SliceReport}; empty at the first level. */
    long[] report = {};

    /** The serializer needs a constructor without arguments. */
    private Slice() {}

    /** An empty slice whose first partition is {@code firstPartition}. */
    Slice(int number, int firstPartition, int partitions, int actions) {
        this.number = number;
        this.firstPartition = firstPartition;
        this.visitedRuns = new long[partitions][][];
        Arrays.fill(visitedRuns, new long[0][]);
        this.links = new byte[partitions][0];
        this.newStatesByAction = new long[actions];
    }

    /** The memory that the keys, the frontier and the links take, in bytes. */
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

    /** The index of this slice. */
    public int number() {
        return number;
    }

    /**
     * Splits this slice into {@code factor} smaller ones, so that the search can continue with more slices.
     * The parts get the visited keys and the frontier, but no statistics or links, since the search has recorded these
     * already.
     *
     * @param factor a divisor of the number of this slice's partitions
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

        int[] chunksOfPart = IntStream.range(0, chunks.length)
                .filter(chunk -> part.owns(StatePosition.partitionOf(chunkPositions[chunk])))
                .toArray();
        part.chunkPositions = new long[chunksOfPart.length];
        part.chunkSizes = new int[chunksOfPart.length];
        part.chunks = new long[chunksOfPart.length][];
        for (int i = 0; i < chunksOfPart.length; i++) {
            int chunk = chunksOfPart[i];
            part.chunkPositions[i] = chunkPositions[chunk];
            part.chunkSizes[i] = chunkSizes[chunk];
            part.chunks[i] = chunks[chunk];
        }
        return part;
    }

    int partitionCount() {
        return links.length;
    }

    private boolean owns(int partition) {
        return partition >= firstPartition && partition < firstPartition + partitionCount();
    }

    /** The number of frontier states in one of this slice's partitions. */
    int frontierSizeOf(int partition) {
        int states = 0;
        for (int chunk = 0; chunk < chunks.length; chunk++) {
            if (StatePosition.partitionOf(chunkPositions[chunk]) == partition) {
                states += chunkSizes[chunk];
            }
        }
        return states;
    }

    /** The parent links of the frontier states, by partition. */
    public byte[][] links() {
        return links;
    }

    /** The number of the slice that owns the state with this {@link StatePosition}, and so holds its link. */
    public static int ownerOfPosition(long position, int slices, int partitions) {
        return PartitionOwners.ownerOfPartition(StatePosition.partitionOf(position), slices, partitions);
    }

    /** Looks up the parent of the state at {@code position}, given the {@link #links} of the slice that owns it. */
    public static ParentLookup.ParentLink findParentLink(byte[][] links, long position, int slices, int partitions) {
        int owner = ownerOfPosition(position, slices, partitions);
        int firstPartitionOfOwner = PartitionOwners.firstPartitionOf(owner, slices, partitions);
        byte[] linksOfPartition = links[StatePosition.partitionOf(position) - firstPartitionOfOwner];
        return ParentLinks.linkAt(linksOfPartition, StatePosition.indexOf(position));
    }

    /** The statistics that {@link SearchCoordinator} adds up, as one array that Spark can send. */
    public long[] summary() {
        return Summary.encode(this);
    }

    /** Reads the array of {@link Slice#summary}: a header, then the new states by action, then the report. */
    record Summary(long[] words, int actionCount) {
        // The fields of the header, and its length.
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
