package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Finds the {@link BasicBlock}s that a patch changes: those whose tokens no old block has, so layout and moves do not
 * count. Nor does a block that runs only with a {@code WARN} or {@code BUG}, which a passing test does not reach.
 */
final class BlockDiff {
    private final List<Integer> firstLinesOfChangedFunctions = new ArrayList<>();

    private final List<SourceFunction> oldFunctions = new ArrayList<>();

    private final List<List<String>> oldBlocks = new ArrayList<>();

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

    boolean isChanged(SourceFunction function) {
        return firstLinesOfChangedFunctions.contains(function.first());
    }

    /** Takes all functions of the patched file, and returns for each the indexes of its changed blocks. */
    List<BitSet> changedBlocksOf(List<SourceFunction> functions) {
        // Each old block matches once. Unchanged functions go first, or a new block of the same text could pass as old.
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

    /** A deleted block cannot run, so the block that used to lead to it counts as changed instead. */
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
                // A deleted "if" needs no help: its condition was part of the previous block, which has therefore
                // changed.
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
