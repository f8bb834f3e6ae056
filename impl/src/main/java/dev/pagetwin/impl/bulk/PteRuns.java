package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.Thresholds;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Set;

/**
 * The base class of the fast paths of {@link Bulk}. They write the arrays of PTEs and frames directly.
 *
 * <p>Each call of a fast path processes one run, a sequence of consecutive ordinary PTEs, and returns its length. If
 * that is 0, {@link Bulk} takes a single step instead. An ordinary PTE is a swap entry, or maps an order-0 folio. PMD
 * mappings, migration entries and the zero page are not ordinary, and only fork and zap know large folios. Most fast
 * paths work alike:
 *
 * <ol>
 *   <li>They read once what cannot change during the run, such as the VMA flags and whether any page is pinned.
 *   <li>A <em>fast loop</em> handles the most common case, without calling an arch hook. It runs only if the arch code
 *       gives {@link Guarantee}s that make the hooks unnecessary.
 *   <li>Where the fast loop stops, a method such as {@code forkOne} or {@code zapOne} handles one PTE with all checks
 *       and hooks, and the fast loop resumes. If that method refuses the PTE too, the run ends.
 *   <li>They update the PTE counters. The page tables count the present PTEs and the swap entries in each block of
 *       {@link Threshold#PTE_BLOCK} PTEs. A run never leaves its block, so one update suffices.
 * </ol>
 *
 * <p>The result equals that of the single steps, because no other thread runs meanwhile. In all subclasses,
 * {@code at} is an index into {@link #ptes}, and {@code max} limits the length of the run.
 */
abstract class PteRuns {
    final Core k;

    final PageTables tables;
    final Frames frames;
    final SwapMap swap;

    /** The raw PTEs of all address spaces: the array inside {@link #tables}. */
    final long[] ptes;

    /** The packed {@code struct page} of each frame: the array inside {@link #frames}. */
    final long[] frameWords;

    /** False if the design guarantees that the {@code set_pte_at} hook has no effect. */
    final boolean setPteHasEffect;

    final boolean setPteInitsTags;

    private final Thresholds thresholds;
    private final int blockSize;

    private final long[] batchedPtes = new long[FastLoop.values().length];

    PteRuns(Core k, Set<Guarantee> guarantees) {
        this.k = k;
        tables = k.mms.tables();
        frames = k.frames;
        swap = k.swap;
        ptes = tables.words();
        frameWords = frames.words();
        thresholds = k.geometry.thresholds();
        blockSize = thresholds.of(Threshold.PTE_BLOCK);
        setPteHasEffect = !guarantees.contains(Guarantee.SET_IDLE);
        setPteInitsTags = guarantees.contains(Guarantee.SET_INITS_TAGS);
    }

    final void addToStatistics(FastLoop loop, int entries) {
        batchedPtes[loop.ordinal()] += entries;
    }

    final long batchedPtes(FastLoop loop) {
        return batchedPtes[loop.ordinal()];
    }

    final int limitToBlock(int at, int max) {
        int leftInBlock = blockSize - (at & (blockSize - 1));
        return thresholds.reach(Threshold.PTE_BLOCK, max > leftInBlock) ? leftInBlock : max;
    }

    /** Whether the PTE maps a page other than the zero page, and is not part of a contpte block. */
    static boolean isPresentNonContpte(long pte) {
        return PteCodec.isPresent(pte) && !PteCodec.isCont(pte);
    }

    boolean needsSetPteHook(long pte, @PfnNo int pfn) {
        if (!setPteHasEffect) {
            return false;
        }
        if (!setPteInitsTags) {
            // Nothing is known about what the hook does.
            return true;
        }
        // The hook initialises tags only if the PTE gives access to them, and the page has none yet.
        return PteCodec.exposesTags(pte) && !frames.tagged(pfn);
    }

    /**
     * Whether the {@code set_pte_at} hook either does nothing, or only initialises tags. It can then be skipped for a
     * PTE without tag access, and for a page that is tagged already.
     */
    boolean setPteHookAtMostInitsTags() {
        return !setPteHasEffect || setPteInitsTags;
    }
}
