package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.mte.store.SlabTagStore;
import dev.pagetwin.impl.arch.mte.store.SpillingTagStore;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import java.util.function.Consumer;

/**
 * {@link MteSwapTags} with a memory limit, above which saved tags spill to a file, as suggested in review of the first
 * MTE swap patch series. Restore cannot do I/O, so saved tags are prefetched when the slot is read and stay in memory
 * while it has {@code SWAP_HAS_CACHE}. A page that never left the swap cache still has {@code PG_mte_tagged} and needs
 * no restore.
 *
 * <p>Nothing tells this class when a slot loses {@code SWAP_HAS_CACHE}. So every few slot reads it scans the prefetched
 * tags, and releases those that are no longer needed.
 */
public class MteSpilled extends MteSwapTags {
    private static final int MIN_READS_BETWEEN_SCANS = 8;

    /** Slot reads until the next scan for unneeded prefetched tags. */
    private int readsLeft = MIN_READS_BETWEEN_SCANS;

    /** The prefetched tags that were still needed at the last scan. */
    private int needed;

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
        if (--readsLeft == 0) {
            releaseUnneededPrefetches();
        }
        stage(slot);
    }

    private void releaseUnneededPrefetches() {
        needed = unstage();
        readsLeft = MIN_READS_BETWEEN_SCANS + needed;
    }

    /**
     * Also reports prefetched tags that pile up. They do not count towards the memory limit, so only the scans bound
     * them.
     */
    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        // Each read since the last scan may have added one to those that were needed then.
        int prefetched = tagStore().unstage(key -> true);
        if (prefetched > MIN_READS_BETWEEN_SCANS + 2 * needed) {
            report.accept("prefetched tags that no swap-in needs");
        }
    }

    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        if (!env().tagged(pfn)) {
            super.swapRestore(slot, pfn);
        }
    }

    /** Also prefetches the saved tags of every slot with {@code SWAP_HAS_CACHE}. */
    @Override
    public void load(long[] saved) {
        super.load(saved);
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            if (env().slotHasCache(Ids.slot(slot))) {
                stage(Ids.slot(slot));
            }
        }
        releaseUnneededPrefetches();
    }
}
