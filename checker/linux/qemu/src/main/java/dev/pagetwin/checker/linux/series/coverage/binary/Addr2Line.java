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

/**
 * Translates addresses of a built kernel to source lines, by running addr2line.
 *
 * <p>Because of inlining, one address has a chain of source positions. If {@code f()} calls {@code g()}, which is
 * inlined, then an address in the code of {@code g()} has two: the line in {@code g()}, followed by the line of the
 * call in {@code f()}.
 */
public record Addr2Line(Build build, Toolchain tools) {
    /**
     * A row of addr2line: {@code 0xADDRESS: FUNCTION at FILE:LINE}, or {@code (inlined by) FUNCTION at FILE:LINE} for
     * each further position of the same address.
     */
    private static final Pattern ADDR2LINE_ROW = Pattern.compile(
            "(?m)^(?:0x(?<address>\\p{XDigit}+):| \\(inlined by\\)) (?<function>\\S+) at (?<file>\\S+):(?<line>\\d+|\\?)");

    /** One position in the chain of an address: a line, and the function that contains it. */
    public record InlinePosition(String function, SourceLine line) {}

    /** Returns the chain of positions of each address, innermost first. An address without any line is left out. */
    public Map<Long, List<InlinePosition>> inlineChains(Collection<Long> addresses) {
        List<String> hexAddresses =
                addresses.stream().distinct().map(Long::toHexString).toList();
        Map<Long, List<InlinePosition>> chains = new HashMap<>();
        if (!hexAddresses.isEmpty()) {
            // The addresses go into a file, because tools run in a sandbox that accepts at most 9,000 arguments.
            Directories.withTemporary(build.directory(), scratch -> {
                Path addressFile = Files.write(scratch.resolve("addresses"), hexAddresses);
                // Read the addresses from the file (@). Print addresses (-a), functions (-f) and inlined calls (-i),
                // one row each (-p). -e names the executable.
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

    /** Adds the rows of addr2line's output to {@code chains}. A row without a line number is skipped. */
    private void parseRows(String output, Map<Long, List<InlinePosition>> chains) {
        long address = 0;
        Matcher row = ADDR2LINE_ROW.matcher(output);
        while (row.find()) {
            // An "(inlined by)" row has no address, and belongs to the address of the row before it.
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
     * Finds the addresses at which the code of each inlined call starts. {@link LineDump} needs them for clang, whose
     * line table has no entry for the line of an inlined call.
     *
     * <p>The compiler may split the code of a call. For example, if statements 1, 2 and 5 in address order come from
     * the same inlined call, then that call starts at statements 1 and 5.
     *
     * @param statements the addresses at which statements start
     * @return for the line of each inlined call, the addresses at which execution enters the inlined code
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

    /** Returns a named group that is known to have matched. */
    private static String group(Matcher match, String name) {
        return String.valueOf(match.group(name));
    }

    private static long hex(Matcher match, String name) {
        return Long.parseUnsignedLong(group(match, name), 16);
    }
}
