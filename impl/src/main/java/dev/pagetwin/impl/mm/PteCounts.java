package dev.pagetwin.impl.mm;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * Counts the PTEs of each kind (mapped, swap entry, migration entry), so that a scan of the page tables can skip ranges
 * without the kind that it looks for. {@link PageTables} keeps all PTEs in one array, and reports each change of a
 * PTE's kind to this class. Throughout, {@code at} is an index into that array.
 *
 * <p>There are counters for each <em>block</em> of 512 PTEs, and for each <em>group</em> of 128 blocks. Each block or
 * group has four consecutive counters, indexed by kind. For example, PTE 600 is in block 1, so it is counted in
 * {@code blocks[4 + SWAP]} if it is a swap entry. The counter for {@link #EMPTY} is updated like the others, to save a
 * branch, but means nothing and is never read.
 */
final class PteCounts {
    /** The kind of {@code pte_none}. */
    private static final int EMPTY = 0;

    /** A PTE that maps a page, which may be the zero page. */
    static final int MAPPED = 1;

    static final int SWAP = 2;
    static final int MIGRATION = 3;

    /** The set that holds only {@link #MAPPED}. A set of kinds is a bit mask, with one bit for each kind. */
    static final int MAPPED_MASK = 1 << MAPPED;

    static final int SWAP_MASK = 1 << SWAP;
    static final int MIGRATION_MASK = 1 << MIGRATION;
    static final int NON_EMPTY_MASK = MAPPED_MASK | SWAP_MASK | MIGRATION_MASK;

    /** log2 of the PTEs per block. */
    static final int BLOCK_SHIFT = 9;

    /** log2 of the PTEs per group. */
    private static final int GROUP_SHIFT = 16;

    /** log2 of the counters per block or group. */
    private static final int KIND_BITS = 2;

    private final short[] blocks;
    private final int[] groups;

    /** Scratch counters for {@link #malformed}, allocated on first use. */
    private @MonotonicNonNull PteCounts recounted;

    PteCounts(int pteCount) {
        // Divide by the size of a block and of a group, rounding up.
        int blockCount = ((pteCount - 1) >> BLOCK_SHIFT) + 1;
        int groupCount = ((pteCount - 1) >> GROUP_SHIFT) + 1;
        blocks = new short[blockCount << KIND_BITS];
        groups = new int[groupCount << KIND_BITS];
    }

    static int kind(long pte) {
        if (pte == PteCodec.NONE) {
            return EMPTY;
        }
        if (PteCodec.isMapped(pte)) {
            return MAPPED;
        }
        // As in Linux, a migration entry looks like a swap entry, but has one of the reserved swap types.
        return PteCodec.swapType(pte) < PteCodec.FIRST_RESERVED_TYPE ? SWAP : MIGRATION;
    }

    /** Accounts for a PTE write. */
    void changed(int at, long oldPte, long newPte) {
        int oldKind = kind(oldPte);
        int newKind = kind(newPte);
        if (oldKind != newKind) {
            changeKind(at, oldKind, newKind, /* count= */ 1);
        }
    }

    /** Records that {@code count} PTEs in the block that contains {@code at} have changed their kind. */
    void changeKind(int at, int oldKind, int newKind, int count) {
        int block = firstCounterOfBlock(at);
        int group = firstCounterOfGroup(at);
        blocks[block + oldKind] -= (short) count;
        blocks[block + newKind] += (short) count;
        groups[group + oldKind] -= count;
        groups[group + newKind] += count;
    }

    /** The index in {@link #blocks} of the four counters for a PTE. Add a kind to select a counter. */
    private static int firstCounterOfBlock(int at) {
        return (at >> BLOCK_SHIFT) << KIND_BITS;
    }

    /** The index in {@link #groups} of the four counters for a PTE. */
    private static int firstCounterOfGroup(int at) {
        return (at >> GROUP_SHIFT) << KIND_BITS;
    }

    /** Computes all counters afresh from the array of PTEs. */
    void recount(long[] ptes) {
        Arrays.fill(blocks, (short) 0);
        Arrays.fill(groups, 0);
        for (int blockStart = 0; blockStart < ptes.length; blockStart += 1 << BLOCK_SHIFT) {
            int mapped = 0;
            int swapped = 0;
            int migrating = 0;
            int end = Math.min(ptes.length, blockStart + (1 << BLOCK_SHIFT));
            for (int at = blockStart; at < end; at++) {
                int kind = kind(ptes[at]);
                mapped += kind == MAPPED ? 1 : 0;
                swapped += kind == SWAP ? 1 : 0;
                migrating += kind == MIGRATION ? 1 : 0;
            }
            changeKind(blockStart, EMPTY, MAPPED, mapped);
            changeKind(blockStart, EMPTY, SWAP, swapped);
            changeKind(blockStart, EMPTY, MIGRATION, migrating);
        }
    }

    /**
     * Skips the blocks that have no PTE of the wanted {@code kinds}. Returns the first index from {@code first} to
     * {@code last} that lies in any other block, or {@code last + 1} if there is no such index.
     */
    int skipEmptyBlocks(int first, int last, int kinds) {
        int at = first;
        while (at <= last) {
            int group = firstCounterOfGroup(at);
            int block = firstCounterOfBlock(at);
            if (!hasAnyOf(groups[group + MAPPED], groups[group + SWAP], groups[group + MIGRATION], kinds)) {
                // Skip to the start of the next group.
                at = ((at >> GROUP_SHIFT) + 1) << GROUP_SHIFT;
            } else if (!hasAnyOf(blocks[block + MAPPED], blocks[block + SWAP], blocks[block + MIGRATION], kinds)) {
                // Skip to the start of the next block.
                at = ((at >> BLOCK_SHIFT) + 1) << BLOCK_SHIFT;
            } else {
                return at;
            }
        }
        return last + 1;
    }

    /** Whether a block or group with these three counts has a PTE whose kind is in the set {@code kinds}. */
    private static boolean hasAnyOf(int mapped, int swap, int migration, int kinds) {
        return ((kinds & MAPPED_MASK) != 0 && mapped != 0)
                || ((kinds & SWAP_MASK) != 0 && swap != 0)
                || ((kinds & MIGRATION_MASK) != 0 && migration != 0);
    }

    /** Checks the counters against a recount of the PTEs. Describes the first wrong counter, or returns "". */
    String malformed(long[] ptes) {
        PteCounts actual = recounted == null ? new PteCounts(ptes.length) : recounted;
        recounted = actual;
        actual.recount(ptes);
        for (int i = 0; i < blocks.length; i++) {
            int kind = i % (1 << KIND_BITS);
            if (kind != EMPTY && blocks[i] != actual.blocks[i]) {
                return "block " + (i >> KIND_BITS) + " of the page tables: counts " + blocks[i] + ", has "
                        + actual.blocks[i];
            }
        }
        for (int i = 0; i < groups.length; i++) {
            int kind = i % (1 << KIND_BITS);
            if (kind != EMPTY && groups[i] != actual.groups[i]) {
                return "group " + (i >> KIND_BITS) + " of the page tables: counts " + groups[i] + ", has "
                        + actual.groups[i];
            }
        }
        return "";
    }
}
