package dev.pagetwin.checker.linux.series.coverage;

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
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Parses the line table that readelf prints. */
final class LineDump {
    private static final Duration TIME_LIMIT = Duration.ofMinutes(10);
    private static final String UNIT_HEADING = "CU: ";
    private static final String KERNEL_ADDRESS = " 0xffff";

    /** Stands for the line number in the row that ends a sequence. */
    private static final String END_OF_SEQUENCE = "-  ";

    /** The last column of a row at which a statement starts. */
    private static final String STATEMENT_MARK = "x";

    private final Build build;
    /** gcc has a row for the line of an inlined call. clang has rows only for the callee. */
    private final boolean needsCalls;

    private final Map<String, List<Long>> files = new HashMap<>();
    private final Map<String, String> paths = new HashMap<>();
    private final Set<String> headings = new HashSet<>();

    /** Each sequence starts in the unit's first file, of which readelf prints only the base name. */
    private final List<Long> firstRows = new ArrayList<>();

    private final SortedSet<Long> statements = new TreeSet<>();

    private String firstName = "";
    private String unit = "";

    /** The list that takes the next row. */
    private List<Long> rows = firstRows;

    private LineDump(Build build, boolean needsCalls) {
        this.needsCalls = needsCalls;
        this.build = build;
    }

    /**
     * Returns the rows of each file of the tree, as {@link LineTable#row} packs them.
     *
     * @throws SetupException if readelf fails, or the kernel has no line table
     */
    static Map<String, List<Long>> read(Build build, Toolchain tools) throws IOException {
        LineDump dump = new LineDump(build, tools.llvm() != null);
        Path text = Files.createTempFile(build.directory(), "dump", null);
        try {
            List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >\"$0\"", text.toString()));
            command.addAll(tools.command(
                    build.directory(),
                    "readelf",
                    "-W",
                    "--debug-dump=decodedline",
                    build.vmlinux().toString()));
            new Subprocess(command).run(build.directory(), TIME_LIMIT).orThrow(tools.prefix() + "readelf: ");
            try (BufferedReader reader = Files.newBufferedReader(text, ISO_8859_1)) {
                reader.lines().forEach(dump::accept);
            }
        } finally {
            Files.delete(text);
        }
        dump.endUnit();
        new Stacks(build, tools).inlinedCalls(dump.statements).forEach(dump::addRows);
        dump.files
                .entrySet()
                .removeIf(
                        file -> file.getKey().startsWith("/") || file.getValue().isEmpty());
        if (dump.files.isEmpty()) {
            throw new SetupException(build.vmlinux() + ": found no line table for the files in " + build.sourceRoot());
        }
        return dump.files;
    }

    private void addRows(SourceLine line, List<Long> addresses) {
        addresses.forEach(address -> file(line.path()).add(LineTable.row(line.number(), address)));
    }

    private void accept(String line) {
        if (line.startsWith(UNIT_HEADING)) {
            endUnit();
            unit = path(line.substring(UNIT_HEADING.length()));
        } else if (line.endsWith(":") || line.endsWith(":[++]")) {
            String path = paths.computeIfAbsent(line, this::path);
            headings.add(path);
            rows = file(path);
        } else {
            row(line);
        }
    }

    private void row(String line) {
        // A kernel has two million rows, and a search that starts at a space would stop at each column's padding.
        int address = line.endsWith(STATEMENT_MARK) ? line.lastIndexOf(KERNEL_ADDRESS) : -1;
        if (address < 0 && line.contains(END_OF_SEQUENCE)) {
            rows = firstRows;
        } else if (address > 0) {
            // Only statements count, and discarded sections have no kernel address.
            String place = line.substring(0, address).stripTrailing();
            int number = Integer.parseInt(place.substring(place.lastIndexOf(' ') + 1));
            long start = Long.parseUnsignedLong(line, address + " 0x".length(), line.indexOf(' ', address + 1), 16);
            rows.add(LineTable.row(number, start));
            if (needsCalls) {
                statements.add(start);
            }
            if (rows == firstRows) {
                firstName = "/" + line.substring(0, line.indexOf(' '));
            }
        }
    }

    private void endUnit() {
        if (!firstRows.isEmpty()) {
            assignFirstRows();
        }
        firstRows.clear();
        headings.clear();
        rows = firstRows;
    }

    /** Gives the rows without a heading to the only file with their base name, looking at the likeliest files first. */
    private void assignFirstRows() {
        for (Set<String> candidates : List.of(Set.of(unit), headings, build.inputs())) {
            List<String> matches = candidates.stream()
                    .filter(path -> ("/" + path).endsWith(firstName))
                    .toList();
            if (matches.size() == 1) {
                file(matches.get(0)).addAll(firstRows);
                return;
            }
        }
    }

    private List<Long> file(String path) {
        return files.computeIfAbsent(path, unused -> new ArrayList<>());
    }

    private String path(String heading) {
        return build.relative(
                new String(heading.substring(0, heading.lastIndexOf(':')).getBytes(ISO_8859_1), UTF_8));
    }
}
