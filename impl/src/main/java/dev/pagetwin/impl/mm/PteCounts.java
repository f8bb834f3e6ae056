package dev.pagetwin.impl.mm;

import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * Counts PTEs by kind, per block of 512 PTEs and per group of 128 blocks, so that scans skip empty ranges.
 * {@link PageTables} reports every write; {@code RepCheck} recounts.
 */
final class PteCounts {
    /** A present PTE, including the zero page. */
    static final int MAPPED = 1;

    static final int SWAP = 2;
    static final int MIGRATION = 3;

    /** Bit masks of PTE kinds. */
    static final int MAPPED_ONES = 1 << MAPPED;

    static final int SWAP_ONES = 1 << SWAP;
    static final int MIGRATION_ONES = 1 << MIGRATION;
    static final int ALL = MAPPED_ONES | SWAP_ONES | MIGRATION_ONES;

    /** log2 of the PTEs per block. */
    static final int BLOCK = 9;

    private static final int GROUP = 16;
    private static final int KINDS = 2;

    private final short[] blocks;
    private final int[] groups;

    /** Scratch counters for {@link #malformed}, allocated on first use. */
    private @MonotonicNonNull PteCounts recounted;

    PteCounts(int words) {
        blocks = new short[((words - 1 >> BLOCK) + 1) << KINDS];
        groups = new int[((words - 1 >> GROUP) + 1) << KINDS];
    }

    static int kind(long word) {
        if (word == PteCodec.NONE) {
            return 0;
        }
        if (PteCodec.isMapped(word)) {
            return MAPPED;
        }
        return PteCodec.swapType(word) < PteCodec.FIRST_RESERVED_TYPE ? SWAP : MIGRATION;
    }

    /** Accounts for a PTE write. */
    void changed(int at, long was, long now) {
        int from = kind(was);
        int to = kind(now);
        if (from != to) {
            moved(at, from, to, 1);
        }
    }

    /** Accounts for {@code count} PTEs of one block changing kind. */
    void moved(int at, int from, int to, int count) {
        int block = at >> BLOCK << KINDS;
        int group = at >> GROUP << KINDS;
        blocks[block | from] -= (short) count;
        blocks[block | to] += (short) count;
        groups[group | from] -= count;
        groups[group | to] += count;
    }

    /** Recounts all PTEs. */
    void recount(long[] words) {
        Arrays.fill(blocks, (short) 0);
        Arrays.fill(groups, 0);
        for (int from = 0; from < words.length; from += 1 << BLOCK) {
            int mapped = 0;
            int swapped = 0;
            int migrating = 0;
            int end = Math.min(words.length, from + (1 << BLOCK));
            for (int at = from; at < end; at++) {
                int kind = kind(words[at]);
                mapped += kind == MAPPED ? 1 : 0;
                swapped += kind == SWAP ? 1 : 0;
                migrating += kind == MIGRATION ? 1 : 0;
            }
            moved(from, 0, MAPPED, mapped);
            moved(from, 0, SWAP, swapped);
            moved(from, 0, MIGRATION, migrating);
        }
    }

    /** The first index from {@code from} whose block has one of these kinds, or {@code end + 1}. */
    int next(int from, int end, int kinds) {
        int at = from;
        while (at <= end) {
            int group = at >> GROUP << KINDS;
            int block = at >> BLOCK << KINDS;
            if (!has(groups[group | MAPPED], groups[group | SWAP], groups[group | MIGRATION], kinds)) {
                at = (at >> GROUP) + 1 << GROUP;
            } else if (!has(blocks[block | MAPPED], blocks[block | SWAP], blocks[block | MIGRATION], kinds)) {
                at = (at >> BLOCK) + 1 << BLOCK;
            } else {
                return at;
            }
        }
        return end + 1;
    }

    private static boolean has(int mapped, int swap, int migration, int kinds) {
        return ((kinds & MAPPED_ONES) != 0 && mapped != 0)
                || ((kinds & SWAP_ONES) != 0 && swap != 0)
                || ((kinds & MIGRATION_ONES) != 0 && migration != 0);
    }

    /** Describes an inconsistent counter, or returns an empty string. */
    String malformed(long[] words) {
        PteCounts own = recounted == null ? new PteCounts(words.length) : recounted;
        recounted = own;
        own.recount(words);
        for (int i = 0; i < blocks.length; i++) {
            if ((i & 3) != 0 && blocks[i] != own.blocks[i]) {
                return "block " + (i >> KINDS) + " of the page tables: counts " + blocks[i] + ", has " + own.blocks[i];
            }
        }
        for (int i = 0; i < groups.length; i++) {
            if ((i & 3) != 0 && groups[i] != own.groups[i]) {
                return "group " + (i >> KINDS) + " of the page tables: counts " + groups[i] + ", has " + own.groups[i];
            }
        }
        return "";
    }
}
