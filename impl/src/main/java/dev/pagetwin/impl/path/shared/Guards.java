package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The preconditions that several paths share. Each method returns the reason to reject the step, or null, even where
 * its name sounds like a boolean. No method has a side effect.
 *
 * <p>The order of the tests within a method matters. Where several preconditions fail, this class must return the same
 * reason as the specification, because the checker compares the two results.
 *
 * <p>Addresses and lengths are in pages.
 */
public final class Guards {
    private final Core k;

    Guards(Core k) {
        this.k = k;
    }

    /** Requires that the address space exists and its {@code mmap_lock} is free. */
    public @Nullable Rejection canBeginCall(int mm) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        return k.calls.mmapLocked(mm) ? Rejection.MMAP_LOCKED : null;
    }

    public @Nullable Rejection requireCall(int mm, CallKind kind) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        return k.calls.is(mm, kind) ? null : Rejection.NO_SUCH_CALL;
    }

    /** Requires a present PTE, not a PMD mapping, whose page table lock is free. */
    public @Nullable Rejection canUnmapPte(int mm, @VpnNo int va) {
        Rejection rejection = canUnmapPteOrPmd(mm, va);
        return rejection == null && k.mms.isPmdMapped(mm, va) ? Rejection.PMD_MAPPED : rejection;
    }

    public @Nullable Rejection canUnmapPteOrPmd(int mm, @VpnNo int va) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        if (!PteCodec.isPresent(k.mms.pte(mm, va))) {
            return Rejection.NOT_PRESENT;
        }
        return k.calls.pteLocked(mm, va) ? Rejection.PTE_LOCKED : null;
    }

    /** Isolated here means that {@code owner} holds the folio lock. */
    public @Nullable Rejection requireIsolatedBy(@PfnNo int pfn, FolioLock owner) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        return k.frames.lock(pfn) == owner ? null : Rejection.NOT_ISOLATED;
    }

    public boolean fitsInAddressSpace(@VpnNo int va, int len) {
        return len >= 1 && len <= k.geometry.vas() - va;
    }

    public @Nullable Rejection canBeginRangeCall(int mm, @VpnNo int va, int len) {
        Rejection rejection = canBeginCall(mm);
        if (rejection != null) {
            return rejection;
        }
        if (!fitsInAddressSpace(va, len)) {
            return Rejection.OUT_OF_RANGE;
        }
        int checked = 0;
        while (checked < len) {
            @VpnNo int next = Ids.vpn(va + checked);
            if (!VmaFlags.mapped(k.mms.vma(mm, next))) {
                return Rejection.NOT_MAPPED;
            }
            checked += k.mms.vmaRunLength(mm, next, len - checked);
        }
        return null;
    }

    /**
     * Requires {@link #canBeginRangeCall} for the {@code 1 << order} pages from {@code va}. The range must also be
     * aligned to its size, and lie in one private VMA. Pages count as one VMA if their VMA flags are equal.
     */
    public @Nullable Rejection requireAlignedRange(int mm, @VpnNo int va, int order) {
        int pages = 1 << order;
        Rejection rejection = canBeginRangeCall(mm, va, pages);
        if (rejection != null) {
            return rejection;
        }
        if (!Geometry.aligned(va, order, k.geometry.vas())) {
            return Rejection.NOT_ALIGNED;
        }
        if (VmaFlags.shared(k.mms.vma(mm, va))) {
            return Rejection.FILE_BACKED;
        }
        for (int i = 1; i < pages; i++) {
            if (k.mms.vma(mm, Ids.vpn(va + i)) != k.mms.vma(mm, va)) {
                return Rejection.SPANS_VMAS;
            }
        }
        return null;
    }

    public @Nullable Rejection requireNoMlock(int mm, @VpnNo int va, int len) {
        for (int i = 0; i < len; i++) {
            if (VmaFlags.locked(k.mms.vma(mm, Ids.vpn(va + i)))) {
                return Rejection.MLOCKED;
            }
        }
        return null;
    }

    /**
     * The preconditions of a fault that maps a new large folio: a writable {@link #requireAlignedRange} whose PTEs are
     * all empty, and free frames from {@code pfn}.
     */
    public @Nullable Rejection canBeginLargeFault(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = requireAlignedRange(mm, va, order);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).writable()) {
            return Rejection.NOT_PERMITTED;
        }
        int pages = 1 << order;
        for (int i = 0; i < pages; i++) {
            if (k.mms.pte(mm, Ids.vpn(va + i)) != PteCodec.NONE) {
                return Rejection.POPULATED;
            }
        }
        return canAllocate(pfn, order, /* tagged= */ VmaFlags.mte(k.mms.vma(mm, va)));
    }

    public @Nullable Rejection canBeginMmap(int mm, @VpnNo int va, int len) {
        Rejection rejection = canBeginCall(mm);
        if (rejection != null) {
            return rejection;
        }
        if (!fitsInAddressSpace(va, len)) {
            return Rejection.OUT_OF_RANGE;
        }
        // The range is unmapped if its first page is, and all len pages have the same VMA flags as the first.
        boolean unmapped = !VmaFlags.mapped(k.mms.vma(mm, va)) && k.mms.vmaRunLength(mm, va, len) == len;
        return unmapped ? null : Rejection.ALREADY_MAPPED;
    }

    public boolean fitsInFile(int off, int len) {
        return len >= 1 && len <= k.geometry.offsets() - off;
    }

    public @Nullable Rejection canBeginFault(int mm, @VpnNo int va) {
        return canBeginRangeCall(mm, va, /* len= */ 1);
    }

    public @Nullable Rejection canBeginPrivateFault(int mm, @VpnNo int va) {
        Rejection rejection = canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        return VmaFlags.shared(k.mms.vma(mm, va)) ? Rejection.FILE_BACKED : null;
    }

    /** Requires a free frame, or {@link Ids#NO_PFN} for an allocation failure. */
    public @Nullable Rejection canAllocate(@PfnNo int pfn, boolean tagged) {
        return canAllocate(pfn, /* order= */ 0, tagged);
    }

    /**
     * Requires aligned, free frames for a folio, or {@link Ids#NO_PFN} for an allocation failure.
     *
     * @param tagged whether the folio is going to have tags, and so cannot lie in tag storage. An untagged folio may
     *     borrow tag storage that holds no tags
     */
    public @Nullable Rejection canAllocate(@PfnNo int pfn, int order, boolean tagged) {
        if (pfn == Ids.NO_PFN) {
            return null;
        }
        if (!Geometry.aligned(pfn, order, k.geometry.frames())) {
            return Rejection.NOT_ALIGNED;
        }
        int pages = 1 << order;
        for (int i = 0; tagged && i < pages; i++) {
            if (!k.pages.allowsTaggedAlloc(Ids.pfn(pfn + i))) {
                return Rejection.NOT_TAGGABLE;
            }
        }
        for (int i = 0; i < pages; i++) {
            if (!k.frames.isFree(Ids.pfn(pfn + i))) {
                return Rejection.PAGE_IN_USE;
            }
        }
        for (int i = 0; i < pages; i++) {
            // A frame of tag storage counts as free even while it holds tags or is being reserved for tags, but it
            // cannot be allocated then.
            if (k.pages.unavailableForData(Ids.pfn(pfn + i))) {
                return Rejection.HOLDS_TAGS;
            }
        }
        return null;
    }

    /** Requires aligned, free slots for a folio, or {@link Ids#NO_SLOT} for an allocation failure. */
    public @Nullable Rejection requireFreeSlots(@SlotNo int slot, int order) {
        if (slot == Ids.NO_SLOT) {
            return null;
        }
        if (!Geometry.aligned(slot, order, k.geometry.slots())) {
            return Rejection.NOT_ALIGNED;
        }
        int pages = 1 << order;
        for (int i = 0; i < pages; i++) {
            if (!k.swap.isFree(Ids.slot(slot + i))) {
                return Rejection.SLOT_IN_USE;
            }
        }
        return null;
    }

    /**
     * {@code get_swap_pages}: requires {@link #requireFreeSlots}, on a swap device that is on. Linux fills the devices
     * in order of priority, so no device of higher priority may have room for the folio.
     */
    public @Nullable Rejection canAllocSlots(@SlotNo int slot, int order) {
        // NO_SLOT stands for an allocation that fails. It names no device, so any device that is on will do.
        boolean swapIsOn = slot == Ids.NO_SLOT
                ? k.swap.anyDeviceIs(SwapDeviceState.ON)
                : k.swap.deviceStateOf(slot) == SwapDeviceState.ON;
        if (!swapIsOn) {
            return Rejection.SWAP_NOT_ON;
        }
        Rejection rejection = requireFreeSlots(slot, order);
        if (rejection != null) {
            return rejection;
        }
        boolean skipsBetterDevice = slot != Ids.NO_SLOT && higherPriorityHasRoom(slot, order);
        return skipsBetterDevice ? Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM : null;
    }

    private boolean higherPriorityHasRoom(@SlotNo int slot, int order) {
        // A device with a lower number has a higher priority.
        int ownDevice = k.geometry.swapDeviceOf(slot);
        for (int device = 0; device < ownDevice; device++) {
            boolean isOn = k.swap.deviceState(device) == SwapDeviceState.ON;
            if (isOn && !k.swap.full(device) && deviceHasRoom(device, order)) {
                return true;
            }
        }
        return false;
    }

    private boolean deviceHasRoom(int device, int order) {
        for (int i = 0; i < k.geometry.slotsPerDevice(); i += 1 << order) {
            boolean areFree = requireFreeSlots(k.geometry.slot(device, i), order) == null;
            if (areFree) {
                return true;
            }
        }
        return false;
    }

    public @Nullable Rejection requireCachedAndIdle(@PfnNo int pfn) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        if (k.frames.locked(pfn)) {
            return Rejection.FOLIO_LOCKED;
        }
        if (!k.frames.inSwapCache(pfn)) {
            return Rejection.NOT_CACHED;
        }
        return k.frames.writeback(pfn) ? Rejection.UNDER_WRITEBACK : null;
    }

    /** Requires that the CPU can load from the address, or store to it if {@code write}, without a fault. */
    public @Nullable Rejection canAccess(int mm, @VpnNo int va, boolean write) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        long pte = k.mms.pte(mm, va);
        if (!PteCodec.isMapped(pte)) {
            return Rejection.NOT_PRESENT;
        }
        if (k.calls.pteLocked(mm, va)) {
            return Rejection.PTE_LOCKED;
        }
        Prot prot = PteCodec.prot(pte);
        boolean isPermitted = write ? prot.writable() : prot.readable();
        return isPermitted ? null : Rejection.NOT_ACCESSIBLE;
    }

    public @Nullable Rejection canAccessTags(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = canAccess(mm, va, write);
        if (rejection != null) {
            return rejection;
        }
        return PteCodec.isTagged(k.mms.pte(mm, va)) ? null : Rejection.NOT_TAGGED;
    }

    /**
     * Requires a slot that a fault may read from the device: its swap count is not 0, the swap cache has no page for
     * it, and no other fault is reading it.
     */
    public @Nullable Rejection canReadSlot(@SlotNo int slot) {
        if (k.swap.count(slot) == 0) {
            return Rejection.SLOT_UNUSED;
        }
        if (k.swap.cachedAt(slot) != Ids.NO_PFN) {
            return Rejection.CACHED;
        }
        // claimed(): another fault is reading the slot, and bypasses the swap cache.
        return k.swap.claimed(slot) ? Rejection.SLOT_CLAIMED : null;
    }
}
