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
 */
public class MteSpilled extends MteSwapTags {
    private static final int FEW = 8;

    /** Slot reads until the next scan for unneeded prefetched tags. */
    private int readsLeft = FEW;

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
            scan();
        }
        stage(slot);
    }

    private void scan() {
        needed = unstage();
        readsLeft = FEW + needed;
    }

    /** Prefetched tags do not count towards the limit, so only the scans keep them from piling up. */
    @Override
    public void leakedTags(Consumer<String> report) {
        super.leakedTags(report);
        if (tagStore().unstage(key -> true) > FEW + 2 * needed) {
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
        scan();
    }
}
