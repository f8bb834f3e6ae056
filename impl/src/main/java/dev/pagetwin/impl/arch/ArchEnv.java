package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Kernel services for {@link ArchHooks}. A page has one 4-bit tag for each <em>granule</em> of 16 bytes. In a
 * <em>packed</em> array, each byte holds two tags.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public interface ArchEnv {
    /** The sizes of the modelled machine. {@link Geometry#tagBytes} is the size of a page's packed tags. */
    Geometry geometry();

    // ---- tag memory

    /** Reads all tags of a page into {@code packed}. They are valid only if the page is {@link #tagged}. */
    void readTags(@PfnNo int pfn, byte[] packed);

    /** Writes all tags of a page from {@code packed}. */
    void writeTags(@PfnNo int pfn, byte[] packed);

    /** Writes zero to all tags of a page. */
    void zeroTags(@PfnNo int pfn);

    /** Writes all tags of one page to another. */
    void copyTags(@PfnNo int to, @PfnNo int from);

    // ---- the page flags for tags

    /**
     * Whether {@code PG_mte_tagged} is set, meaning that the tags are valid. Until the hook has taken a lock, the
     * answer false may be out of date, because another task may just have tagged the page.
     */
    boolean tagged(@PfnNo int pfn);

    /** Sets {@code PG_mte_tagged}, releasing waiters on {@code PG_mte_lock}. Write the tags first. */
    void setTagged(@PfnNo int pfn);

    /** Whether {@code PG_mte_lock} is set and {@code PG_mte_tagged} is not yet. */
    boolean tagsLocked(@PfnNo int pfn);

    /** Takes {@code PG_mte_lock}. Returns false if it is held or the page is already tagged. */
    boolean tryTagLock(@PfnNo int pfn);

    /**
     * Tells the model that the hook now holds a lock other than {@code PG_mte_lock}. From then on, the answer of
     * {@link #tagged} is up to date. The model itself notices {@code synchronized} and locks in the design's fields, so
     * they need no such call.
     */
    void ownLockTaken();

    /** Clears {@code PG_mte_tagged} and {@code PG_mte_lock}. */
    void clearTagFlags(@PfnNo int pfn);

    /**
     * Tests a flag of a page. The model runs the kernel in small atomic steps. It does not record a lock that is taken
     * and dropped within one step, so the flag of such a lock reads as clear.
     */
    boolean has(@PfnNo int pfn, PageFlag flag);

    // ---- folios

    /** The first frame of the folio that has this frame. A free frame counts as a folio of one page. */
    @PfnNo
    int folioHead(@PfnNo int pfn);

    /** The number of pages in the folio that has this frame. */
    int folioPages(@PfnNo int pfn);

    // ---- allocation and swap state

    /**
     * Asks whether an allocation succeeds, and allocates nothing itself. Call it wherever a kernel would allocate, be
     * it a buffer for one page's tags, a table or a node. The checker injects failures here: the {@code tagalloc}
     * argument of a step makes the nth call fail, or all calls from the nth on. Allowed only in hooks that can report a
     * failed save, in {@link ArchHooks#swapCacheDropped} and in {@link DesignHooks#load}.
     *
     * @throws IllegalStateException in any other hook, because those hooks must not sleep or cannot fail
     */
    boolean allocTagBuffer();

    /**
     * {@code mte_allocate_tag_storage}: like {@link #allocTagBuffer}, but really returns a buffer. The checker reports
     * a leak if the design drops the buffer without calling {@link #freeTagStorage}.
     *
     * @return a buffer for one page's packed tags, which is not zeroed, or null if allocation fails
     */
    byte @Nullable [] allocateTagStorage();

    /**
     * {@code mte_free_tag_storage}: frees and poisons a buffer from {@link #allocateTagStorage}.
     *
     * @throws IllegalStateException on an invalid or double free
     */
    void freeTagStorage(byte[] storage);

    /** The PTE at a virtual page; {@code pte_none} if the address space does not exist. */
    long pte(int mm, @VpnNo int va);

    /** Whether the machine's only shmem file has a swap entry at this page offset. */
    boolean fileSwapped(int offset);

    /** Whether the swap slot is free for allocation. A slot that waits in the swap slot cache is not free. */
    boolean slotFree(@SlotNo int slot);

    /**
     * {@code SWAP_HAS_CACHE}: the slot's page is in the swap cache, a fault that bypasses the cache is reading it, or
     * the slot waits in the swap slot cache.
     */
    boolean slotHasCache(@SlotNo int slot);
}
