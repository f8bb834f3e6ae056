package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Finds the {@link BasicBlock}s of one C file that the user's patch changes. These blocks must run for the patch to
 * count as tested.
 *
 * <p>A block is changed if the old file has no block with the same tokens. So layout does not matter, and a block that
 * was only moved is not changed. A block that runs only with a {@code WARN} or {@code BUG} never counts as changed,
 * since a passing test normally does not reach it. For deleted blocks, see {@link #blocksBeforeDeletions}.
 */
final class BlockDiff {
    /** The first line of each function that the patch adds or changes. */
    private final List<Integer> firstLinesOfChangedFunctions = new ArrayList<>();

    /** The functions before the patch. */
    private final List<SourceFunction> oldFunctions = new ArrayList<>();

    /** The tokens of each block before the patch. */
    private final List<List<String>> oldBlocks = new ArrayList<>();

    /** Takes the changes of {@code file} from those of the whole patch. */
    BlockDiff(List<PatchedSources.Change> changes, Path file) {
        for (PatchedSources.Change change : changes) {
            if (change.patchedCopy().equals(file)) {
                for (SourceFunction function : change.changedFunctions()) {
                    firstLinesOfChangedFunctions.add(function.first());
                }
                oldFunctions.addAll(change.before().functions());
                oldBlocks.addAll(change.oldBlocks());
            }
        }
    }

    /** Whether the patch adds or changes this function of the patched file. */
    boolean isChanged(SourceFunction function) {
        return firstLinesOfChangedFunctions.contains(function.first());
    }

    /** Takes all functions of the patched file, and returns for each the indexes of its changed blocks. */
    List<BitSet> changedBlocksOf(List<SourceFunction> functions) {
        // Each old block can match only once. The unchanged functions take theirs first. Otherwise a new block could
        // match one of these by having the same text, and be mistaken for old code.
        List<List<String>> unmatchedOldBlocks = new ArrayList<>(oldBlocks);
        for (SourceFunction function : functions) {
            if (!isChanged(function)) {
                BlockSplitter.split(function).forEach(block -> unmatchedOldBlocks.remove(block.tokens()));
            }
        }

        List<BitSet> changedByFunction = new ArrayList<>();
        for (SourceFunction function : functions) {
            BitSet changed = new BitSet();
            if (isChanged(function)) {
                List<BasicBlock> blocks = BlockSplitter.split(function);
                for (int i = 0; i < blocks.size(); i++) {
                    boolean existedBefore =
                            unmatchedOldBlocks.remove(blocks.get(i).tokens());
                    changed.set(i, !existedBefore && !blocks.get(i).runsOnlyWithWarnOrBug());
                }
                changed.or(blocksBeforeDeletions(function.name(), blocks));
            }
            changedByFunction.add(changed);
        }
        return changedByFunction;
    }

    /**
     * A deleted block cannot run, so the block that used to lead to it counts as changed instead. For example, if the
     * patch deletes {@code c();} from {@code a(); if (x) b(); c();}, then {@code a(); if (x)} must run. Returns the
     * indexes of such blocks among a function's {@code newBlocks}.
     */
    private BitSet blocksBeforeDeletions(String functionName, List<BasicBlock> newBlocks) {
        BitSet found = new BitSet();
        List<List<String>> newTokens =
                newBlocks.stream().map(BasicBlock::tokens).toList();
        for (SourceFunction oldFunction : oldFunctions) {
            if (!oldFunction.name().equals(functionName)) {
                continue;
            }
            List<BasicBlock> before = BlockSplitter.split(oldFunction);
            // Block 0 is the function's entry, to which no block leads.
            for (int i = 1; i < before.size(); i++) {
                boolean isDeleted = !newTokens.contains(before.get(i).tokens());
                // Skip a block with a guard: a condition or label in front of it. A deleted "if" needs no help here,
                // because its condition was part of the previous block, which has therefore changed.
                if (isDeleted && before.get(i).guard().isEmpty()) {
                    BasicBlock leading = BasicBlock.leadingTo(before, i);
                    int newIndex = newTokens.indexOf(leading.tokens());
                    if (newIndex >= 0 && !leading.runsOnlyWithWarnOrBug()) {
                        found.set(newIndex);
                    }
                }
            }
        }
        return found;
    }
}
