package dev.pagetwin.checker.model.explore.engine;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One shard of a search: an immutable snapshot of consecutive hash partitions between two levels. Holds the
 * visited keys as sorted runs, the frontier in chunks, its parent links and statistics. A slice depends only on the
 * previous slice and the messages received, so a lost one can be recomputed.
 */
public final class Slice implements Serializable {
    private static final long serialVersionUID = 1;

    /** Length of the summary header: frontier size and bytes used. */
    static final int HEAD = 2;

    int number;
    int from;
    long[][][] runs = {};
    long[] firsts = {};
    int[] records = {};
    long[][] words = {};
    byte[][] links = {};
    long[] fresh = {};
    long[] report = {};

    /** The serializer needs a constructor without arguments. */
    private Slice() {}

    /** An empty slice whose first partition is {@code from}. */
    Slice(int number, int from, int partitions, int actions) {
        this.number = number;
        this.from = from;
        this.runs = new long[partitions][][];
        Arrays.fill(runs, new long[0][]);
        this.links = new byte[partitions][0];
        this.fresh = new long[actions];
    }

    /** Memory use in bytes. */
    long bytes() {
        long bytes = 0;
        for (long[][] partitionRuns : runs) {
            for (long[] run : partitionRuns) {
                bytes += 8L * run.length;
            }
        }
        for (long[] chunk : words) {
            bytes += 8L * chunk.length;
        }
        for (byte[] linkChunk : links) {
            bytes += linkChunk.length;
        }
        return bytes;
    }

    /** The index of this slice. */
    public int number() {
        return number;
    }

    /**
     * The same states as the slices of a search that has {@code factor} times as many. They have no statistics, which
     * are counted already.
     *
     * @param factor a divisor of the number of this slice's partitions
     */
    public List<Slice> split(int factor) {
        int size = links.length / factor;
        List<Slice> parts = new ArrayList<>();
        for (int i = 0; i < factor; i++) {
            Slice part = new Slice(number * factor + i, from + i * size, size, fresh.length);
            part.runs = Arrays.stream(runs, i * size, (i + 1) * size).toArray(long[][][]::new);
            int[] chunks = IntStream.range(0, firsts.length)
                    .filter(chunk -> (Links.partition(firsts[chunk]) - from) / size == part.number % factor)
                    .toArray();
            part.firsts =
                    Arrays.stream(chunks).mapToLong(chunk -> firsts[chunk]).toArray();
            part.records = Arrays.stream(chunks).map(chunk -> records[chunk]).toArray();
            part.words = Arrays.stream(chunks).mapToObj(chunk -> words[chunk]).toArray(long[][]::new);
            parts.add(part);
        }
        return parts;
    }

    /** The statistics that {@link SlicedSearch} aggregates. */
    public long[] summary() {
        long[] summary = new long[HEAD + fresh.length + report.length];
        for (int n : records) {
            summary[0] += n;
        }
        summary[1] = bytes();
        System.arraycopy(fresh, 0, summary, HEAD, fresh.length);
        System.arraycopy(report, 0, summary, HEAD + fresh.length, report.length);
        return summary;
    }

    /** The parent links of the frontier states, by partition. */
    public byte[][] links() {
        return links;
    }

    /** The slice that owns a partition. */
    static int of(int partition, int slices, int partitions) {
        return (int) (((long) partition * slices + slices - 1) / partitions);
    }

    /** The first partition of a slice. */
    static int first(int slice, int slices, int partitions) {
        return (int) ((long) slice * partitions / slices);
    }

    /** The slice that holds the parent link of the state at {@code position}. */
    public static int holding(long position, int slices, int partitions) {
        return of(Links.partition(position), slices, partitions);
    }

    /** Looks up a state's parent in the links of its slice. */
    public static Origins.Origin origin(byte[][] links, long position, int slices, int partitions) {
        int partition = Links.partition(position);
        Links.Reader reader = Links.of(links[partition - first(of(partition, slices, partitions), slices, partitions)])
                .reader();
        for (long i = Links.index(position); i >= 0; i--) {
            reader.next();
        }
        return new Origins.Origin(reader.parent(), reader.ordinal());
    }
}
