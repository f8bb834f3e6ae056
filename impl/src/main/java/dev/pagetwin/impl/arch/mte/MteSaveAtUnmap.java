package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.arch.mte.store.MapTagStore;
import dev.pagetwin.impl.arch.mte.store.SavedTagStore;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.IntFunction;

/** A variant of {@link MteSwapTags} that saves tags in {@code arch_unmap_one}, once per PTE. The last save wins. */
public class MteSaveAtUnmap extends MteSwapTags {
    private final boolean scrub;

    /** Zeroes tags only for {@code VM_MTE} VMAs, as arm64 does. */
    public MteSaveAtUnmap() {
        this(false);
    }

    /** @param scrub whether every zeroed page gets zero tags, even outside tagged VMAs */
    public MteSaveAtUnmap(boolean scrub) {
        this(scrub, MapTagStore::new);
    }

    /** @param maker creates the store for saved tags, which here allocates in atomic context */
    public MteSaveAtUnmap(boolean scrub, IntFunction<? extends SavedTagStore> maker) {
        super(maker);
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

    @Override
    public boolean savesForPte(long oldPte, @PfnNo int pfn) {
        return !scrub || PteCodec.isTagged(oldPte);
    }

    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        return true;
    }

    /** Saves a shmem page's tags by slot, since {@code arch_unmap_one} is not called for shmem. */
    @Override
    public boolean shmemWritepage(int offset, @SlotNo int slot, @PfnNo int pfn) {
        return !env().tagged(pfn) || save(pfn, slot);
    }

    @Override
    public boolean unmapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn, @SlotNo int slot) {
        return !env().tagged(pfn) || save(pfn, slot);
    }
}
