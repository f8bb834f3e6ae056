package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Translates addresses in a built kernel to source lines, with nm and addr2line.
 *
 * <p>{@link #withLines} adds file and line to the stack frames of a kernel's report, such as {@code
 * unuse_pte+0x1c/0x2a0}. The other methods serve the measurement of coverage. There an instruction is identified by a
 * small number, which {@link Trace#instruction} computes from its address. Consecutive instructions have consecutive
 * numbers.
 *
 * <p>Because of inlining, one address has a <em>chain</em> of source positions. The first is the line in the innermost
 * inlined function, the next is the line that calls that function, and so on. The last position is in the function that
 * owns the address.
 */
public final class Stacks {
    /**
     * A line with a stack frame, such as {@code [ 1.5] pc : unuse_pte+0x1c/0x2a0 (P)}.
     *
     * <p>The group {@code prefix} is {@code [ 1.5] pc : }, which is a timestamp and the name of a register. The group
     * {@code frame} is {@code SYMBOL+OFFSET/SIZE}. A marker such as {@code (P)} may follow. Only the symbol and the
     * offset are required.
     */
    private static final Pattern FRAME = Pattern.compile("(?m)^(?<prefix>(?:\\[[^]\n]*])? *(?:(?<register>pc|lr) : )?)"
            + "(?<frame>(?<symbol>[A-Za-z_][\\w.]*)\\+0x(?<offset>\\p{XDigit}{1,8})"
            + "(?:/0x(?<size>\\p{XDigit}{1,8}))?)(?: \\(\\w+\\))?$");
    /** The program counter in a register dump. The group is its frame. */
    private static final Pattern PC = Pattern.compile("pc : (\\S+)");
    /**
     * A row of addr2line: {@code 0xADDRESS: FUNCTION at FILE:LINE}, or {@code (inlined by) FUNCTION at FILE:LINE} for
     * each further position of the same address.
     */
    private static final Pattern ADDR2LINE_ROW = Pattern.compile(
            "(?m)^(?:0x(?<address>\\p{XDigit}+):| \\(inlined by\\)) (?<function>\\S+) at (?<file>\\S+):(?<line>\\d+|\\?)");
    /** The C files of memory management and of file systems. */
    private static final Pattern MM_FILE = Pattern.compile("(mm/|fs/|kernel/fork|arch/arm64/(mm/|kernel/mte)).*\\.c");

    /**
     * A function. Its {@code size} is the distance to the next symbol, which is how the kernel computes the size in a
     * frame.
     */
    private record Symbol(long address, long size) {
        long end() {
            return address + size;
        }
    }

    /** One position in an address's chain: a line, and the function that it is in. */
    private record Position(String function, SourceLine line) {}

    private final Build build;
    private final Toolchain tools;
    /** The cache of {@link #symbols()}; empty until its first call. */
    private final Map<String, List<Symbol>> symbolsByName = new HashMap<>();

    /** {@code build} is the kernel that printed the reports. */
    public Stacks(Build build, Toolchain tools) {
        this.build = build;
        this.tools = tools;
    }

    /**
     * Adds file and line to each frame of a report. Each inlined function gets an extra line in the report. A frame
     * stays as it is if it does not identify exactly one function.
     */
    public String withLines(String report) {
        try {
            Map<Integer, Long> addresses = frameAddresses(report);
            Map<Long, List<Position>> chains = sourceChains(addresses.values());
            StringBuilder annotated = new StringBuilder();
            Matcher frame = FRAME.matcher(report);
            while (frame.find()) {
                Long address = addresses.get(frame.start());
                List<Position> chain = address == null ? null : chains.get(address);
                if (chain != null) {
                    frame.appendReplacement(annotated, Matcher.quoteReplacement(annotate(frame, chain)));
                }
            }
            return frame.appendTail(annotated).toString();
        } catch (SetupException e) {
            // The kernel's report is useful even without line numbers.
            return report + "\nno line numbers: " + e.getMessage();
        }
    }

    /**
     * Returns the kernel address of each frame. The key is the position in the report's text at which the frame's line
     * starts.
     */
    private Map<Integer, Long> frameAddresses(String report) {
        // Collect the frames that a register dump gives as the program counter. valueOf() is only for the null check.
        Set<String> programCounters = PC.matcher(report)
                .results()
                .map(match -> String.valueOf(match.group(1)))
                .collect(Collectors.toSet());
        Map<Integer, Long> addresses = new HashMap<>();
        Matcher frame = FRAME.matcher(report);
        while (frame.find()) {
            List<Symbol> candidates = candidateFunctions(frame);
            if (candidates.size() == 1) {
                long address = candidates.get(0).address + hex(frame, "offset");
                // arm64 marks the program counter of an exception with (P).
                boolean isProgramCounter = programCounters.contains(group(frame, "frame"))
                        || frame.group().endsWith(" (P)");
                // Any other frame is a return address. Step back to the call, which may be on an earlier line.
                addresses.put(frame.start(), isProgramCounter ? address : address - A64.INSTRUCTION_BYTES);
            }
        }
        return addresses;
    }

    /**
     * Returns the functions that a frame may be in. If several functions have the frame's name, the size in the frame
     * narrows them down.
     */
    private List<Symbol> candidateFunctions(Matcher frame) {
        List<Symbol> named = symbols().getOrDefault(group(frame, "symbol"), List.of());
        if (named.size() < 2 || frame.group("size") == null) {
            return named;
        }
        return named.stream()
                .filter(symbol -> symbol.size == hex(frame, "size"))
                .toList();
    }

    /**
     * Returns a frame with its file and line. A line for each inlined function is put above it, except for the frames
     * in a register dump (pc and lr).
     */
    private static String annotate(Matcher frame, List<Position> chain) {
        StringBuilder text = new StringBuilder();
        if (frame.group("register") == null) {
            List<Position> inlinedFunctions = chain.subList(0, chain.size() - 1);
            for (Position position : inlinedFunctions) {
                text.append(group(frame, "prefix") + position.function + " " + position.line + " [inline]\n");
            }
        }
        return text + frame.group() + " " + outermost(chain);
    }

    /**
     * Finds all conditional branches in the functions that contain one of these instructions.
     *
     * @return the chain of source lines of each branch, innermost first, by the branch's instruction number
     */
    Map<Integer, List<SourceLine>> branchesNear(BitSet instructions) {
        ByteBuffer image = ByteBuffer.wrap(build.imageBytes()).order(ByteOrder.LITTLE_ENDIAN);
        long imageStart = imageStart();
        List<Long> branches = new ArrayList<>();
        for (Symbol function : functions()) {
            // Kernel addresses are negative as longs, so the offsets from the start of the Image are compared instead.
            boolean inImage = function.address - imageStart >= 0 && function.end() - imageStart <= image.limit();
            if (inImage && containsAny(function, instructions)) {
                branches.addAll(conditionalBranches(function, image, imageStart));
            }
        }
        Map<Integer, List<SourceLine>> lines = new HashMap<>();
        for (Map.Entry<Long, List<Position>> branch : sourceChains(branches).entrySet()) {
            List<SourceLine> chain =
                    branch.getValue().stream().map(Position::line).toList();
            lines.put(Trace.instruction(branch.getKey()), chain);
        }
        return lines;
    }

    private static boolean containsAny(Symbol function, BitSet instructions) {
        int first = Trace.instruction(function.address);
        int end = Trace.instruction(function.end());
        return !instructions.get(first, end).isEmpty();
    }

    /** Decodes a function from the Image, and returns the addresses of its conditional branches. */
    private static List<Long> conditionalBranches(Symbol function, ByteBuffer image, long imageStart) {
        List<Long> branches = new ArrayList<>();
        long lastAddress = function.end() - A64.INSTRUCTION_BYTES;
        for (long pc = function.address; pc <= lastAddress; pc += A64.INSTRUCTION_BYTES) {
            if (A64.isConditionalBranch(image.getInt((int) (pc - imageStart)))) {
                branches.add(pc);
            }
        }
        return branches;
    }

    /**
     * Returns the first place in memory management or in a file system that a sequence of instructions passes. Only C
     * files count; see {@link #MM_FILE}.
     *
     * @return a place such as {@code mm/rmap.c:12 in try_to_unmap_one()}; empty if there is none
     * @throws SetupException if nm or addr2line fails
     */
    public String firstInMm(List<Integer> instructions) {
        List<Long> addresses = instructions.stream().map(this::addressOf).toList();
        Map<Long, List<Position>> chains = sourceChains(addresses);
        for (long address : addresses) {
            for (Position position : chains.getOrDefault(address, List.of())) {
                if (MM_FILE.matcher(position.line.path()).matches()) {
                    return position.line + " in " + position.function + "()";
                }
            }
        }
        return "";
    }

    /**
     * Looks up the source files of functions. Each function is given, and keyed in the result, by the number of its
     * first instruction. A function without line numbers is left out.
     *
     * @throws SetupException if nm or addr2line fails
     */
    public Map<Integer, String> files(Set<Integer> functionStarts) {
        List<Long> addresses = functions().stream()
                .map(Symbol::address)
                .filter(address -> functionStarts.contains(Trace.instruction(address)))
                .toList();
        Map<Integer, String> files = new HashMap<>();
        for (Map.Entry<Long, List<Position>> function : sourceChains(addresses).entrySet()) {
            files.put(
                    Trace.instruction(function.getKey()),
                    outermost(function.getValue()).path());
        }
        return files;
    }

    /**
     * Finds the addresses at which the code of each inlined call starts. The compiler may split that code, so one call
     * can have several starts. {@link LineDump} needs these addresses for clang, whose line table has no row for the
     * line of an inlined call.
     *
     * @param statements the addresses at which statements start
     * @return for the line of each inlined call, the addresses at which execution enters the inlined code
     * @throws SetupException if addr2line fails
     */
    Map<SourceLine, List<Long>> inlinedCalls(SortedSet<Long> statements) {
        Map<Long, List<Position>> chains = sourceChains(statements);
        Map<SourceLine, List<Long>> starts = new HashMap<>();
        List<Position> previousCalls = List.of();
        for (long address : statements) {
            // The first position is the statement's own line. The others are the calls through which it was inlined.
            List<Position> calls =
                    chains.getOrDefault(address, List.of()).stream().skip(1).toList();
            for (Position call : calls) {
                // The call's code starts here if the previous statement was not part of the same call.
                if (!previousCalls.contains(call)) {
                    starts.computeIfAbsent(call.line, line -> new ArrayList<>()).add(address);
                }
            }
            previousCalls = calls;
        }
        return starts;
    }

    /** Returns the line in the function that owns an address, outside all inlined functions. */
    private static SourceLine outermost(List<Position> chain) {
        return chain.get(chain.size() - 1).line;
    }

    /** Returns the address of an instruction; the inverse of {@link Trace#instruction}. */
    private long addressOf(int instruction) {
        long imageStart = imageStart();
        return imageStart + (long) A64.INSTRUCTION_BYTES * (instruction - Trace.instruction(imageStart));
    }

    /** Returns the address of the kernel Image's first byte, or 0 if vmlinux lacks that symbol. */
    private long imageStart() {
        List<Symbol> start = symbols().get(ElfSymbol.IMAGE_START);
        return start == null ? 0 : start.get(0).address;
    }

    private List<Symbol> functions() {
        return symbols().values().stream().flatMap(List::stream).toList();
    }

    /** Returns the kernel's functions by name. Several static functions may have the same name. */
    private Map<String, List<Symbol>> symbols() {
        if (!symbolsByName.isEmpty()) {
            return symbolsByName;
        }
        List<ElfSymbol> code = ElfSymbol.parse(run("nm", List.of("--defined-only"))).stream()
                .filter(ElfSymbol::isCode)
                .toList();
        // Each symbol reaches to the next higher start address.
        TreeSet<Long> starts = new TreeSet<>();
        code.forEach(symbol -> starts.add(symbol.address()));
        for (ElfSymbol symbol : code) {
            Long next = starts.higher(symbol.address());
            long size = next == null ? 0 : next - symbol.address();
            symbolsByName
                    .computeIfAbsent(symbol.name(), name -> new ArrayList<>())
                    .add(new Symbol(symbol.address(), size));
        }
        return symbolsByName;
    }

    /** Looks up addresses with addr2line, and returns the chain of positions of each, innermost first. */
    private Map<Long, List<Position>> sourceChains(Collection<Long> addresses) {
        List<String> hexAddresses =
                addresses.stream().distinct().map(Long::toHexString).toList();
        Map<Long, List<Position>> chains = new HashMap<>();
        if (!hexAddresses.isEmpty()) {
            // The addresses go into a file, because the sandbox takes at most 9,000 arguments.
            Directories.withTemporary(build.directory(), scratch -> {
                Path list = Files.write(scratch.resolve("addresses"), hexAddresses);
                // Read the addresses from the file (@). Print addresses (-a), functions (-f) and inlined calls (-i),
                // one row each (-p). -e takes the vmlinux, which run() appends.
                List<String> options = List.of("@" + list, "-a", "-f", "-i", "-p", "-e");
                parseSources(run("addr2line", options), chains);
            });
        }
        return chains;
    }

    /** Adds the rows of addr2line's output to {@code chains}. A row without a line number is skipped. */
    private void parseSources(String output, Map<Long, List<Position>> chains) {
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
                chains.computeIfAbsent(address, absent -> new ArrayList<>())
                        .add(new Position(group(row, "function"), line));
            }
        }
    }

    /** Returns a named group that is known to have matched. */
    private static String group(Matcher match, String name) {
        return String.valueOf(match.group(name));
    }

    private static long hex(Matcher match, String name) {
        return Long.parseUnsignedLong(group(match, name), 16);
    }

    /** Runs one of the binutils, with vmlinux as its last argument. */
    private String run(String tool, List<String> options) {
        String[] arguments = Stream.concat(
                        options.stream(), Stream.of(build.vmlinux().toString()))
                .toArray(String[]::new);
        return tools.run(build.directory(), tool, arguments).orThrow(tool + ": ");
    }
}
