package dev.pagetwin.checker.linux.guest.vm;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.LongStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Records which kernel instructions each call of a test program has run. A call is a system call or a memory access.
 * For the conditional branches in the patch under test, the log also records whether they were taken. Each
 * {@link Trace} has one log.
 *
 * <p>A test program can be paused between two calls, and continued later. The log of the continuation starts with a
 * copy of the earlier log. Except for {@link #allInstructions}, the queries cover only the part since the last pause.
 *
 * <p>The data comes from pagetwin's QEMU plugin, in <em>blocks</em> of consecutive instructions. The plugin reports a
 * block only the first time that it runs after the program was started or continued. Each block or branch outcome is
 * one {@code long}:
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

    /** The packed blocks of one message of the plugin, and the next call to return after they ran, if any. */
    private record CoverageBatch(int call, long[] blocks) {}

    private final List<CoverageBatch> batches = new ArrayList<>();
    /** The number of batches that were copied from the log before the last pause. */
    private int batchesBeforePause;
    /** The result of {@link #allInstructions}; null until that is first called. */
    private @Nullable BitSet cachedInstructions;

    /** Fills this empty log with a copy of the log of a program that has paused. */
    void continueFrom(CoverageLog beforePause) {
        batches.addAll(beforePause.batches);
        batchesBeforePause = batches.size();
    }

    void add(int call, long[] packedBlocks) {
        batches.add(new CoverageBatch(call, packedBlocks));
    }

    /** The instructions of the whole program, including those that ran before a pause. */
    BitSet allInstructions() {
        BitSet executed = cachedInstructions;
        if (executed == null) {
            executed = new BitSet();
            markExecuted(batches, executed);
            cachedInstructions = executed;
        }
        return executed;
    }

    /** Adds the instructions that ran since the last pause to a set. Returns whether the set has grown. */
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

    /** The instructions of the calls {@code first} to {@code last}, inclusive. */
    Code instructionsOfCalls(int first, int last) {
        return Code.of(batchesSincePause(first, last).stream()
                .flatMapToLong(batch -> LongStream.of(batch.blocks()))
                .map(CoverageLog::rangeOf)
                .toArray());
    }

    /** The branch outcomes of the calls {@code first} to {@code last}, inclusive. */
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

    /** Repacks a block into the form that {@link Code} takes: the start in the upper half, and the end in the lower. */
    private static long rangeOf(long block) {
        return ((long) blockStart(block) << Integer.SIZE) | blockEnd(block);
    }

    /** The first instruction of a block. The mask keeps the number in range even if the message is corrupt. */
    private static int blockStart(long block) {
        return (int) block & (Protocol.TEXT_INSTRUCTIONS - 1);
    }

    /** The instruction after the last instruction of a block. */
    private static int blockEnd(long block) {
        return blockStart(block) + blockLength(block);
    }

    private static int blockLength(long block) {
        return (int) (block >>> Integer.SIZE) & LENGTH_MASK;
    }
}
