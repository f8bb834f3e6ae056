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
 * Preconditions that several operations share. Each method returns null if its precondition holds in the state
 * {@code m}, and otherwise the reason for rejecting the step. That is so even where the name sounds like a boolean. The
 * comment of each method says what must be true. The last three methods are plain helpers instead.
 *
 * <p>The caller of a step chooses the frame or slot that an allocation returns, so the guards check that the choice is
 * possible. Addresses and lengths are in pages, and a folio of order {@code n} has {@code 1 << n} pages.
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

    /** A fault begins on a page that has a VMA. */
    public static @Nullable Rejection canBeginFault(Machine m, MmId mm, Va va) {
        return canBeginRangeCall(m, mm, va, /* len= */ 1);
    }

    /** A fault or advice begins on a page of a private VMA. */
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

    /** Like {@link #canAllocSlots} for one slot. A null slot stands for a search that finds no free slot. */
    public static @Nullable Rejection canAllocSlot(Machine m, @Nullable SlotId slot) {
        return canAllocSlots(m, slot, /* order= */ 0);
    }

    /** The slots for a folio of this order are free, on the enabled device of highest priority that has room. */
    public static @Nullable Rejection canAllocSlots(Machine m, @Nullable SlotId slot, int order) {
        // A null slot stands for an allocation that fails. Even that is tried only if some device is on.
        boolean isSwapOn = slot == null
                ? m.devices().any(state -> state == SwapDeviceState.ON)
                : m.deviceStateOf(slot) == SwapDeviceState.ON;
        Rejection rejection = isSwapOn ? Folios.canAllocate(m, slot, order) : Rejection.SWAP_NOT_ON;
        if (rejection != null) {
            return rejection;
        }
        return slot != null && Folios.higherPriorityHasRoom(m, slot, order)
                ? Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM
                : null;
    }

    /** The page is in the swap cache, unlocked and not under writeback. */
    public static @Nullable Rejection cachedAndIdle(Machine m, Pfn page) {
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
    public static @Nullable Rejection isolated(Machine m, Pfn page, FolioLock owner) {
        if (m.free(page)) {
            return Rejection.PAGE_FREE;
        }
        return m.folio(page).lock() == owner ? null : Rejection.NOT_ISOLATED;
    }

    /** The page is {@link #isolated}, and no PTE maps its folio any more. */
    public static @Nullable Rejection isolatedAndUnmapped(Machine m, Pfn page, FolioLock owner) {
        Rejection rejection = isolated(m, page, owner);
        if (rejection != null) {
            return rejection;
        }
        return Folios.mappings(m, page) > 0 ? Rejection.STILL_MAPPED : null;
    }

    /** The PTE permits the access. */
    public static @Nullable Rejection canAccess(Machine m, MmId mm, Va va, boolean write) {
        if (!m.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        var entry = m.mm(mm).mapped(va); // a PTE for an ordinary page or for the zero page
        if (entry == null) {
            return Rejection.NOT_PRESENT;
        }
        if (m.pteLocked(mm, va)) { // a call in progress holds the PTE's page table lock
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

    /** Like {@link #canUnmapPte}, but also accepts a PMD mapping. */
    public static @Nullable Rejection canUnmapPteOrPmd(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        if (m.mm(mm).present(va) == null) {
            return Rejection.NOT_PRESENT;
        }
        return m.pteLocked(mm, va) ? Rejection.PTE_LOCKED : null;
    }

    /** The swap cache has a page, which is unlocked and not under writeback. A null page means that it has none. */
    public static @Nullable Rejection canLockCachedPage(Machine m, @Nullable Pfn page) {
        if (page == null) {
            return Rejection.NOT_CACHED;
        }
        if (m.folio(page).locked()) {
            return Rejection.FOLIO_LOCKED;
        }
        return m.folio(page).writeback() ? Rejection.UNDER_WRITEBACK : null;
    }

    /** No page of the range is in a {@code VM_LOCKED} VMA. */
    public static @Nullable Rejection notMlocked(Machine m, MmId mm, Va va, int len) {
        for (int i = 0; i < len; i++) {
            Vma vma = m.mm(mm).vmas().get(va.plus(i));
            if (vma != null && vma.locked()) {
                return Rejection.MLOCKED;
            }
        }
        return null;
    }

    /** The last page of a range. */
    public static Va last(Va va, int len) {
        return Va.of(va.index() + len - 1);
    }

    /** The last page of an address space. */
    public static Va last(Bounds b) {
        return Va.of(b.vas() - 1);
    }

    /**
     * A value that the step's guard has shown to exist.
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
