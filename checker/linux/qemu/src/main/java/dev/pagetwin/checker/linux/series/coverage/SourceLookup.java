package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.host.SetupException;
import dev.pagetwin.checker.linux.guest.setup.Toolchain;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line.InlinePosition;
import dev.pagetwin.checker.linux.series.coverage.binary.ConditionalBranches;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols.FunctionRange;
import dev.pagetwin.checker.linux.series.coverage.binary.StackFrames;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the source of stack frames and of instructions ({@link Trace#instructionNumber}) in a built kernel. */
public final class SourceLookup {
    private static final Pattern MM_FILE = Pattern.compile("(mm/|fs/|kernel/fork|arch/arm64/(mm/|kernel/mte)).*\\.c");

    private final Build build;
    private final KernelSymbols symbols;
    private final Addr2Line addr2Line;

    public SourceLookup(Build build, Toolchain tools) {
        this.build = build;
        this.symbols = new KernelSymbols(build, tools);
        this.addr2Line = new Addr2Line(build, tools);
    }

    public String withSourceLines(String report) {
        return new StackFrames(symbols, addr2Line).withSourceLines(report);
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

    ConditionalBranches conditionalBranches() {
        return new ConditionalBranches(build, symbols, addr2Line);
    }
}
