package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.AddressSpaces;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.page.PageCache;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel services that a design's hooks call. If a page has no tag storage yet, its tags are parked in
 * {@link TagStorage}. A hook that sees {@code StaleTagFlags} sees the truth again once it takes a lock or writes, so
 * each such method here calls {@code staleFlags.end()}.
 */
public final class TagAccess implements ArchEnv {
    private final Geometry geometry;
    private final Frames frames;
    private final SwapMap swap;
    private final AddressSpaces mms;
    private final PageCache cache;
    private final TagStorage storage;
    private final StaleTagFlags staleFlags = new StaleTagFlags();
    private final TagBuffers buffers;

    TagAccess(Geometry geometry, Frames frames, SwapMap swap, AddressSpaces mms, PageCache cache, TagStorage storage) {
        this.geometry = geometry;
        this.frames = frames;
        this.swap = swap;
        this.mms = mms;
        this.cache = cache;
        this.storage = storage;
        this.buffers = new TagBuffers(geometry, frames, swap);
    }

    @Override
    public Geometry geometry() {
        return geometry;
    }

    // ---- the tags of a page

    @Override
    public void readTags(@PfnNo int pfn, byte[] packed) {
        byte[] parked = storage.parkedTags(pfn);
        if (parked == null) {
            frames.readTags(pfn, packed);
        } else {
            System.arraycopy(parked, 0, packed, 0, parked.length);
        }
    }

    @Override
    public void writeTags(@PfnNo int pfn, byte[] packed) {
        staleFlags.end();
        if (storage.hasStorage(pfn)) {
            frames.writeTags(pfn, packed);
        } else {
            storage.parkTags(pfn, packed);
        }
    }

    @Override
    public void zeroTags(@PfnNo int pfn) {
        staleFlags.end();
        if (storage.hasStorage(pfn)) {
            frames.zeroTags(pfn);
        } else {
            storage.parkTags(pfn, new byte[geometry.tagBytes()]);
        }
    }

    @Override
    public void copyTags(@PfnNo int to, @PfnNo int from) {
        staleFlags.end();
        // A direct copy between the frames works only if neither side uses parked tags.
        if (storage.isParked(from) || !storage.hasStorage(to)) {
            byte[] packed = new byte[geometry.tagBytes()];
            readTags(from, packed);
            writeTags(to, packed);
        } else {
            frames.copyTags(to, from);
        }
    }

    // ---- the flags for tags

    /** Whether the page has initialised tags ({@code PG_mte_tagged}), as the running hook sees it. */
    @Override
    public boolean tagged(@PfnNo int pfn) {
        return storage.hasTags(pfn) && !staleFlags.readsStale(pfn);
    }

    /**
     * Sets {@code PG_mte_tagged}. A page without tag storage does not use the flag: it counts as tagged if it has
     * parked tags.
     */
    @Override
    public void setTagged(@PfnNo int pfn) {
        staleFlags.end();
        if (storage.hasStorage(pfn)) {
            frames.setTagged(pfn);
        }
    }

    @Override
    public boolean tagsLocked(@PfnNo int pfn) {
        return frames.tagsLocked(pfn);
    }

    /** {@code try_page_mte_tagging}: returns true if the caller has won the right to initialise the page's tags. */
    @Override
    public boolean tryTagLock(@PfnNo int pfn) {
        staleFlags.end();
        if (storage.hasStorage(pfn)) {
            return frames.tryTagLock(pfn);
        }
        // A page without tag storage does not use PG_mte_lock. The caller wins unless the page has parked tags already.
        return !storage.isParked(pfn);
    }

    @Override
    public void clearTagFlags(@PfnNo int pfn) {
        staleFlags.end();
        frames.clearTagFlags(pfn);
    }

    /** Called by a hook that has taken a lock of the design's own, which ends the stale flags as any lock does. */
    @Override
    public void ownLockTaken() {
        staleFlags.end();
    }

    public StaleTagFlags staleFlags() {
        return staleFlags;
    }

    // ---- other state of the kernel

    @Override
    public boolean has(@PfnNo int pfn, PageFlag flag) {
        return switch (flag) {
            case LOCKED -> frames.locked(pfn);
            case DIRTY -> frames.dirty(pfn);
            case WRITEBACK -> frames.writeback(pfn);
            case SWAPBACKED -> !frames.lazyFree(pfn);
            case SWAPCACHE -> frames.inSwapCache(pfn);
            case ANON -> !belongsToShmem(pfn);
            case ANON_EXCLUSIVE -> frames.anonExclusive(pfn);
            case KSM -> frames.ksm(pfn);
            case MAPPED -> frames.folioMapcount(pfn) > 0;
            case PINNED -> frames.pincount(pfn) > 0;
            case MTE_TAGGED -> tagged(pfn);
            // In Linux PG_mte_lock stays set after the initialisation, so a tagged page has it too.
            case MTE_LOCK -> tagged(pfn) || tagsLocked(pfn);
        };
    }

    private boolean belongsToShmem(@PfnNo int pfn) {
        return cache.holds(pfn) || (frames.inSwapCache(pfn) && cache.holdsSlot(frames.slot(pfn)));
    }

    @Override
    public @PfnNo int folioHead(@PfnNo int pfn) {
        return frames.head(pfn);
    }

    @Override
    public int folioPages(@PfnNo int pfn) {
        return frames.pages(pfn);
    }

    @Override
    public long pte(int mm, @VpnNo int va) {
        return mms.pte(mm, va);
    }

    @Override
    public boolean fileSwapped(int offset) {
        return cache.slot(offset) != Ids.NO_SLOT;
    }

    @Override
    public boolean slotFree(@SlotNo int slot) {
        return swap.isFree(slot);
    }

    @Override
    public boolean slotHasCache(@SlotNo int slot) {
        return swap.hasCache(slot);
    }

    // ---- buffers for saved tags

    public TagBuffers buffers() {
        return buffers;
    }

    public void beginAllocations(FailNth injected) {
        buffers.beginAllocations(injected);
    }

    public void endAllocations() {
        buffers.endAllocations();
    }

    /**
     * Counts an allocation by the running hook, and returns false if it is made to fail. Allocates nothing itself.
     *
     * @throws IllegalStateException if the running hook was not permitted to allocate by {@link #beginAllocations}
     */
    @Override
    public boolean allocTagBuffer() {
        return buffers.tryAllocation();
    }

    /**
     * {@code mte_allocate_tag_storage}: a new buffer for the saved tags of one page, or null if the allocation is made
     * to fail. Despite the name, which is Linux's, this is not the hardware's tag storage.
     */
    @Override
    public byte @Nullable [] allocateTagStorage() {
        return buffers.allocate();
    }

    /** @throws IllegalStateException if the buffer was never allocated, or is already freed */
    @Override
    public void freeTagStorage(byte[] buffer) {
        buffers.free(buffer);
    }
}
