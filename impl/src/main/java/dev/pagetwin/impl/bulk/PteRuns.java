package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Set;

/**
 * The base class of the fast paths of {@link Bulk}: {@link MapRuns}, {@link ChangeRuns}, {@link ZapRuns},
 * {@link SwapOutRuns} and {@link SwapInRuns}. They write the arrays of PTEs and frames directly, instead of taking one
 * step per PTE.
 *
 * <p>A <em>run</em> is a sequence of consecutive ordinary PTEs within one {@link PageTables#BLOCK}. An
 * <em>ordinary</em> PTE is a swap entry, or maps an order-0 folio (for zap, one outside the swap cache). PMD mappings,
 * migration entries, the zero page and contpte blocks are not ordinary. A method processes one run and returns its
 * length. If that is 0, {@link Bulk} takes a single step instead. Most methods work alike:
 *
 * <ol>
 *   <li>They read once what cannot change during the run, such as the VMA flags and whether any page is pinned.
 *   <li>A <em>fast loop</em> handles PTEs of the most common form, with one comparison per page and without calling an
 *       arch hook. It runs only if the design's {@link Guarantee}s say that the hooks would do nothing.
 *   <li>Where the fast loop stops, a method named {@code ...One} handles one PTE with all checks and hooks, and the
 *       fast loop resumes. The run ends at the first PTE that this method refuses too.
 *   <li>They update the counters of the page tables once, for the whole run.
 * </ol>
 *
 * <p>The result equals that of the single steps, because no other thread runs meanwhile; {@code BulkTest} compares the
 * two. In all subclasses, {@code at} is an index into {@link #ptes}, and {@code max} is the most PTEs that the caller
 * wants processed.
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

    /** Whether the {@code set_pte_at} hook may have an effect: the design lacks {@link Guarantee#SET_IDLE}. */
    final boolean setPteHasEffect;

    /** Whether the {@code set_pte_at} hook does nothing but initialise tags: {@link Guarantee#SET_INITS_TAGS}. */
    final boolean setPteInitsTags;

    /** The number of PTEs processed by each {@link FastLoop}. */
    private final long[] batchedPtes = new long[FastLoop.values().length];

    PteRuns(Core k, Set<Guarantee> guarantees) {
        this.k = k;
        tables = k.mms.tables();
        frames = k.frames;
        swap = k.swap;
        ptes = tables.words();
        frameWords = frames.words();
        setPteHasEffect = !guarantees.contains(Guarantee.SET_IDLE);
        setPteInitsTags = guarantees.contains(Guarantee.SET_INITS_TAGS);
    }

    /** Counts PTEs processed by a fast loop, and returns the argument. */
    final int countBatched(FastLoop loop, int entries) {
        batchedPtes[loop.ordinal()] += entries;
        return entries;
    }

    final long batchedPtes(FastLoop loop) {
        return batchedPtes[loop.ordinal()];
    }

    /** The number of PTEs from {@code at} to the end of its {@link PageTables#BLOCK}, capped at {@code max}. */
    static int limitToBlock(int at, int max) {
        return Math.min(PageTables.BLOCK - (at & (PageTables.BLOCK - 1)), max);
    }

    /** Whether the PTE maps a page other than the zero page, and is not part of a contpte block. */
    static boolean isSimplePresent(long pte) {
        return PteCodec.isPresent(pte) && !PteCodec.isCont(pte);
    }

    /** Whether the {@code set_pte_at} hook may have an effect for this PTE. */
    boolean needsSetPteHook(long pte, @PfnNo int pfn) {
        return setPteHasEffect && (!setPteInitsTags || (PteCodec.exposesTags(pte) && !frames.tagged(pfn)));
    }

    /**
     * Whether the {@code set_pte_at} hook does nothing but, at most, initialise tags. It can then be skipped for a PTE
     * without tag access, and for a page that is tagged already.
     */
    boolean setPteAtMostInitsTags() {
        return !setPteHasEffect || setPteInitsTags;
    }
}
