package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.arch.mte.store.MapTagStore;
import dev.pagetwin.impl.arch.mte.store.SavedTagStore;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.IntFunction;

/**
 * A variant of {@link MteSwapTags} that saves a page's tags earlier: when reclaim unmaps the page
 * ({@code arch_unmap_one}), not when it writes the page to swap. A page with several PTEs is saved once for each, and
 * every save replaces the previous one.
 */
public class MteSaveAtUnmap extends MteSwapTags {
    private final boolean scrub;

    /** Zeroes tags only for {@code VM_MTE} VMAs, as arm64 does. */
    public MteSaveAtUnmap() {
        this(/* scrub= */ false);
    }

    public MteSaveAtUnmap(boolean scrub) {
        this(scrub, MapTagStore::new);
    }

    /**
     * @param storeFactory creates the store for saved tags, given the size in bytes of a page's tags. This class saves
     *     under the page table lock, so the store allocates in atomic context
     */
    public MteSaveAtUnmap(boolean scrub, IntFunction<? extends SavedTagStore> storeFactory) {
        super(storeFactory);
        this.scrub = scrub;
    }

    @Override
    public boolean scrubs() {
        return scrub;
    }

    @Override
    public void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
        super.prepNewPage(pfn, zero, zeroTags || (zero && scrub));
    }

    @Override
    public boolean savesAtUnmap() {
        return true;
    }

    /**
     * Whether the checker may make the save for this PTE fail. With {@link #scrub}, only if the PTE has MTE enabled.
     */
    @Override
    public boolean savesForPte(long oldPte, @PfnNo int pfn) {
        return !scrub || PteCodec.isTagged(oldPte);
    }

    /** Does nothing, because the tags were saved before the page is written. */
    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        return true;
    }

    /** Saves a shmem page's tags by slot, since {@code arch_unmap_one} is not called for shmem. */
    @Override
    public boolean shmemWritepage(int offset, @SlotNo int slot, @PfnNo int pfn) {
        return !env().tagged(pfn) || saveTags(pfn, slot);
    }

    /** An untagged page has nothing to save, which counts as success. */
    @Override
    public boolean unmapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn, @SlotNo int slot) {
        return !env().tagged(pfn) || saveTags(pfn, slot);
    }
}
