package dev.pagetwin.checker.linux.guest.vm;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.LongStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel instructions that each call has run, and the outcomes of the patch's branches.
 *
 * <p>Except for {@link #allInstructions}, the queries cover only the part since the last pause.
 *
 * <p>The plugin reports a block of instructions only the first time that it runs after a start or a pause. Each block
 * or branch outcome is one {@code long}:
 *
 * <pre>
 *                   bits 0 to 31              bits 32 to 63
 * a block           its first instruction     its length, from 1 to 65535
 * a branch outcome  the branch's instruction  Protocol.BRANCH_TAKEN or BRANCH_NOT_TAKEN, whose low 16 bits are 0
 * </pre>
 *
 * <p>So a branch outcome reads as a block of length 0, which covers no instruction.
 */
final class CoverageLog {
    private static final int LENGTH_MASK = 0xffff;

    /** {@code call} is the next to return after the blocks ran, if any. */
    private record CoverageBatch(int call, long[] blocks) {}

    private final List<CoverageBatch> batches = new ArrayList<>();
    private int batchesBeforePause;
    private @Nullable BitSet cachedInstructions;

    void continueFrom(CoverageLog beforePause) {
        batches.addAll(beforePause.batches);
        batchesBeforePause = batches.size();
    }

    void add(int call, long[] packedBlocks) {
        batches.add(new CoverageBatch(call, packedBlocks));
    }

    BitSet allInstructions() {
        BitSet executed = cachedInstructions;
        if (executed == null) {
            executed = new BitSet();
            markExecuted(batches, executed);
            cachedInstructions = executed;
        }
        return executed;
    }

    /** Returns whether the set has grown. */
    boolean markExecutedSincePause(BitSet executed) {
        return markExecuted(batchesSincePause(), executed);
    }

    private static boolean markExecuted(List<CoverageBatch> batches, BitSet executed) {
        boolean added = false;
        for (CoverageBatch batch : batches) {
            for (long block : batch.blocks()) {
                boolean hasNewInstruction = executed.nextClearBit(blockStart(block)) < blockEnd(block);
                if (hasNewInstruction) {
                    executed.set(blockStart(block), blockEnd(block));
                    added = true;
                }
            }
        }
        return added;
    }

    /** {@code last} is inclusive. */
    Code instructionsOfCalls(int first, int last) {
        return Code.of(batchesSincePause(first, last).stream()
                .flatMapToLong(batch -> LongStream.of(batch.blocks()))
                .map(CoverageLog::rangeOf)
                .toArray());
    }

    /** {@code last} is inclusive. */
    List<Trace.Branch> branchesOfCalls(int first, int last) {
        List<Trace.Branch> branches = new ArrayList<>();
        for (CoverageBatch batch : batchesSincePause(first, last)) {
            for (long block : batch.blocks()) {
                boolean isBranchOutcome = blockLength(block) == 0;
                if (isBranchOutcome) {
                    boolean taken = (block >>> Integer.SIZE) == Protocol.BRANCH_TAKEN;
                    branches.add(new Trace.Branch(blockStart(block), taken));
                }
            }
        }
        return branches;
    }

    private List<CoverageBatch> batchesSincePause() {
        return batches.subList(batchesBeforePause, batches.size());
    }

    private List<CoverageBatch> batchesSincePause(int first, int last) {
        return batchesSincePause().stream()
                .filter(batch -> first <= batch.call() && batch.call() <= last)
                .toList();
    }

    private static long rangeOf(long block) {
        return ((long) blockStart(block) << Integer.SIZE) | blockEnd(block);
    }

    /** The mask keeps the number in range even if the message is corrupt. */
    private static int blockStart(long block) {
        return (int) block & (Protocol.TEXT_INSTRUCTIONS - 1);
    }

    private static int blockEnd(long block) {
        return blockStart(block) + blockLength(block);
    }

    private static int blockLength(long block) {
        return (int) (block >>> Integer.SIZE) & LENGTH_MASK;
    }
}
