package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A C function with consecutive probes: one for each block, and a last one for a batch, which is a call whose
 * {@code countParameter} is above 1. A header's unchanged function is not reported: its probes only tell whether a
 * changed definition was used.
 */
record ProbedFunction(
        int firstProbe,
        Path file,
        SourceFunction function,
        boolean isChanged,
        boolean isReported,
        List<BasicBlock> blocks,
        BitSet changedBlocks,
        @Nullable String countParameter) {
    int probeOfBlock(int blockIndex) {
        return firstProbe + blockIndex;
    }

    int batchProbe() {
        return firstProbe + blocks.size();
    }

    int probeCount() {
        return blocks.size() + 1;
    }

    String probeCall(int blockIndex) {
        String call = "pt_enter(" + probeOfBlock(blockIndex) + ")";
        boolean isEntry = blockIndex == 0;
        return isEntry && countParameter != null
                ? call + "; if (" + countParameter + " > 1) pt_enter(" + batchProbe() + ")"
                : call;
    }

    /** If so, the patch counts as tested only after a batch. */
    boolean changedCodeUsesCount() {
        String parameter = countParameter;
        return parameter != null
                && changedBlocks.stream()
                        .anyMatch(block -> blocks.get(block).tokens().contains(parameter));
    }

    boolean isSameAs(SourceFunction other) {
        return function.signature().last() == other.signature().last()
                && function.name().equals(other.name());
    }

    /** The function and its place, such as {@code mte_save_tags (mteswap.c:24)}. */
    String label() {
        return function.name() + " (" + file.getFileName() + ":" + function.first() + ")";
    }
}
