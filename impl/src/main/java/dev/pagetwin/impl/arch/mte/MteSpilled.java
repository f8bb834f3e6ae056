package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.Holdings;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Threshold;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.arch.mte.store.SpillingTagStore;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A variant of {@link MteSwapTags} that limits the memory for the saved tags of swapped pages. Above the limit, saved
 * tags spill to a file. A reviewer of the first MTE swap patch series suggested it.
 *
 * <p>{@link #swapRestore} must not do I/O. So when the kernel reads a slot from swap, this class prefetches the slot's
 * tags into memory, with {@link #prefetchTags}. They must stay there as long as the slot has {@code SWAP_HAS_CACHE}.
 *
 * <p>Nothing tells this class when a slot loses {@code SWAP_HAS_CACHE}. So every few slot reads it scans the prefetched
 * slots, with {@link #endPrefetches}, and releases the tags of those that have lost the flag.
 */
public class MteSpilled extends MteSwapTags implements Holdings {

    private int readsSinceScan;

    private int keptAtLastScan;

    /** Keeps one page's saved tags in memory. */
    public MteSpilled() {
        this(1);
    }

    /** @param pages the number of pages whose saved tags may stay in memory, excluding prefetched ones */
    public MteSpilled(int pages) {
        super(tagBytes -> new SpillingTagStore(new SlabTagStore(tagBytes), tagBytes, pages));
    }

    @Override
    public void swapSlotRead(@SlotNo int slot) {
        readsSinceScan++;
        if (env().geometry().thresholds().reach(Threshold.PREFETCH_SCAN, readsSinceScan == readsBetweenScans())) {
            releaseUnneededPrefetches();
        }
        prefetchTags(slot);
    }

    private void releaseUnneededPrefetches() {
        keptAtLastScan = endPrefetches();
        readsSinceScan = 0;
    }

    private int readsBetweenScans() {
        return env().geometry().thresholds().of(Threshold.PREFETCH_SCAN) + keptAtLastScan;
    }

    /**
     * Also reports a leak if too many slots are prefetched. Prefetched tags do not count towards the memory limit, so
     * they would pile up if the scans failed to release them.
     */
    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        // Each read since the last scan has prefetched at most one more slot.
        if (prefetchedSlots() > keptAtLastScan + readsBetweenScans()) {
            report.accept("prefetched tags that no swap-in needs");
        }
        if (readsSinceScan < 0 || readsSinceScan >= readsBetweenScans()) {
            report.accept("prefetched tags, whose next scan is not due in time");
        }
    }

    @Override
    public void listHoldings(BiConsumer<String, String> out) {
        if (prefetchedSlots() > 0) {
            out.accept("prefetched tags", "slot count " + prefetchedSlots());
        }
    }

    private int prefetchedSlots() {
        // With every key declared needed, this call releases nothing and only counts.
        return hasStore() ? tagStore().endPrefetches(/* needed= */ _ -> true) : 0;
    }

    /** Skips a page that has tags. It may never have left the swap cache, so its slot may not be prefetched. */
    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        if (!env().tagged(pfn)) {
            super.swapRestore(slot, pfn);
        }
    }

    /**
     * Saves only the tags. This override tells the checker not to copy the fields of this class. They must keep the
     * values that {@link #load} computes, since it may prefetch more slots than were prefetched before.
     */
    @Override
    public long[] save() {
        return super.save();
    }

    @Override
    public void load(long[] saved) {
        super.load(saved);
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            if (env().slotHasCache(Ids.slot(slot))) {
                prefetchTags(Ids.slot(slot));
            }
        }
        releaseUnneededPrefetches();
    }
}
