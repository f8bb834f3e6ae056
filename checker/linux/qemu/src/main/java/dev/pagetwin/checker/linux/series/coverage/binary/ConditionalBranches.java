package dev.pagetwin.checker.linux.series.coverage.binary;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.series.coverage.binary.Addr2Line.InlinePosition;
import dev.pagetwin.checker.linux.series.coverage.binary.KernelSymbols.FunctionRange;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Decodes the conditional branches of a kernel's Image, and finds their source lines. */
public record ConditionalBranches(Build build, KernelSymbols symbols, Addr2Line addr2Line) {
    /** Maps each branch's instruction number to its own line, followed by the inlined calls, innermost first. */
    public Map<Integer, List<SourceLine>> inFunctionsContaining(BitSet instructions) {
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
