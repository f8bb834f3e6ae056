package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Kernel services available to an {@link ArchHooks} implementation. */
@API(status = API.Status.MAINTAINED, since = "1.0")
public interface ArchEnv {
    /** The size of the kernel; {@link Geometry#tagBytes} is the size of a page's packed tags. */
    Geometry geometry();

    // ---- tag memory

    /** Reads all tags of a page, 4 bits per granule. They are valid only if {@link #tagged}. */
    void readTags(@PfnNo int pfn, byte[] packed);

    /** Writes all tags of a page, 4 bits per granule. */
    void writeTags(@PfnNo int pfn, byte[] packed);

    /** Writes zero to all tags of a page. */
    void zeroTags(@PfnNo int pfn);

    /** Writes all tags of one page to another. */
    void copyTags(@PfnNo int to, @PfnNo int from);

    // ---- the page flags for tags

    /**
     * Whether {@code PG_mte_tagged} is set, meaning that the tags are valid. Without a lock, false may be out of date.
     */
    boolean tagged(@PfnNo int pfn);

    /** Sets {@code PG_mte_tagged}, releasing waiters on {@code PG_mte_lock}. Write the tags first. */
    void setTagged(@PfnNo int pfn);

    /** Whether {@code PG_mte_lock} is set and {@code PG_mte_tagged} is not yet. */
    boolean tagsLocked(@PfnNo int pfn);

    /** Takes {@code PG_mte_lock}. Returns false if it is held or the page is already tagged. */
    boolean tryTagLock(@PfnNo int pfn);

    /**
     * Declares that the hook holds a lock other than {@code PG_mte_lock}, so that {@link #tagged} is current from here
     * on. Not needed for {@code synchronized}, or for a lock in the design's fields.
     */
    void ownLockTaken();

    /** Clears {@code PG_mte_tagged} and {@code PG_mte_lock}. */
    void clearTagFlags(@PfnNo int pfn);

    /** Tests a flag as the model holds it between steps: a lock that is taken and dropped within a step is not seen. */
    boolean has(@PfnNo int pfn, PageFlag flag);

    // ---- folios

    /** The first frame of the folio that has this frame. A free frame counts as a folio of one page. */
    @PfnNo
    int folioHead(@PfnNo int pfn);

    /** The number of pages in the folio that has this frame. */
    int folioPages(@PfnNo int pfn);

    // ---- allocation and swap state

    /**
     * Whether an allocation succeeds: of a buffer for one page's tags, a table or a node. A step's {@code tagalloc}
     * makes its nth call fail, once or from then on. Call it wherever a kernel would allocate; a design that needs no
     * memory does not. Allowed only in hooks that can report a failed save, and in {@link ArchHooks#swapCacheDropped}.
     *
     * @throws IllegalStateException in any other hook, which must not sleep or cannot fail
     */
    boolean allocTagBuffer();

    /**
     * {@code mte_allocate_tag_storage}: like {@link #allocTagBuffer}, but returns a tracked buffer. It has leaked if
     * the design loses it without {@link #freeTagStorage}.
     *
     * @return a buffer for one page's packed tags, which is not zeroed, or null if allocation fails
     */
    byte @Nullable [] allocateTagStorage();

    /**
     * {@code mte_free_tag_storage}. The buffer is poisoned.
     *
     * @throws IllegalStateException on an invalid or double free
     */
    void freeTagStorage(byte[] storage);

    /** The PTE at a virtual page; {@code pte_none} if the address space does not exist. */
    long pte(int mm, @VpnNo int va);

    /** Whether the shmem file has a swap entry at the offset. */
    boolean fileSwapped(int offset);

    /** Whether the slot may be allocated. A slot in the swap slot cache is not free. */
    boolean slotFree(@SlotNo int slot);

    /** {@code SWAP_HAS_CACHE}: the slot's page is in the swap cache, or a swap cache bypass is reading it. */
    boolean slotHasCache(@SlotNo int slot);
}
