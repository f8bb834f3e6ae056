package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.apiguardian.api.API;

/**
 * The hooks through which core mm lets an architecture handle memory tags. An implementation is called a
 * <em>design</em>. The default methods match the kernel's generic fallbacks.
 *
 * <p>{@link dev.pagetwin.impl.arch.mte.Mte} implements arm64's handling of resident pages. To change only how tags are
 * saved across swap, extend it and implement
 * {@link #prepareToSwap}, {@link #swapRestore}, {@link #swapInvalidatePage}, {@link #swapInvalidateArea} and
 * {@link #expectedTags}.
 *
 * <p>Decode PTEs with {@link dev.pagetwin.impl.mm.PteCodec}.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public interface ArchHooks extends DesignHooks {
    // A design may ignore the @Guarantee.By annotations. Each promises something about the code of the method that it
    // marks, such as "does nothing", so that the kernel's loops over many pages can skip the call. An override without
    // the annotation makes no such promise, and is always called.

    /** Supplies the kernel services. Called once, before any other hook. */
    void attach(ArchEnv env);

    // ---- the store for swapped-out tags

    /** True if the design saves tags in {@link #unmapOne}, and false if it saves them in {@link #prepareToSwap}. */
    default boolean savesAtUnmap() {
        return false;
    }

    /**
     * {@code arch_prepare_to_swap}, from {@code swap_writepage}: the unmapped page is about to be written to its slot.
     * Under the folio lock; may sleep.
     *
     * @return false if saving the tags failed; the page then stays in the swap cache, dirty
     */
    boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot);

    /**
     * {@code arch_prepare_to_swap} for a folio of any size, with consecutive slots. If one page fails, frees the tags
     * saved so far and returns false.
     */
    default boolean prepareToSwapFolio(@PfnNo int head, @SlotNo int slot, int pages) {
        for (int i = 0; i < pages; i++) {
            if (!prepareToSwap(Ids.pfn(head + i), Ids.slot(slot + i))) {
                rollBack(slot, i);
                return false;
            }
        }
        return true;
    }

    /**
     * Undoes a partial {@link #prepareToSwapFolio}: frees the tags of the first {@code saved} slots from {@code slot}.
     */
    default void rollBack(@SlotNo int slot, int saved) {
        for (int i = saved - 1; i >= 0; i--) {
            swapInvalidatePage(Ids.slot(slot + i));
        }
    }

    /**
     * Whether every zeroed page gets zero tags, even outside tagged VMAs. Such a design needs tag memory for every
     * page. So it is not tested with dynamic tag storage, where the kernel lends unused tag memory out as ordinary RAM.
     */
    default boolean scrubs() {
        return false;
    }

    /**
     * Whether {@link #unmapOne} has something to save for this PTE. Only then may the checker make the save fail. Asked
     * only if {@link #savesAtUnmap} is true.
     */
    default boolean savesForPte(long oldPte, @PfnNo int pfn) {
        return true;
    }

    /**
     * {@code arch_swap_restore}, from {@code do_swap_page} and {@code unuse_pte}, before the PTE is installed and
     * before the swap count drops. Under the folio lock and the page table lock: must not sleep.
     * {@code shmem_swapin_folio} calls it too, under the folio lock only.
     */
    void swapRestore(@SlotNo int slot, @PfnNo int pfn);

    /** {@code arch_swap_restore} for a folio of any size: restores each page from its own slot. */
    default void swapRestoreFolio(@SlotNo int slot, @PfnNo int head, int pages) {
        for (int i = 0; i < pages; i++) {
            swapRestore(Ids.slot(slot + i), Ids.pfn(head + i));
        }
    }

    /**
     * {@code arch_swap_invalidate_page}, from {@code swap_range_free}: the slot becomes free. Under the swap device
     * lock.
     */
    void swapInvalidatePage(@SlotNo int slot);

    /**
     * {@code arch_swap_invalidate_area}, from {@code swapoff}: swap device {@code type} is removed. Under the swap
     * device lock.
     */
    void swapInvalidateArea(int type);

    /**
     * {@code arch_unmap_one}, from {@code try_to_unmap_one}, after {@code swap_duplicate} and before the swap entry is
     * installed. Under the folio lock and the page table lock: must not sleep.
     *
     * @param oldPte the PTE that maps the page
     * @return false if saving the tags failed; the old PTE then stays
     */
    default boolean unmapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn, @SlotNo int slot) {
        return true;
    }

    /**
     * {@code arch_remap_one}: undoes a successful {@link #unmapOne} or {@link #migrateOne} when the page is pinned and
     * stays mapped. Not in Linux; a reviewer of the patches for SPARC's memory tags (ADI) asked for it. Under the folio
     * lock and the page table lock: must not sleep.
     *
     * @param oldPte the PTE that is put back
     */
    default void remapOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn) {}

    /**
     * Lets a design restore the tags that {@link #unmapOne} saved. Called from {@code do_swap_page} and
     * {@code unuse_pte} before a present PTE replaces the swap entry. Not in Linux; a reviewer of the ADI patches asked
     * for it. Under the folio lock and the page table lock: must not sleep.
     *
     * @param newPte the PTE that is about to be installed
     */
    default void restoreOne(int mm, @VpnNo int va, long newPte, @SlotNo int slot, @PfnNo int pfn) {}

    /**
     * {@code arch_unmap_one} where migration calls it, from {@code try_to_migrate_one}, before the migration entry is
     * installed. There is no swap slot. {@link #copyHighpage} later copies the tags to the destination page, and
     * nothing reads them before that. Under the folio lock and the page table lock: must not sleep.
     *
     * @param oldPte the PTE that maps the page
     * @return false if saving the tags failed; the old PTE then stays
     */
    default boolean migrateOne(int mm, @VpnNo int va, long oldPte, @PfnNo int pfn) {
        return true;
    }

    /**
     * {@code arch_do_swap_page}, from {@code do_swap_page} only, after the PTE was installed. Under the folio lock and
     * the page table lock: must not sleep.
     */
    default void doSwapPage(int mm, @VpnNo int va, long newPte, @SlotNo int slot, @PfnNo int pfn) {}

    /**
     * Not in Linux. Called from {@code swap_read_folio}, with or without swap cache bypass, so that saved tags can be
     * fetched into memory. A design may rely on this hook being called for a slot before {@link #swapRestore} has to
     * restore the slot's saved tags to an untagged page. Under the folio lock; may sleep.
     */
    default void swapSlotRead(@SlotNo int slot) {}

    /** Not in Linux. Called after a page is read into the swap cache, so that tags can be restored eagerly. */
    default void swapCacheRead(@SlotNo int slot, @PfnNo int pfn) {}

    /**
     * Not in Linux. Called before a clean folio is evicted from the swap cache. A design that has freed the
     * folio's saved tags can save them again here. The arguments are the folio's first page and first slot. Under the
     * folio lock.
     */
    default void swapCacheDropped(@PfnNo int pfn, @SlotNo int slot) {}

    // ---- shared memory

    /**
     * Not in Linux. Called from {@code shmem_writepage} before an unmapped page moves from the page cache to the swap
     * cache. {@link #unmapOne} is never called for shmem, so implementations that save there must also save here. Under
     * the folio lock; may sleep.
     *
     * @param offset page offset in the file
     * @return false if saving the tags failed; the page then stays in the page cache
     */
    default boolean shmemWritepage(int offset, @SlotNo int slot, @PfnNo int pfn) {
        return true;
    }

    /**
     * Not in Linux: a page is about to move from the swap cache to the page cache, in {@code shmem_swapin_folio}, after
     * {@link #swapRestore} and before the slot is freed. Under the folio lock; may sleep.
     */
    default void shmemSwapIn(int offset, @SlotNo int slot, @PfnNo int pfn) {}

    /** Not in Linux: a hole is punched where the shmem file has a swap entry, in {@code shmem_free_swap}. */
    default void shmemFreeSwap(int offset, @SlotNo int slot) {}

    // ---- pages in memory

    /**
     * {@code copy_highpage}, from {@code folio_mc_copy} and from the collapse of a huge page: copies the tags, after
     * the data. The caller holds a reference to both pages. A migration that retries copies again, so {@code to} may
     * already have {@code PG_mte_tagged} from the first copy.
     */
    default void copyHighpage(@PfnNo int to, @PfnNo int from) {}

    /**
     * {@code copy_user_highpage}, from {@code wp_page_copy} and from fork's copy of a pinned page: copies the tags,
     * after the data. The caller holds a reference to both pages. Only fork holds the page table locks.
     *
     * @param tagged whether the VMA is tagged
     */
    default void copyUserHighpage(@PfnNo int to, @PfnNo int from, boolean tagged) {
        copyHighpage(to, from);
    }

    /**
     * {@code set_pte_at}, before a present PTE is installed. Under the page table lock: must not sleep. If the old PTE
     * is a swap entry, its slot may already have been freed and reused.
     */
    @Guarantee.By(Guarantee.SET_IDLE)
    default void setPte(int mm, @VpnNo int va, long newPte) {}

    /**
     * Begins to initialise a page's tags, from {@code change_pte_range}: takes {@code PG_mte_lock} and zeroes the tags.
     * Core mm later calls {@link #setPte}, which finishes by setting {@code PG_mte_tagged}. Under the page table lock
     * but not the folio lock. So another process that maps the page may already have tagged it.
     */
    default void clearTags(@PfnNo int pfn) {}

    /**
     * {@code prep_new_page}: a frame was allocated. No lock is held; the caller has the only reference. The collapse
     * of a huge page calls it again for each page that it fills with zeroes.
     *
     * @param zero whether the page is to be zeroed ({@code __GFP_ZERO})
     * @param zeroTags whether its tags are to be zeroed too ({@code __GFP_ZEROTAGS}): only for a zeroed page of a
     *     tagged VMA, and only if the page has tag storage
     */
    default void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {}

    /** {@code free_pages_prepare}: the frame is about to be freed. No lock is held and no references remain. */
    default void freePagesPrepare(@PfnNo int pfn) {}

    // ---- PTEs and address spaces

    /** {@code copy_pte_range}: a PTE of any kind was copied to the child. Under both page table locks. */
    @Guarantee.By(Guarantee.COPY_IDLE)
    default void copyPte(int mm, int child, @VpnNo int va, long pte) {}

    /**
     * {@code move_pte}, from {@code move_ptes}: a PTE of any kind moves to a new address. Under both page table locks.
     */
    @Guarantee.By(Guarantee.MOVE_IDLE)
    default void movePte(int mm, @VpnNo int from, @VpnNo int to, long pte) {}

    /** {@code zap_pte_range}: a PTE of any kind is about to be dropped. Under the page table lock. */
    @Guarantee.By(Guarantee.ZAP_IDLE)
    default void zapPte(int mm, @VpnNo int va, long oldPte) {}

    /** {@code init_new_context}, from fork and at boot: a new address space. */
    default void initNewContext(int mm) {}

    /** {@code destroy_context}: an empty address space is destroyed. */
    default void destroyContext(int mm) {}

    // ---- checker queries

    /**
     * Reads the saved tags that a swap-in fault would restore if the page were not in memory.
     *
     * @param mm the address space of a swap entry for the slot, or -1 if there is none
     * @param va the virtual page of that swap entry, or -1
     * @param tagsOut receives one tag per granule
     * @return false if no tags are saved
     */
    boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] tagsOut);

    /**
     * Reads the saved tags that {@code shmem_swapin_folio} would restore if the page were not in memory.
     *
     * @param offset page offset of the swap entry in the file
     * @param tagsOut receives one tag per granule
     * @return false if no tags are saved
     */
    default boolean expectedFileTags(int offset, @SlotNo int slot, byte[] tagsOut) {
        return expectedTags(/* mm= */ -1, Ids.NO_VPN, slot, tagsOut);
    }
}
