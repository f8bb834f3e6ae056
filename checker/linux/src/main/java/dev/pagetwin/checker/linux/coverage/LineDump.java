package dev.pagetwin.checker.linux.coverage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.common.host.Subprocess;
import dev.pagetwin.checker.linux.kbuild.Build;
import dev.pagetwin.checker.linux.setup.Toolchain;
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
import java.util.stream.Stream;

/** Parses the line table that readelf prints. */
final class LineDump {
    private final Build build;
    private final Map<String, List<Long>> files = new HashMap<>();
    private final Map<String, String> paths = new HashMap<>();
    private final Set<String> headings = new HashSet<>();

    /** Each sequence starts in the unit's first file, of which readelf prints only the base name. */
    private final List<Long> firstRows = new ArrayList<>();

    private String firstName = "";
    private String unit = "";
    private List<Long> rows = firstRows;

    private LineDump(Build build) {
        this.build = build;
    }

    static Map<String, List<Long>> read(Build build, Toolchain tools) throws IOException {
        LineDump dump = new LineDump(build);
        Path text = Files.createTempFile(build.directory(), "dump", null);
        try {
            List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >\"$0\"", text.toString()));
            command.addAll(tools.command(
                    build.directory(),
                    "readelf",
                    "-W",
                    "--debug-dump=decodedline",
                    build.vmlinux().toString()));
            new Subprocess(command)
                    .run(build.directory(), Duration.ofMinutes(10))
                    .orThrow(tools.prefix() + "readelf: ");
            try (BufferedReader reader = Files.newBufferedReader(text, ISO_8859_1)) {
                reader.lines().forEach(dump::accept);
            }
        } finally {
            Files.delete(text);
        }
        dump.endUnit();
        dump.files
                .entrySet()
                .removeIf(
                        file -> file.getKey().startsWith("/") || file.getValue().isEmpty());
        if (dump.files.isEmpty()) {
            throw new SetupException(build.vmlinux() + ": found no line table for the files in " + build.sourceRoot());
        }
        return dump.files;
    }

    private void accept(String line) {
        if (line.startsWith("CU: ")) {
            endUnit();
            unit = path(line.substring("CU: ".length()));
        } else if (line.endsWith(":") || line.endsWith(":[++]")) {
            String path = paths.computeIfAbsent(line, this::path);
            headings.add(path);
            rows = file(path);
        } else {
            row(line);
        }
    }

    private void row(String line) {
        int address = line.indexOf(" 0xffff");
        if (line.contains("-  ")) {
            rows = firstRows;
        } else if (address > 0 && line.endsWith("x")) {
            // Only statements count, and discarded sections have no kernel address.
            String place = line.substring(0, address).stripTrailing();
            rows.add(LineTable.row(
                    Integer.parseInt(place.substring(place.lastIndexOf(' ') + 1)),
                    Long.parseUnsignedLong(line, address + " 0x".length(), line.indexOf(' ', address + 1), 16)));
            if (rows == firstRows) {
                firstName = "/" + line.substring(0, line.indexOf(' '));
            }
        }
    }

    private void endUnit() {
        if (!firstRows.isEmpty()) {
            Stream.of(Set.of(unit), headings, build.inputs())
                    .map(candidates -> candidates.stream()
                            .filter(path -> ("/" + path).endsWith(firstName))
                            .toList())
                    .filter(matches -> matches.size() == 1)
                    .findFirst()
                    .ifPresent(matches -> file(matches.get(0)).addAll(firstRows));
        }
        firstRows.clear();
        headings.clear();
        rows = firstRows;
    }

    private List<Long> file(String path) {
        return files.computeIfAbsent(path, any -> new ArrayList<>());
    }

    private String path(String heading) {
        return build.relative(
                new String(heading.substring(0, heading.lastIndexOf(':')).getBytes(ISO_8859_1), UTF_8));
    }
}
