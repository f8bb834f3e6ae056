package dev.pagetwin.spec.op.shmem;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Call.SwappingIn;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of shared memory ({@code mm/shmem.c}). The model has one file, in which each offset is resident (in the
 * page cache), swapped out, or a hole. The file owns the content, so clearing a PTE loses nothing.
 */
public final class Shmem {
    private Shmem() {}

    /**
     * Maps {@code len} pages of the shmem file ({@code mmap_region}, {@code shmem_mmap}). Locks: {@code mmap_lock}
     * (write).
     *
     * @param len pages, at least 1
     * @param off the file offset, in pages
     * @param mte whether {@code PROT_MTE} is requested
     */
    @Operation(kernel = "shmem_mmap", by = PROGRAM, text = "{mm} maps {off} at {va}")
    public record Mmap(MmId mm, Va va, int len, Offset off, Prot prot, boolean mte) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginMmap(m, mm, va, len);
            return rejection == null && !m.bounds().inFile(off, len) ? OUT_OF_RANGE : rejection;
        }

        @Override
        public Outcome step(Machine m) {
            Mm space = m.mm(mm);
            for (int i = 0; i < len; i++) {
                space = space.withVmas(space.vmas().with(va.plus(i), new Vma(prot, mte, off.plus(i))));
            }
            return Outcome.ok(m.withMm(mm, space));
        }
    }

    /**
     * Fills a hole of the shmem file with a zeroed page, for a fault or a write. Except on SPARC, the page's tags are
     * cleared later, when it is first mapped with {@code PROT_MTE}.
     *
     * @param page the frame to use, or null if none can be allocated
     */
    @Operation(kernel = "shmem_alloc_and_add_folio", text = "{off} gets {page}")
    public record Add(Offset off, @Nullable Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return m.file().entries().has(off) ? POPULATED : Guards.canAllocate(m, page, /* tagged= */ false);
        }

        @Override
        public Outcome step(Machine m) {
            if (page == null) {
                return Outcome.failed(Errno.ENOMEM, m);
            }
            Page untagged = m.blank();
            boolean zeroingAlsoSetsTags = m.bounds().profile().scrub(); // as on SPARC
            Page zeroed =
                    zeroingAlsoSetsTags ? untagged.withTags(m.zeroContent().tags()) : untagged;
            return Outcome.ok(m.withFolio(page, Folio.NEW)
                    .withPage(page, zeroed)
                    .withFile(m.file().with(off, new FileEntry.Resident(page))));
        }
    }

    /**
     * A fault maps a shmem page that is in the page cache ({@code finish_fault}). The PTE is writable if the VMA is.
     * A write dirties the folio too ({@code fault_dirty_shared_page}).
     * Locks: {@code mmap_lock} (read); folio lock; page table lock.
     *
     * @param write whether the access is a write
     */
    @Operation(kernel = "shmem_fault", text = "{mm} maps the page of {va}")
    public record Fault(MmId mm, Va va, boolean write) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = ShmemFaults.canBeginFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            if (write && !m.mm(mm).vmas().at(va).prot().writable()) {
                return NOT_PERMITTED;
            }
            if (m.mm(mm).ptes().has(va)) {
                return POPULATED;
            }
            Pfn page = m.file().resident(ShmemFaults.offset(m, mm, va));
            if (page == null) {
                return NOT_RESIDENT;
            }
            return m.folio(page).locked() ? FOLIO_LOCKED : Mapping.waitsForTags(m, newPte(m, page));
        }

        private Pte.Present newPte(Machine m, Pfn page) {
            Vma vma = m.mm(mm).vmas().at(va);
            return new Pte.Present(page, vma.prot(), vma.mte(), /* dirty= */ write);
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = Guards.guaranteed(m.file().resident(ShmemFaults.offset(m, mm, va)));
            Machine out = write ? m.withFolio(page, m.folio(page).withDirty(true)) : m;
            return Outcome.ok(Mapping.setPte(out, mm, va, newPte(m, page)));
        }
    }

    /**
     * A fault finds a swap entry in the shmem file and takes a reference on its swap cache page, if any.
     * If there is none, {@code swap-in.read} or {@code swap-in.retry} follows, as for private memory. Locks:
     * {@code mmap_lock} (read), until the fault ends.
     */
    @Operation(kernel = "shmem_swapin_folio", text = "{mm} takes a swap fault at {va}")
    public record Lookup(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = ShmemFaults.canBeginFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            return m.file().swapped(ShmemFaults.offset(m, mm, va)) == null ? NOT_SWAPPED : null;
        }

        @Override
        public Outcome step(Machine m) {
            SlotId slot = Guards.guaranteed(m.file().swapped(ShmemFaults.offset(m, mm, va)));
            return Outcome.ok(m.withCall(mm, new SwappingIn(va, slot, m.cachedAt(slot), /* bypass= */ false)));
        }
    }

    /**
     * A fault restores the page's tags, and moves the page from the swap cache to the page cache. If the page or the
     * file no longer has the slot, the fault instead releases the page and fails with EAGAIN. In both cases the page is
     * not mapped yet, so the process faults again. Locks: {@code mmap_lock} (read); folio lock.
     */
    @Operation(kernel = "shmem_swapin_folio", ends = CALL, text = "{mm} swaps the shmem page in")
    public record SwapIn(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            boolean isShmemFault = m.mm(mm).call() instanceof SwappingIn call
                    && m.mm(mm).vmas().at(call.va()).shared();
            return isShmemFault
                    ? Guards.canLockCachedPage(m, m.call(mm, SwappingIn.class).page())
                    : NO_SUCH_CALL;
        }

        @Override
        public Outcome step(Machine m) {
            SwappingIn call = m.call(mm, SwappingIn.class);
            Pfn page = call.held();
            Offset off = ShmemFaults.offset(m, mm, call.va());
            boolean pageStillHasSlot = Objects.equals(call.slot(), m.folio(page).slot());
            // The fault ends either way. If the page or the file no longer has the slot, another task was faster.
            Machine out = m.withCall(mm, null);
            return pageStillHasSlot && Objects.equals(call.slot(), m.file().swapped(off))
                    ? Outcome.ok(ShmemFaults.moveToPageCache(out, off, page, call.slot()))
                    : Outcome.failed(Errno.EAGAIN, Release.put(out, page));
        }
    }

    /**
     * swapoff restores a shmem page's tags, moves the page from the swap cache to the page cache, and frees its slot.
     * Locks: folio lock.
     */
    @Operation(kernel = "shmem_unuse", text = "swapoff swaps in {off}")
    public record Unuse(Offset off) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            SlotId slot = m.file().swapped(off);
            if (!m.swapoffRunning() || (slot != null && m.deviceStateOf(slot) != SwapDeviceState.IN_SWAPOFF)) {
                return NO_SWAPOFF_RUNNING;
            }
            return slot == null ? NOT_SWAPPED : Guards.canLockCachedPage(m, m.cachedAt(slot));
        }

        @Override
        public Outcome step(Machine m) {
            SlotId slot = Guards.guaranteed(m.file().swapped(off));
            Pfn page = Guards.guaranteed(m.cachedAt(slot));
            return Outcome.ok(ShmemFaults.moveToPageCache(m, off, page, slot));
        }
    }
}
