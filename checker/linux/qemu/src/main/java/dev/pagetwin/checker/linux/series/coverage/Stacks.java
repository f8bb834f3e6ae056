package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.coverage.binary.A64;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line.InlinePosition;
import dev.pagetwin.checker.linux.series.coverage.binary.ConditionalBranches;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols.FunctionRange;
import dev.pagetwin.checker.linux.series.coverage.binary.SourceLine;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Adds source lines to the stack traces in a kernel's reports, for the user to read. For example, the frame {@code
 * unuse_pte+0x1c/0x2a0} becomes {@code unuse_pte+0x1c/0x2a0 mm/swapfile.c:2010}.
 *
 * <p>The class also looks up the source of instructions that ran in a test. Such an instruction is given as a number,
 * which {@link Trace#instructionNumber} computes from its address.
 *
 * <p>The <em>inline chain</em> of an address is a list of source positions. It starts in the innermost inlined
 * function, and ends in the real function that contains the address.
 */
public final class Stacks {
    /**
     * A line with a stack frame, such as {@code [ 1.5] pc : unuse_pte+0x1c/0x2a0 (P)}.
     *
     * <p>The group {@code prefix} is {@code [ 1.5] pc : }. It has a timestamp and the name of a register, and both are
     * optional. The group {@code frame} is {@code SYMBOL+OFFSET/SIZE}, where the size is optional. A marker such as
     * {@code (P)} may follow.
     */
    private static final Pattern FRAME = Pattern.compile("(?m)^(?<prefix>"
            + "(?:\\[[^]\n]*])? *" // [ 1.5]
            + "(?:(?<register>pc|lr) : )?)" // pc :
            + "(?<frame>(?<symbol>[A-Za-z_][\\w.]*)" // unuse_pte
            + "\\+0x(?<offset>\\p{XDigit}{1,8})" // +0x1c
            + "(?:/0x(?<size>\\p{XDigit}{1,8}))?)" // /0x2a0
            + "(?: \\(\\w+\\))?$"); // (P)
    /** The program counter in a register dump. The group captures its value, such as {@code unuse_pte+0x1c/0x2a0}. */
    private static final Pattern PROGRAM_COUNTER = Pattern.compile("pc : (\\S+)");
    /** The C files of memory management and of file systems. */
    private static final Pattern MM_FILE = Pattern.compile("(mm/|fs/|kernel/fork|arch/arm64/(mm/|kernel/mte)).*\\.c");

    private final Build build;
    private final KernelSymbols symbols;
    private final Addr2Line addr2Line;

    /** {@code build} is the kernel that printed the reports. */
    public Stacks(Build build, Toolchain tools) {
        this.build = build;
        this.symbols = new KernelSymbols(build, tools);
        this.addr2Line = new Addr2Line(build, tools);
    }

    /**
     * Adds file and line to each frame of a report. Each inlined function gets an extra line in the report. A frame
     * stays as it is if it does not identify exactly one function.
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

    /**
     * Returns the kernel address of each frame. The key is the position in the report's text at which the frame's line
     * starts.
     */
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

    /**
     * Returns the functions that a frame may be in. If several functions have the frame's name, the size in the frame
     * narrows them down.
     */
    private List<FunctionRange> candidateFunctions(Matcher frame) {
        List<FunctionRange> named = symbols.named(group(frame, "symbol"));
        if (named.size() < 2 || frame.group("size") == null) {
            return named;
        }
        return named.stream()
                .filter(symbol -> symbol.size() == hex(frame, "size"))
                .toList();
    }

    /**
     * Returns a frame with its file and line. A line for each inlined function is put above it, except for the frames
     * in a register dump (pc and lr).
     */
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

    /**
     * Returns the first place in memory management or in a file system that a sequence of instructions passes. Only C
     * files count; see {@link #MM_FILE}.
     *
     * @return a place such as {@code mm/rmap.c:12 in try_to_unmap_one()}; empty if there is none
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
     * Looks up the source files of functions. Each function is given, and keyed in the result, by the number of its
     * first instruction. A function without line numbers is left out.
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
            files.put(
                    Trace.instructionNumber(function.getKey()),
                    outermostLine(function.getValue()).path());
        }
        return files;
    }

    /** Returns the search for the kernel's conditional branches, which shares this object's table of symbols. */
    ConditionalBranches conditionalBranches() {
        return new ConditionalBranches(build, symbols, addr2Line);
    }

    /** Returns the line in the real function, outside all inlined functions. */
    private static SourceLine outermostLine(List<InlinePosition> chain) {
        return chain.get(chain.size() - 1).line();
    }

    /** Returns a named group that is known to have matched. */
    private static String group(Matcher match, String name) {
        return String.valueOf(match.group(name));
    }

    private static long hex(Matcher match, String name) {
        return Long.parseUnsignedLong(group(match, name), 16);
    }
}
