package dev.pagetwin.checker.model.explore.engine;

import dev.pagetwin.checker.model.explore.engine.keys.PartitionOwners;
import dev.pagetwin.checker.model.explore.engine.keys.SortedRuns;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One worker's share of a breadth-first search, as it stands between two levels: which states were visited, and which
 * are expanded next (the <em>frontier</em>). The worker is a thread or an Apache Spark task.
 *
 * <p>The states are divided by their hash into <em>partitions</em>. With 64 partitions and 4 slices, slice 1 covers the
 * partitions 16 to 31. Its arrays by partition then have 16 elements, and element 0 is for partition 16.
 *
 * <p>{@link SliceWorker} builds a new slice for each level, and never changes it afterwards, so Spark can recompute a
 * lost slice from the previous one. Spark serializes slices, which is why the fields are plain numbers and arrays.
 */
public final class Slice implements Serializable {
    private static final long serialVersionUID = 1;

    /** The index of this slice among all slices of the search. */
    int number;

    int firstPartition;

    /**
     * The keys that identify the visited states. {@code visitedRuns[i]} is the set of keys for one partition, stored as
     * a few sorted arrays; see {@link SortedRuns}.
     */
    long[][][] visitedRuns = {};

    /**
     * The frontier, in <em>chunks</em>. {@code chunks[i]} is an array of {@code chunkSizes[i]} encoded states, all of
     * one partition. The first of them has the {@link StatePosition} {@code chunkPositions[i]}.
     */
    long[][] chunks = {};

    int[] chunkSizes = {};
    long[] chunkPositions = {};

    /** For each partition, the encoded {@link ParentLinks}: from which state each frontier state was reached. */
    byte[][] links = {};

    /** For each action (operation of the model), the number of frontier states that were first reached through it. */
    long[] newStatesByAction = {};

    /**
     * The encoded {@link SliceReport}: the counts and violations from expanding the previous frontier. Empty at the
     * first level. The coordinator gets it as a part of the {@link #summary}.
     */
    long[] report = {};

    /** The serializer needs a constructor without arguments. */
    private Slice() {}

    /** An empty slice that covers {@code partitionCount} partitions, from {@code firstPartition} on. */
    Slice(int number, int firstPartition, int partitionCount, int actionCount) {
        this.number = number;
        this.firstPartition = firstPartition;
        this.visitedRuns = new long[partitionCount][][];
        Arrays.fill(visitedRuns, new long[0][]);
        this.links = new byte[partitionCount][0];
        this.newStatesByAction = new long[actionCount];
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
        part.takeOwnChunksFrom(this);
        return part;
    }

    /** Takes those chunks of a larger slice's frontier that belong to this slice's partitions. */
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

    /** The number of partitions that this slice covers. */
    int partitionCount() {
        // There is one array of links for each partition.
        return links.length;
    }

    private boolean owns(int partition) {
        return partition >= firstPartition && partition < firstPartition + partitionCount();
    }

    /** The number of frontier states in one of this slice's partitions. */
    int frontierSizeOf(int partition) {
        int states = 0;
        for (int chunk = 0; chunk < chunks.length; chunk++) {
            if (partitionOfChunk(chunk) == partition) {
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
    public static int ownerOfPosition(long position, int totalSlices, int totalPartitions) {
        return PartitionOwners.ownerOfPartition(StatePosition.partitionOf(position), totalSlices, totalPartitions);
    }

    /** Looks up the parent of the state at {@code position}, given the {@link #links} of the slice that owns it. */
    public static ParentLookup.ParentLink findParentLink(
            byte[][] links, long position, int totalSlices, int totalPartitions) {
        int owner = ownerOfPosition(position, totalSlices, totalPartitions);
        int firstPartitionOfOwner = PartitionOwners.firstPartitionOf(owner, totalSlices, totalPartitions);
        byte[] linksOfPartition = links[StatePosition.partitionOf(position) - firstPartitionOfOwner];
        return ParentLinks.linkAt(linksOfPartition, StatePosition.indexOf(position));
    }

    /** All that {@link SearchCoordinator} needs to know of this slice, as one array that Spark can send. */
    public long[] summary() {
        return Summary.encode(this);
    }

    /**
     * Reads the array of {@link Slice#summary}. That array holds the size of the frontier, the memory in use,
     * {@link Slice#newStatesByAction} and {@link Slice#report}, in this order.
     */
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
