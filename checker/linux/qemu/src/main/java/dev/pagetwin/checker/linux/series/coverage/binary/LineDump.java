package dev.pagetwin.checker.linux.series.coverage.binary;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses a kernel's line table from the output of {@code readelf --debug-dump=decodedline}, for {@link LineTable}. The
 * output looks like this:
 *
 * <pre>
 * CU: mm/rmap.c:                               a compilation unit starts
 * rmap.c     120   0xffff800080201000     x    a row; x marks the start of a statement
 * include/linux/mm.h:                          a heading: the next rows are from this file
 * mm.h        88   0xffff800080201008     x
 * mm.h         -   0xffff800080201040          the end of a sequence: a run of rows for contiguous code
 * </pre>
 *
 * <p>A row maps a line number to an address. A row has only the base name of its file, so the full path is taken from
 * the last heading. But readelf prints no heading at the start of a sequence, as in the row for rmap.c above. {@link
 * RowsWithoutHeading} collects such rows, and guesses their path.
 *
 * <p>A parsed row is stored as one {@code long}, into which {@link LineTable#packRow} packs the line number and the
 * address.
 */
final class LineDump {
    private static final Duration TIME_LIMIT = Duration.ofMinutes(10);
    private static final String UNIT_HEADING = "CU: ";
    /** The start of the address column, in a row whose code is in the kernel. */
    private static final String KERNEL_ADDRESS = " 0xffff";

    /** Stands for the line number in the row that ends a sequence. */
    private static final String END_OF_SEQUENCE = "-  ";

    /** The last column of a row at which a statement starts. */
    private static final String STATEMENT_MARK = "x";

    private final Build build;
    /**
     * Whether to add the rows that clang omits. If line 10 calls a function that is inlined, gcc writes a row for line
     * 10. clang writes rows only for the lines of that function.
     */
    private final boolean needsInlinedCalls;

    /** The result: the rows of each file, by path. */
    private final Map<String, List<Long>> rowsByPath = new HashMap<>();
    /** A cache from the text of a heading to its path. */
    private final Map<String, String> pathByHeading = new HashMap<>();

    /** The addresses at which statements start; collected only if {@link #needsInlinedCalls}. */
    private final SortedSet<Long> statementAddresses = new TreeSet<>();

    /** The current compilation unit's rows whose path is not known yet. */
    private RowsWithoutHeading withoutHeading = new RowsWithoutHeading("");

    /** The rows of the file in the last heading; null if the current sequence has had no heading yet. */
    private @Nullable List<Long> rowsUnderHeading;

    private LineDump(Build build, boolean needsInlinedCalls) {
        this.needsInlinedCalls = needsInlinedCalls;
        this.build = build;
    }

    /**
     * Returns the rows of each file of the tree, as {@link LineTable#packRow} packs them.
     *
     * @throws SetupException if readelf fails, or the kernel has no line table
     */
    static Map<String, List<Long>> read(Build build, Toolchain tools) throws IOException {
        boolean isClang = tools.llvm() != null;
        LineDump dump = new LineDump(build, /* needsInlinedCalls= */ isClang);
        Path text = Files.createTempFile(build.directory(), "dump", /* suffix= */ null);
        try {
            runReadelf(build, tools, text);
            try (BufferedReader reader = Files.newBufferedReader(text, ISO_8859_1)) {
                reader.lines().forEach(dump::parseLine);
            }
        } finally {
            Files.delete(text);
        }
        dump.endCompilationUnit();
        dump.addRowsOfInlinedCalls(tools);
        return dump.rowsOfFilesInTree();
    }

    private static void runReadelf(Build build, Toolchain tools, Path output) throws IOException {
        // The output is large, so a shell sends it to a file. The script's $0 is that file, and "$@" is readelf.
        List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >\"$0\"", output.toString()));
        command.addAll(tools.command(
                build.directory(),
                "readelf",
                "-W",
                "--debug-dump=decodedline",
                build.vmlinux().toString()));
        new Subprocess(command).run(build.directory(), TIME_LIMIT).outputOrThrow(tools.prefix() + "readelf: ");
    }

    /** Parses one line of the output. */
    private void parseLine(String line) {
        if (line.startsWith(UNIT_HEADING)) {
            endCompilationUnit();
            withoutHeading = new RowsWithoutHeading(pathInHeading(line.substring(UNIT_HEADING.length())));
        } else if (line.endsWith(":") || line.endsWith(":[++]")) {
            // A heading. readelf appends [++] to some.
            String path = pathByHeading.computeIfAbsent(line, this::pathInHeading);
            withoutHeading.noteHeading(path);
            rowsUnderHeading = rowsOf(path);
        } else {
            parseRow(line);
        }
    }

    /**
     * Parses a row. The row is kept only if it starts a statement and has a kernel address. Code that the linker has
     * discarded has no kernel address.
     */
    private void parseRow(String line) {
        // A kernel has two million rows. Searching from the end is faster, as it skips the padding of the columns.
        if (line.endsWith(STATEMENT_MARK)) {
            int addressColumn = line.lastIndexOf(KERNEL_ADDRESS);
            boolean hasKernelAddress = addressColumn > 0;
            if (hasKernelAddress) {
                addStatementRow(line, addressColumn);
                return;
            }
        }
        if (line.contains(END_OF_SEQUENCE)) {
            // The next sequence starts without a heading.
            rowsUnderHeading = null;
        }
    }

    /** Adds a row of the form {@code NAME NUMBER 0xADDRESS x}. {@code addressColumn} is the space before the 0x. */
    private void addStatementRow(String line, int addressColumn) {
        String nameAndNumber = line.substring(0, addressColumn).stripTrailing();
        int number = Integer.parseInt(nameAndNumber.substring(nameAndNumber.lastIndexOf(' ') + 1));
        int digitsStart = addressColumn + " 0x".length();
        int digitsEnd = line.indexOf(' ', addressColumn + 1);
        long address = Long.parseUnsignedLong(line, digitsStart, digitsEnd, 16);
        long row = LineTable.packRow(number, address);
        if (rowsUnderHeading != null) {
            rowsUnderHeading.add(row);
        } else {
            String baseName = line.substring(0, line.indexOf(' '));
            withoutHeading.add(baseName, row);
        }
        if (needsInlinedCalls) {
            statementAddresses.add(address);
        }
    }

    /**
     * Guesses the path of the unit's rows that had no heading, and adds them. If there is no guess, they are dropped.
     */
    private void endCompilationUnit() {
        withoutHeading.guessPath(build).ifPresent(path -> rowsOf(path).addAll(withoutHeading.rows()));
        rowsUnderHeading = null;
    }

    /** Adds the rows that clang omits. With gcc, {@link #statementAddresses} is empty, and nothing is added. */
    private void addRowsOfInlinedCalls(Toolchain tools) {
        new Addr2Line(build, tools).inlinedCalls(statementAddresses).forEach(this::addRows);
    }

    private void addRows(SourceLine line, List<Long> addresses) {
        addresses.forEach(address -> rowsOf(line.path()).add(LineTable.packRow(line.number(), address)));
    }

    /** Drops the files without rows, and the files outside the tree, whose paths are still absolute. */
    private Map<String, List<Long>> rowsOfFilesInTree() {
        rowsByPath
                .entrySet()
                .removeIf(
                        file -> file.getKey().startsWith("/") || file.getValue().isEmpty());
        if (rowsByPath.isEmpty()) {
            throw new SetupException(build.vmlinux() + ": found no line table for the files in " + build.sourceRoot());
        }
        return rowsByPath;
    }

    private List<Long> rowsOf(String path) {
        return rowsByPath.computeIfAbsent(path, _ -> new ArrayList<>());
    }

    /** Returns the path in a heading, decoded as UTF-8 and relative to the tree. */
    private String pathInHeading(String heading) {
        // The output was read as ISO-8859-1, so encoding it again gives back the original bytes.
        byte[] pathBytes = heading.substring(0, heading.lastIndexOf(':')).getBytes(ISO_8859_1);
        return build.relative(new String(pathBytes, UTF_8));
    }
}
