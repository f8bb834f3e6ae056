package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.coverage.binary.A64;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line.InlinePosition;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols.FunctionRange;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the source of stack frames and of instructions ({@link Trace#instructionNumber}) in a built kernel. */
public final class SourceLookup {
    private static final Pattern MM_FILE = Pattern.compile("(mm/|fs/|kernel/fork|arch/arm64/(mm/|kernel/mte)).*\\.c");

    /** A line with a stack frame, such as {@code [ 1.5] pc : unuse_pte+0x1c/0x2a0 (P)}. */
    private static final Pattern FRAME = Pattern.compile("(?m)^(?<prefix>"
            + "(?:\\[[^]\n]*])? *" // [ 1.5]
            + "(?:(?<register>pc|lr) : )?)" // pc :
            + "(?<frame>(?<symbol>[A-Za-z_][\\w.]*)" // unuse_pte
            + "\\+0x(?<offset>\\p{XDigit}{1,8})" // +0x1c
            + "(?:/0x(?<size>\\p{XDigit}{1,8}))?)" // /0x2a0
            + "(?: \\(\\w+\\))?$"); // (P)

    private static final Pattern PROGRAM_COUNTER = Pattern.compile("pc : (\\S+)");

    private final Build build;
    private final KernelSymbols symbols;
    private final Addr2Line addr2Line;

    public SourceLookup(Build build, Toolchain tools) {
        this.build = build;
        this.symbols = new KernelSymbols(build, tools);
        this.addr2Line = new Addr2Line(build, tools);
    }

    /**
     * Returns a place such as {@code mm/rmap.c:12 in try_to_unmap_one()}, or an empty text.
     *
     * @throws SetupException if nm or addr2line fails
     */
    public String firstPlaceInMmOrFs(List<Integer> instructions) {
        List<Long> addresses = instructions.stream().map(symbols::addressOf).toList();
        Map<Long, List<InlinePosition>> chains = addr2Line.inlineChains(addresses);
        for (long address : addresses) {
            for (InlinePosition position : chains.getOrDefault(address, List.of())) {
                if (MM_FILE.matcher(position.line().path()).matches()) {
                    return position.line() + " in " + position.function() + "()";
                }
            }
        }
        return "";
    }

    /**
     * The key is the number of a function's first instruction. A function without line numbers is left out.
     *
     * @throws SetupException if nm or addr2line fails
     */
    public Map<Integer, String> filesOfFunctions(Set<Integer> functionStarts) {
        List<Long> addresses = symbols.functions().stream()
                .map(FunctionRange::address)
                .filter(address -> functionStarts.contains(Trace.instructionNumber(address)))
                .toList();
        Map<Integer, String> files = new HashMap<>();
        for (Map.Entry<Long, List<InlinePosition>> function :
                addr2Line.inlineChains(addresses).entrySet()) {
            List<InlinePosition> chain = function.getValue();
            InlinePosition inRealFunction = chain.getLast();
            files.put(
                    Trace.instructionNumber(function.getKey()),
                    inRealFunction.line().path());
        }
        return files;
    }

    /**
     * Adds source lines to the stack frames in a kernel's report: {@code unuse_pte+0x1c/0x2a0} becomes
     * {@code unuse_pte+0x1c/0x2a0 mm/swapfile.c:2010}. Each inlined function gets an extra line. A frame that does not
     * identify exactly one function stays as it is.
     */
    public String withSourceLines(String report) {
        try {
            Map<Integer, Long> addresses = frameAddresses(report);
            Map<Long, List<InlinePosition>> chains = addr2Line.inlineChains(addresses.values());
            StringBuilder annotated = new StringBuilder();
            Matcher frame = FRAME.matcher(report);
            while (frame.find()) {
                Long address = addresses.get(frame.start());
                List<InlinePosition> chain = address == null ? null : chains.get(address);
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

    /** The key is the position in the text at which the frame's line starts. */
    private Map<Integer, Long> frameAddresses(String report) {
        Set<String> programCounters = PROGRAM_COUNTER
                .matcher(report)
                .results()
                .map(match -> String.valueOf(match.group(1)))
                .collect(Collectors.toSet());
        Map<Integer, Long> addresses = new HashMap<>();
        Matcher frame = FRAME.matcher(report);
        while (frame.find()) {
            List<FunctionRange> candidates = candidateFunctions(frame);
            if (candidates.size() == 1) {
                long address = candidates.get(0).address() + hex(frame, "offset");
                // arm64 marks the program counter of an exception with (P).
                boolean isProgramCounter = programCounters.contains(group(frame, "frame"))
                        || frame.group().endsWith(" (P)");
                // Any other frame is a return address. Step back to the call, which may be on an earlier line.
                addresses.put(frame.start(), isProgramCounter ? address : address - A64.INSTRUCTION_BYTES);
            }
        }
        return addresses;
    }

    private List<FunctionRange> candidateFunctions(Matcher frame) {
        List<FunctionRange> named = symbols.named(group(frame, "symbol"));
        if (named.size() < 2 || frame.group("size") == null) {
            return named;
        }
        return named.stream()
                .filter(symbol -> symbol.size() == hex(frame, "size"))
                .toList();
    }

    private static String annotate(Matcher frame, List<InlinePosition> chain) {
        StringBuilder text = new StringBuilder();
        if (frame.group("register") == null) {
            List<InlinePosition> inlinedFunctions = chain.subList(0, chain.size() - 1);
            for (InlinePosition position : inlinedFunctions) {
                text.append(group(frame, "prefix") + position.function() + " " + position.line() + " [inline]\n");
            }
        }
        return text + frame.group() + " " + outermostLine(chain);
    }

    private static SourceLine outermostLine(List<InlinePosition> chain) {
        return chain.getLast().line();
    }

    private static String group(Matcher match, String name) {
        return String.valueOf(match.group(name));
    }

    private static long hex(Matcher match, String name) {
        return Long.parseUnsignedLong(group(match, name), 16);
    }

    /**
     * Maps each conditional branch's instruction number to its own line, followed by the inlined calls, innermost
     * first.
     */
    Map<Integer, List<SourceLine>> branchesInFunctionsContaining(BitSet instructions) {
        ByteBuffer image = ByteBuffer.wrap(build.imageBytes()).order(ByteOrder.LITTLE_ENDIAN);
        long imageStart = symbols.imageStart();
        List<Long> branches = new ArrayList<>();
        for (FunctionRange function : symbols.functions()) {
            long startOffset = function.address() - imageStart;
            long endOffset = function.end() - imageStart;
            boolean inImage = startOffset >= 0 && endOffset <= image.limit();
            if (inImage && containsAny(function, instructions)) {
                branches.addAll(conditionalBranches(function, image, imageStart));
            }
        }
        Map<Integer, List<SourceLine>> lines = new HashMap<>();
        for (Map.Entry<Long, List<InlinePosition>> branch :
                addr2Line.inlineChains(branches).entrySet()) {
            List<SourceLine> chain =
                    branch.getValue().stream().map(InlinePosition::line).toList();
            lines.put(Trace.instructionNumber(branch.getKey()), chain);
        }
        return lines;
    }

    private static boolean containsAny(FunctionRange function, BitSet instructions) {
        int first = Trace.instructionNumber(function.address());
        int end = Trace.instructionNumber(function.end());
        return !instructions.get(first, end).isEmpty();
    }

    private static List<Long> conditionalBranches(FunctionRange function, ByteBuffer image, long imageStart) {
        List<Long> branches = new ArrayList<>();
        long lastAddress = function.end() - A64.INSTRUCTION_BYTES;
        for (long pc = function.address(); pc <= lastAddress; pc += A64.INSTRUCTION_BYTES) {
            if (A64.isConditionalBranch(image.getInt((int) (pc - imageStart)))) {
                branches.add(pc);
            }
        }
        return branches;
    }
}
