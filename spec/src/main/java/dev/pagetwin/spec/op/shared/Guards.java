package dev.pagetwin.spec.op.shared;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Preconditions that several operations of the model share. A method's comment says what must be true. The method
 * returns null if it is, and otherwise the reason to reject the operation.
 *
 * <p>An operation that allocates a frame or a swap slot gets it as an argument, so the preconditions check that the
 * kernel could have chosen it. Addresses and lengths are in pages.
 */
public final class Guards {
    private Guards() {}

    /** A system call or fault begins: the address space exists and has nothing in progress. */
    public static @Nullable Rejection canBeginCall(Machine m, MmId mm) {
        if (!m.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        return m.mmapLocked(mm) ? Rejection.MMAP_LOCKED : null; // a call in progress holds mmap_lock
    }

    /** A system call on a range begins, and every page of the range has a VMA. */
    public static @Nullable Rejection canBeginRangeCall(Machine m, MmId mm, Va va, int len) {
        Rejection rejection = canBeginCall(m, mm);
        if (rejection != null) {
            return rejection;
        }
        if (!m.bounds().inRange(va, len)) {
            return Rejection.OUT_OF_RANGE;
        }
        Mm space = m.mm(mm);
        for (int i = 0; i < len; i++) {
            if (!space.vmas().has(Va.of(va.index() + i))) {
                return Rejection.NOT_MAPPED;
            }
        }
        return null;
    }

    /** A system call that makes a VMA begins, and no page of the range has one. */
    public static @Nullable Rejection canBeginMmap(Machine m, MmId mm, Va va, int len) {
        Rejection rejection = canBeginCall(m, mm);
        if (rejection != null) {
            return rejection;
        }
        if (!m.bounds().inRange(va, len)) {
            return Rejection.OUT_OF_RANGE;
        }
        for (int i = 0; i < len; i++) {
            if (m.mm(mm).vmas().has(va.plus(i))) {
                return Rejection.ALREADY_MAPPED;
            }
        }
        return null;
    }

    public static @Nullable Rejection canBeginFault(Machine m, MmId mm, Va va) {
        return canBeginRangeCall(m, mm, va, /* len= */ 1);
    }

    /** A fault, madvise or KSM scan begins on a page of a private VMA. */
    public static @Nullable Rejection canBeginPrivateFault(Machine m, MmId mm, Va va) {
        Rejection rejection = canBeginFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        return m.mm(mm).vmas().at(va).shared() ? Rejection.FILE_BACKED : null;
    }

    /**
     * The frame chosen for an allocation is free. A null page stands for a failed allocation, and is accepted.
     *
     * @param tagged whether the frame must be able to have memory tags
     */
    public static @Nullable Rejection canAllocate(Machine m, @Nullable Pfn page, boolean tagged) {
        return Folios.canAllocate(m, page, /* order= */ 0, tagged);
    }

    public static @Nullable Rejection canAllocSlot(Machine m, @Nullable SlotId slot) {
        return canAllocSlots(m, slot, /* order= */ 0);
    }

    /**
     * The slots for a folio of this order are free, from {@code slot} on. Their device is enabled, and no device of
     * higher priority has room. A null slot stands for a failed allocation, and is accepted if any device is enabled.
     */
    public static @Nullable Rejection canAllocSlots(Machine m, @Nullable SlotId slot, int order) {
        if (slot == null) {
            return m.devices().any(state -> state == SwapDeviceState.ON) ? null : Rejection.SWAP_NOT_ON;
        }
        if (m.deviceStateOf(slot) != SwapDeviceState.ON) {
            return Rejection.SWAP_NOT_ON;
        }
        Rejection rejection = Folios.requireFreeSlots(m, slot, order);
        if (rejection != null) {
            return rejection;
        }
        return Folios.higherPriorityHasRoom(m, slot, order) ? Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM : null;
    }

    public static @Nullable Rejection requireCachedAndIdle(Machine m, Pfn page) {
        if (m.free(page)) {
            return Rejection.PAGE_FREE;
        }
        Folio folio = m.folio(page);
        if (folio.locked()) {
            return Rejection.FOLIO_LOCKED;
        }
        if (!folio.cached()) {
            return Rejection.NOT_CACHED;
        }
        return folio.writeback() ? Rejection.UNDER_WRITEBACK : null;
    }

    /** The page is allocated, and {@code owner}, such as reclaim or migration, has isolated and locked it. */
    public static @Nullable Rejection requireIsolatedBy(Machine m, Pfn page, FolioLock owner) {
        if (m.free(page)) {
            return Rejection.PAGE_FREE;
        }
        return m.folio(page).lock() == owner ? null : Rejection.NOT_ISOLATED;
    }

    /** The page is {@link #requireIsolatedBy}, and no PTE maps its folio any more. */
    public static @Nullable Rejection isolatedAndUnmapped(Machine m, Pfn page, FolioLock owner) {
        Rejection rejection = requireIsolatedBy(m, page, owner);
        if (rejection != null) {
            return rejection;
        }
        return Folios.mappingReferences(m, page) > 0 ? Rejection.STILL_MAPPED : null;
    }

    public static @Nullable Rejection canAccess(Machine m, MmId mm, Va va, boolean write) {
        if (!m.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        var entry = m.mm(mm).mapped(va);
        if (entry == null) {
            return Rejection.NOT_PRESENT;
        }
        if (m.pteLocked(mm, va)) {
            return Rejection.PTE_LOCKED;
        }
        boolean isPermitted = write ? entry.prot().writable() : entry.prot().readable();
        return isPermitted ? null : Rejection.NOT_ACCESSIBLE;
    }

    /** The address has a present PTE, not a PMD mapping, and its page table lock is free. */
    public static @Nullable Rejection canUnmapPte(Machine m, MmId mm, Va va) {
        Rejection rejection = canUnmapPteOrPmd(m, mm, va);
        return rejection == null && m.mm(mm).pmdMapped(va) ? Rejection.PMD_MAPPED : rejection;
    }

    public static @Nullable Rejection canUnmapPteOrPmd(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        if (m.mm(mm).present(va) == null) {
            return Rejection.NOT_PRESENT;
        }
        return m.pteLocked(mm, va) ? Rejection.PTE_LOCKED : null;
    }

    /** A swap cache lookup has found a page (null if not), and the page is unlocked and not under writeback. */
    public static @Nullable Rejection canLockCachedPage(Machine m, @Nullable Pfn page) {
        if (page == null) {
            return Rejection.NOT_CACHED;
        }
        if (m.folio(page).locked()) {
            return Rejection.FOLIO_LOCKED;
        }
        return m.folio(page).writeback() ? Rejection.UNDER_WRITEBACK : null;
    }

    public static @Nullable Rejection requireNoMlock(Machine m, MmId mm, Va va, int len) {
        for (int i = 0; i < len; i++) {
            Vma vma = m.mm(mm).vmas().get(va.plus(i));
            if (vma != null && vma.locked()) {
                return Rejection.MLOCKED;
            }
        }
        return null;
    }

    public static Va last(Va va, int len) {
        return Va.of(va.index() + len - 1);
    }

    public static Va last(Bounds b) {
        return Va.of(b.vas() - 1);
    }

    /**
     * Returns the value as non-null. For values that an operation's preconditions have already shown to exist.
     *
     * @throws IllegalStateException if the value is null
     */
    public static <T extends Object> T guaranteed(@Nullable T value) {
        if (value == null) {
            throw new IllegalStateException("a step was taken that its guard rejects");
        }
        return value;
    }
}
