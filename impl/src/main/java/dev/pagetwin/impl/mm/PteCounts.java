package dev.pagetwin.impl.mm;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * Counts the PTEs of each kind (mapped, swap entry, migration entry), so that a scan of the page tables can skip ranges
 * without the kind that it looks for. There are counters for each <em>block</em> of 512 PTEs, and for each
 * <em>group</em> of 128 blocks. {@link PageTables} reports every write, and {@code RepCheck} recounts.
 *
 * <p>Each block or group has four consecutive counters, indexed by kind. The counter for {@link #EMPTY} is updated like
 * the others, to save a branch, but means nothing and is never read. Throughout, {@code at} is the index of a PTE.
 */
final class PteCounts {
    /** The kind of {@code pte_none}. */
    private static final int EMPTY = 0;

    /** A present PTE, including the zero page. */
    static final int MAPPED = 1;

    static final int SWAP = 2;
    static final int MIGRATION = 3;

    /** A set of kinds is a bit mask, with one bit for each kind. A scan takes the set that it looks for. */
    static final int MAPPED_MASK = 1 << MAPPED;

    static final int SWAP_MASK = 1 << SWAP;
    static final int MIGRATION_MASK = 1 << MIGRATION;
    static final int ALL = MAPPED_MASK | SWAP_MASK | MIGRATION_MASK;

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

    PteCounts(int words) {
        // Both divisions round up.
        int blockCount = ((words - 1) >> BLOCK_SHIFT) + 1;
        int groupCount = ((words - 1) >> GROUP_SHIFT) + 1;
        blocks = new short[blockCount << KIND_BITS];
        groups = new int[groupCount << KIND_BITS];
    }

    static int kind(long word) {
        if (word == PteCodec.NONE) {
            return EMPTY;
        }
        if (PteCodec.isMapped(word)) {
            return MAPPED;
        }
        return PteCodec.swapType(word) < PteCodec.FIRST_RESERVED_TYPE ? SWAP : MIGRATION;
    }

    /** Accounts for a PTE write. */
    void changed(int at, long oldPte, long newPte) {
        int from = kind(oldPte);
        int to = kind(newPte);
        if (from != to) {
            changeKind(at, from, to, /* count= */ 1);
        }
    }

    /** Accounts for {@code count} PTEs of one block changing kind. */
    void changeKind(int at, int from, int to, int count) {
        int block = firstCounterOfBlock(at);
        int group = firstCounterOfGroup(at);
        blocks[block | from] -= (short) count;
        blocks[block | to] += (short) count;
        groups[group | from] -= count;
        groups[group | to] += count;
    }

    /** The index in {@link #blocks} of the four counters for a PTE. OR it with a kind to select a counter. */
    private static int firstCounterOfBlock(int at) {
        return (at >> BLOCK_SHIFT) << KIND_BITS;
    }

    /** The index in {@link #groups} of the four counters for a PTE. */
    private static int firstCounterOfGroup(int at) {
        return (at >> GROUP_SHIFT) << KIND_BITS;
    }

    /** Recounts all PTEs. */
    void recount(long[] words) {
        Arrays.fill(blocks, (short) 0);
        Arrays.fill(groups, 0);
        for (int from = 0; from < words.length; from += 1 << BLOCK_SHIFT) {
            int mapped = 0;
            int swapped = 0;
            int migrating = 0;
            int end = Math.min(words.length, from + (1 << BLOCK_SHIFT));
            for (int at = from; at < end; at++) {
                int kind = kind(words[at]);
                mapped += kind == MAPPED ? 1 : 0;
                swapped += kind == SWAP ? 1 : 0;
                migrating += kind == MIGRATION ? 1 : 0;
            }
            changeKind(from, EMPTY, MAPPED, mapped);
            changeKind(from, EMPTY, SWAP, swapped);
            changeKind(from, EMPTY, MIGRATION, migrating);
        }
    }

    /** The first index from {@code from} whose block has one of these kinds, or {@code end + 1}. */
    int skipEmptyBlocks(int from, int end, int kinds) {
        int at = from;
        while (at <= end) {
            int group = firstCounterOfGroup(at);
            int block = firstCounterOfBlock(at);
            if (!hasAnyOf(groups[group | MAPPED], groups[group | SWAP], groups[group | MIGRATION], kinds)) {
                // Skip to the start of the next group.
                at = ((at >> GROUP_SHIFT) + 1) << GROUP_SHIFT;
            } else if (!hasAnyOf(blocks[block | MAPPED], blocks[block | SWAP], blocks[block | MIGRATION], kinds)) {
                // Skip to the start of the next block.
                at = ((at >> BLOCK_SHIFT) + 1) << BLOCK_SHIFT;
            } else {
                return at;
            }
        }
        return end + 1;
    }

    /** Whether one of the three counters is not 0 and its kind is in the set {@code kinds}. */
    private static boolean hasAnyOf(int mapped, int swap, int migration, int kinds) {
        return ((kinds & MAPPED_MASK) != 0 && mapped != 0)
                || ((kinds & SWAP_MASK) != 0 && swap != 0)
                || ((kinds & MIGRATION_MASK) != 0 && migration != 0);
    }

    /** Describes an inconsistent counter, or returns an empty string. */
    String malformed(long[] words) {
        PteCounts actual = recounted == null ? new PteCounts(words.length) : recounted;
        recounted = actual;
        actual.recount(words);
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
