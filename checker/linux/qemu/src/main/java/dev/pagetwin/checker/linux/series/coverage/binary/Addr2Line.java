package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs addr2line on a built kernel. Because of inlining, one address has a chain of source positions. */
public record Addr2Line(Build build, Toolchain tools) {
    /**
     * A row of addr2line: {@code 0xADDRESS: FUNCTION at FILE:LINE}, or {@code (inlined by) FUNCTION at FILE:LINE} for
     * each further position of the same address.
     */
    private static final Pattern ADDR2LINE_ROW = Pattern.compile(
            "(?m)^(?:0x(?<address>\\p{XDigit}+):| \\(inlined by\\)) (?<function>\\S+) at (?<file>\\S+):(?<line>\\d+|\\?)");

    public record InlinePosition(String function, SourceLine line) {}

    /** Each chain has its innermost position first. An address without any line is left out. */
    public Map<Long, List<InlinePosition>> inlineChains(Collection<Long> addresses) {
        List<String> hexAddresses =
                addresses.stream().distinct().map(Long::toHexString).toList();
        Map<Long, List<InlinePosition>> chains = new HashMap<>();
        if (!hexAddresses.isEmpty()) {
            // The addresses go into a file, because tools run in a sandbox that accepts at most 9,000 arguments.
            Directories.withTemporary(build.directory(), scratch -> {
                Path addressFile = Files.write(scratch.resolve("addresses"), hexAddresses);
                // Print addresses (-a), functions (-f) and inlined calls (-i), one row each (-p).
                String vmlinux = build.vmlinux().toString();
                String output = tools.run(
                                build.directory(),
                                "addr2line",
                                "@" + addressFile,
                                "-a",
                                "-f",
                                "-i",
                                "-p",
                                "-e",
                                vmlinux)
                        .outputOrThrow("addr2line: ");
                parseRows(output, chains);
            });
        }
        return chains;
    }

    private void parseRows(String output, Map<Long, List<InlinePosition>> chains) {
        long address = 0;
        Matcher row = ADDR2LINE_ROW.matcher(output);
        while (row.find()) {
            if (row.group("address") != null) {
                address = hex(row, "address");
            }
            if (!group(row, "line").equals("?")) {
                String pathInTree = build.relative(group(row, "file"));
                SourceLine line = new SourceLine(pathInTree, Integer.parseUnsignedInt(group(row, "line")));
                chains.computeIfAbsent(address, _ -> new ArrayList<>())
                        .add(new InlinePosition(group(row, "function"), line));
            }
        }
    }

    /**
     * Finds where the code of each inlined call starts, by the call's line, for which clang's line table has no entry.
     * The compiler may split a call's code, which then has several starts.
     *
     * @throws SetupException if addr2line fails
     */
    Map<SourceLine, List<Long>> inlinedCalls(SortedSet<Long> statements) {
        Map<Long, List<InlinePosition>> chains = inlineChains(statements);
        Map<SourceLine, List<Long>> starts = new HashMap<>();
        List<InlinePosition> previousCalls = List.of();
        for (long address : statements) {
            // The first position is the statement's own line. The others are the calls through which it was inlined.
            List<InlinePosition> calls =
                    chains.getOrDefault(address, List.of()).stream().skip(1).toList();
            for (InlinePosition call : calls) {
                // The call's code starts here if the previous statement was not part of the same call.
                if (!previousCalls.contains(call)) {
                    starts.computeIfAbsent(call.line, _ -> new ArrayList<>()).add(address);
                }
            }
            previousCalls = calls;
        }
        return starts;
    }

    private static String group(Matcher match, String name) {
        return String.valueOf(match.group(name));
    }

    private static long hex(Matcher match, String name) {
        return Long.parseUnsignedLong(group(match, name), 16);
    }
}
