package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.host.Checksums;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Maps each source line of a built kernel to the instructions ({@link Trace#instructionNumber}) at which its statements
 * start. Reading that is slow, so it is cached in a binary file: the number of source files, and for each its path, its
 * number of rows, and the sorted rows.
 */
public final class LineTable {
    /** Give it a new number if the format changes. */
    private static final String CACHE_FILE = "lines-1";

    private final Map<String, long[]> files;

    private LineTable(Map<String, long[]> files) {
        this.files = files;
    }

    /** @throws SetupException if readelf fails, or the cache cannot be used */
    public static LineTable of(Build build, Toolchain tools) {
        Path cache = build.directory().resolve(CACHE_FILE);
        try {
            if (!Checksums.intact(cache)) {
                write(cache, LineDump.read(build, tools));
            }
            return read(cache);
        } catch (IOException e) {
            throw Directories.cannotWrite(cache, e);
        }
    }

    private static void write(Path cache, Map<String, List<Long>> files) throws IOException {
        Path partial = Files.createTempFile(Directories.parent(cache), "lines", /* suffix= */ null);
        try (var out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(partial)))) {
            out.writeInt(files.size());
            for (var file : files.entrySet()) {
                out.writeUTF(file.getKey());
                out.writeInt(file.getValue().size());
                long[] sortedRows = file.getValue().stream()
                        .mapToLong(Long::longValue)
                        .sorted()
                        .toArray();
                for (long row : sortedRows) {
                    out.writeLong(row);
                }
            }
        }
        Files.move(partial, cache, StandardCopyOption.ATOMIC_MOVE);
        Checksums.record(cache);
    }

    private static LineTable read(Path cache) throws IOException {
        Map<String, long[]> files = new HashMap<>();
        try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(cache)))) {
            for (int filesLeft = in.readInt(); filesLeft > 0; filesLeft--) {
                String path = in.readUTF();
                long[] rows = new long[in.readInt()];
                for (int i = 0; i < rows.length; i++) {
                    rows[i] = in.readLong();
                }
                files.put(path, rows);
            }
        }
        return new LineTable(files);
    }

    /** The line is in the upper half, so that rows sort by line. */
    static long packRow(int line, long address) {
        return (long) line << Integer.SIZE | Trace.instructionNumber(address);
    }

    public Set<String> paths() {
        return new TreeSet<String>(files.keySet());
    }

    /** The files with an instruction from {@code first} up to, but not including, {@code end}. */
    public Set<String> paths(int first, int end) {
        Set<String> paths = paths();
        paths.removeIf(path ->
                Arrays.stream(rows(path)).noneMatch(row -> first <= instruction(row) && instruction(row) < end));
        return paths;
    }

    public BitSet linesWithCode(String path) {
        BitSet lines = new BitSet();
        Arrays.stream(rows(path)).forEach(row -> lines.set(line(row)));
        return lines;
    }

    /** The instructions of the lines from {@code first} to {@code last}, inclusive. */
    public Set<Integer> instructions(String path, int first, int last) {
        long[] rows = rows(path);
        Set<Integer> instructions = new HashSet<>();
        for (int i = indexOfFirstRowFrom(rows, first); i < rows.length && line(rows[i]) <= last; i++) {
            instructions.add(instruction(rows[i]));
        }
        return instructions;
    }

    private static int indexOfFirstRowFrom(long[] rows, int line) {
        long justBeforeLine = packRow(line, /* address= */ 0) - 1;
        // No row equals that key, so binarySearch() returns -index - 1 for the index of the next greater row.
        return -Arrays.binarySearch(rows, justBeforeLine) - 1;
    }

    /** The instructions of all lines of a function, including those of its inlined copies. */
    public Set<Integer> instructions(SourceFunction function) {
        return instructions(function.path(), function.first(), function.last());
    }

    private long[] rows(String path) {
        return files.getOrDefault(path, new long[0]);
    }

    private static int instruction(long row) {
        return (int) row;
    }

    private static int line(long row) {
        return (int) (row >>> Integer.SIZE);
    }
}
