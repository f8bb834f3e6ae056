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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Parses the output of {@code readelf --debug-dump=decodedline}:
 *
 * <pre>
 * CU: mm/rmap.c:                               a compilation unit starts
 * rmap.c     120   0xffff800080201000     x    a row; x marks the start of a statement
 * include/linux/mm.h:                          a heading: the next rows are from this file
 * mm.h        88   0xffff800080201008     x
 * mm.h         -   0xffff800080201040          the end of a sequence: a run of rows for contiguous code
 * </pre>
 *
 * <p>A row has only its file's base name, and readelf prints no heading at the start of a sequence.
 * {@link RowsWithoutHeading} guesses the path of those rows.
 */
final class LineDump {
    private static final Duration TIME_LIMIT = Duration.ofMinutes(10);
    private static final String UNIT_HEADING = "CU: ";
    private static final String KERNEL_ADDRESS = " 0xffff";

    private static final String END_OF_SEQUENCE = "-  ";

    private static final String STATEMENT_MARK = "x";

    private final Build build;
    /** gcc writes a row for the line that calls an inlined function. clang does not. */
    private final boolean needsInlinedCalls;

    private final Map<String, List<Long>> rowsByPath = new HashMap<>();
    private final Map<String, String> pathByHeading = new HashMap<>();

    private final SortedSet<Long> statementAddresses = new TreeSet<>();

    private RowsWithoutHeading withoutHeading = new RowsWithoutHeading("");

    /** Null if the current sequence has had no heading yet. */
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

    /** Code that the linker has discarded has no kernel address. */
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

    private void endCompilationUnit() {
        withoutHeading.guessPath(build).ifPresent(path -> rowsOf(path).addAll(withoutHeading.rows()));
        rowsUnderHeading = null;
    }

    private void addRowsOfInlinedCalls(Toolchain tools) {
        new Addr2Line(build, tools).inlinedCalls(statementAddresses).forEach(this::addRows);
    }

    private void addRows(SourceLine line, List<Long> addresses) {
        addresses.forEach(address -> rowsOf(line.path()).add(LineTable.packRow(line.number(), address)));
    }

    /** The paths of files outside the tree are still absolute. */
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

    private String pathInHeading(String heading) {
        // The output was read as ISO-8859-1, so encoding it again gives back the original bytes.
        byte[] pathBytes = heading.substring(0, heading.lastIndexOf(':')).getBytes(ISO_8859_1);
        return build.relative(new String(pathBytes, UTF_8));
    }

    /** The rows of one compilation unit for which readelf gives only a base name, from which their path is guessed. */
    private static final class RowsWithoutHeading {
        private final String unitPath;

        private final Set<String> headings = new HashSet<>();

        private final List<Long> rows = new ArrayList<>();

        /** The base name in the latest row. All the rows are taken to be from that file. */
        private String baseName = "";

        RowsWithoutHeading(String unitPath) {
            this.unitPath = unitPath;
        }

        void noteHeading(String path) {
            headings.add(path);
        }

        void add(String baseNameInRow, long row) {
            baseName = baseNameInRow;
            rows.add(row);
        }

        List<Long> rows() {
            return rows;
        }

        Optional<String> guessPath(Build build) {
            if (rows.isEmpty()) {
                return Optional.empty();
            }
            String suffix = "/" + baseName;
            for (Set<String> candidates : List.of(Set.of(unitPath), headings, build.inputs())) {
                List<String> matches = candidates.stream()
                        .filter(path -> ("/" + path).endsWith(suffix))
                        .toList();
                if (matches.size() == 1) {
                    return Optional.of(matches.get(0));
                }
            }
            return Optional.empty();
        }
    }
}
