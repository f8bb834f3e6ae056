package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import java.util.Arrays;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/**
 * Counts the PTEs of each kind, so that a scan of the page tables can skip ranges without the kind that it looks for.
 * {@code at} is an index into the one array of {@link PageTables}.
 *
 * <p>There are counters for each {@link Threshold#PTE_BLOCK}, and for each {@link Threshold#PTE_GROUP}.
 * Each block or group has four
 * consecutive counters, indexed by kind. The counter for {@link #EMPTY} is updated like the others, to save a branch,
 * but means nothing and is never read.
 */
final class PteCounts {
    /** The kind of {@code pte_none}. */
    private static final int EMPTY = 0;

    /** A PTE that maps a page, which may be the zero page. */
    static final int MAPPED = 1;

    static final int SWAP = 2;
    static final int MIGRATION = 3;

    /** A set of kinds is a bit mask, with one bit for each kind. */
    static final int MAPPED_MASK = 1 << MAPPED;

    static final int SWAP_MASK = 1 << SWAP;
    static final int MIGRATION_MASK = 1 << MIGRATION;
    static final int NON_EMPTY_MASK = MAPPED_MASK | SWAP_MASK | MIGRATION_MASK;

    private static final int KIND_BITS = 2;

    private final Thresholds thresholds;
    private final int blockShift;
    private final int groupShift;
    private final short[] blocks;
    private final int[] groups;

    // Migration entries are few and short-lived. All of them lie within these bounds.
    private int migrationEntries;
    private int lowestMigration = Integer.MAX_VALUE;
    private int highestMigration = -1;

    private @MonotonicNonNull PteCounts recounted;

    PteCounts(int pteCount, Thresholds thresholds) {
        this.thresholds = thresholds;
        blockShift = thresholds.log2Of(Threshold.PTE_BLOCK);
        groupShift = blockShift + thresholds.log2Of(Threshold.PTE_GROUP);
        int blockCount = ((pteCount - 1) >> blockShift) + 1;
        int groupCount = ((pteCount - 1) >> groupShift) + 1;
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

    void changed(int at, long oldPte, long newPte) {
        int oldKind = kind(oldPte);
        int newKind = kind(newPte);
        if (oldKind != newKind) {
            changeKind(at, oldKind, newKind, /* count= */ 1);
            if (newKind == MIGRATION) {
                addMigrationEntry(at);
            } else if (oldKind == MIGRATION && --migrationEntries == 0) {
                forgetMigrationEntries();
            }
        }
    }

    private void addMigrationEntry(int at) {
        migrationEntries++;
        lowestMigration = Math.min(lowestMigration, at);
        highestMigration = Math.max(highestMigration, at);
    }

    private void forgetMigrationEntries() {
        migrationEntries = 0;
        lowestMigration = Integer.MAX_VALUE;
        highestMigration = -1;
    }

    int lowestMigration() {
        return lowestMigration;
    }

    int highestMigration() {
        return highestMigration;
    }

    /** Not for migration entries, unless the caller keeps their bounds. */
    void changeKind(int at, int oldKind, int newKind, int count) {
        int block = firstCounterOfBlock(at);
        int group = firstCounterOfGroup(at);
        blocks[block + oldKind] -= (short) count;
        blocks[block + newKind] += (short) count;
        groups[group + oldKind] -= count;
        groups[group + newKind] += count;
    }

    private int firstCounterOfBlock(int at) {
        return (at >> blockShift) << KIND_BITS;
    }

    private int firstCounterOfGroup(int at) {
        return (at >> groupShift) << KIND_BITS;
    }

    int lastOfBlock(int at) {
        return at | (1 << blockShift) - 1;
    }

    void recount(long[] ptes) {
        Arrays.fill(blocks, (short) 0);
        Arrays.fill(groups, 0);
        forgetMigrationEntries();
        for (int blockStart = 0; blockStart < ptes.length; blockStart += 1 << blockShift) {
            int mapped = 0;
            int swapped = 0;
            int migrating = 0;
            int end = Math.min(ptes.length, blockStart + (1 << blockShift));
            for (int at = blockStart; at < end; at++) {
                int kind = kind(ptes[at]);
                mapped += kind == MAPPED ? 1 : 0;
                swapped += kind == SWAP ? 1 : 0;
                if (kind == MIGRATION) {
                    migrating++;
                    addMigrationEntry(at);
                }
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
                thresholds.reach(Threshold.PTE_GROUP, /* isAbove= */ true);
                at = ((at >> groupShift) + 1) << groupShift;
            } else if (!hasAnyOf(blocks[block + MAPPED], blocks[block + SWAP], blocks[block + MIGRATION], kinds)) {
                thresholds.reach(Threshold.PTE_GROUP, /* isAbove= */ false);
                at = lastOfBlock(at) + 1;
            } else {
                return at;
            }
        }
        return last + 1;
    }

    private static boolean hasAnyOf(int mapped, int swap, int migration, int kinds) {
        return ((kinds & MAPPED_MASK) != 0 && mapped != 0)
                || ((kinds & SWAP_MASK) != 0 && swap != 0)
                || ((kinds & MIGRATION_MASK) != 0 && migration != 0);
    }

    String malformed(long[] ptes) {
        PteCounts actual = recounted == null ? new PteCounts(ptes.length, thresholds) : recounted;
        recounted = actual;
        actual.recount(ptes);
        if (migrationEntries != actual.migrationEntries
                || lowestMigration > actual.lowestMigration
                || highestMigration < actual.highestMigration) {
            return "page tables: the count or the bounds of migration entries are wrong";
        }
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
