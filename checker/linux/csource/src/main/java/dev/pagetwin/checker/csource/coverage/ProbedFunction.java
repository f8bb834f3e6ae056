package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A C function whose coverage is measured. A <em>probe</em> is a call {@code pt_enter(number)} that pagetwin inserts,
 * and that records its number when it runs.
 *
 * <p>The function has one probe for each basic block. If it has a count parameter, one more probe fires for a
 * <em>batch</em>: a call whose count is above 1. The probes have consecutive numbers, and the last number is always
 * reserved for a batch.
 *
 * @param firstProbe the number of the probe at the function's entry
 * @param isChanged whether the patch adds or changes the function
 * @param isReported whether reports mention the function. An unchanged function of a header is not reported. It gets
 *     probes only so that we can tell whether it has used a macro or variable that the patch changes
 * @param changedBlocks the indices of the blocks that count as changed by the patch: see {@link BlockDiff}
 * @param countParameter the name of the parameter that counts pages or PTEs; null if there is none, or if the function
 *     is static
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

    /** The C text of a block's probe. The entry block also has the probe for a batch, if there is one. */
    String probeCall(int blockIndex) {
        String call = "pt_enter(" + probeOfBlock(blockIndex) + ")";
        boolean isEntry = blockIndex == 0;
        return isEntry && countParameter != null
                ? call + "; if (" + countParameter + " > 1) pt_enter(" + batchProbe() + ")"
                : call;
    }

    /** Whether a changed block mentions the count parameter. If so, the patch counts as tested only after a batch. */
    boolean changedCodeUsesCount() {
        String parameter = countParameter;
        return parameter != null
                && changedBlocks.stream()
                        .anyMatch(block -> blocks.get(block).tokens().contains(parameter));
    }

    /** Whether {@code other}, from another parse of the file, is the same function: same name, same line. */
    boolean isSameAs(SourceFunction other) {
        return function.signature().last() == other.signature().last()
                && function.name().equals(other.name());
    }

    /** The function and its place, such as {@code mte_save_tags (mteswap.c:24)}. */
    String label() {
        return function.name() + " (" + file.getFileName() + ":" + function.first() + ")";
    }
}
