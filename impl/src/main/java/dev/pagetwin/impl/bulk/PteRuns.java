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
 * Base class of the batched fast paths: {@link MapRuns}, {@link ChangeRuns}, {@link ZapRuns}, {@link SwapOutRuns} and
 * {@link SwapInRuns}. Each method processes a <em>run</em> of consecutive ordinary PTEs within one
 * {@link PageTables#BLOCK} and returns its length, possibly 0. An <em>ordinary</em> PTE is a swap entry or maps an
 * order-0 folio (for zap, one outside the swap cache). PMD mappings, migration entries, the zero page and contpte
 * blocks are excluded.
 *
 * <p>A run equals its single steps in order, because nothing interleaves. It omits checks with a known result: no lock
 * or pin interferes, contpte ignores small folios, and {@link Guarantee} bounds the arch hooks. Loop invariants (VMA
 * flags, the existence of pins and large folios) are read once. {@link Bulk} falls back to single steps with replaced
 * code paths or page tables, dynamic tag storage, or a listener. {@code BulkTest} compares both forms.
 *
 * <p>A static fast loop handles uniform PTEs with one comparison per page and skips the hooks. Where it stops, a slow
 * path handles one PTE with all checks.
 */
abstract class PteRuns {
    final Core k;
    final PageTables tables;
    final Frames frames;
    final SwapMap swap;

    /** The raw PTEs. */
    final long[] words;

    /** The packed {@code struct page} of each frame. */
    final long[] pages;

    /** Whether the {@code set_pte_at} hook may have an effect: the design lacks {@link Guarantee#SET_IDLE}. */
    final boolean setPteHasEffect;

    /** {@link Guarantee#SET_INITS_TAGS}. */
    final boolean setPteInitsTags;

    /** The number of PTEs processed by each {@link FastLoop}. */
    private final long[] batchedPtes = new long[FastLoop.values().length];

    PteRuns(Core k, Set<Guarantee> design) {
        this.k = k;
        tables = k.mms.tables();
        frames = k.frames;
        swap = k.swap;
        words = tables.words();
        pages = frames.words();
        setPteHasEffect = !design.contains(Guarantee.SET_IDLE);
        setPteInitsTags = design.contains(Guarantee.SET_INITS_TAGS);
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
    static int room(int at, int max) {
        return Math.min(PageTables.BLOCK - (at & PageTables.BLOCK - 1), max);
    }

    static boolean ordinary(long pte) {
        return PteCodec.isPresent(pte) && !PteCodec.isCont(pte);
    }

    /** Whether the {@code set_pte_at} hook may have an effect for this PTE. */
    boolean hookApplies(long pte, @PfnNo int pfn) {
        return setPteHasEffect && (!setPteInitsTags || (PteCodec.exposesTags(pte) && !frames.tagged(pfn)));
    }

    /** Whether the {@code set_pte_at} hook is a no-op for PTEs without tag access and for pages already tagged. */
    boolean hookAffectsTaggedOnly() {
        return !setPteHasEffect || setPteInitsTags;
    }
}
