package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Call.Copying;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of a write fault on a read-only PTE of a writable VMA ({@code do_wp_page}). The fault either reuses the
 * page ({@link Reuse}), or copies it ({@link Copy}) and then maps the copy ({@link Map}).
 *
 * <p>{@code Map} and the helpers also serve unshare faults, which want an exclusive page but do not write.
 */
public final class Cow {
    private Cow() {}

    /**
     * A write fault reuses the page. An exclusive page is always reused and stays in the swap cache. Any other page
     * needs a reference count that proves a single owner, and becomes exclusive. Locks: {@code mmap_lock} (read); page
     * table lock; for a page that is not exclusive also the folio lock.
     */
    @Operation(kernel = "wp_page_reuse", text = "{mm} reuses its page at {va}")
    public record Reuse(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Cow.canBeginWriteFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pfn page = m.mm(mm).presentAt(va).page();
            return m.page(page).exclusive() || hasSingleOwner(m, page) ? null : SHARED;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present entry = m.mm(mm).presentAt(va);
            Machine out = m.page(entry.page()).exclusive() ? m : makeExclusive(m, entry.page());
            return Outcome.ok(AccessFlags.markYoungAndDirty(out.withPte(mm, va, entry.withProt(Prot.RW)), mm, va));
        }
    }

    /**
     * A write fault copies data and tags of a shared or transiently referenced page ({@code wp_page_copy},
     * {@code copy_highpage}). Locks: {@code mmap_lock} (read), until {@code cow.map}; the page table lock is dropped
     * for the copy.
     *
     * @param page the frame to copy to, or null if none can be allocated
     * @param busy whether another task briefly holds a reference on the old page (a transient reference)
     */
    @Operation(kernel = "wp_page_copy", text = "{mm}'s page at {va} is copied to {page}")
    public record Copy(MmId mm, Va va, @Nullable Pfn page, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Cow.canBeginWriteFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pfn from = m.mm(mm).presentAt(va).page();
            Vma vma = m.mm(mm).vmas().at(va);
            // Linux never copies an exclusive page: it reuses it.
            return m.page(from).exclusive() ? EXCLUSIVE : canCopy(m, from, page, busy, vma);
        }

        @Override
        public Outcome step(Machine m) {
            return copyPage(m, mm, va, page, /* unshare= */ false);
        }
    }

    /**
     * Maps the COW copy as exclusive if the PTE is unchanged; otherwise frees it and fails with EAGAIN. Locks:
     * {@code mmap_lock} (read); page table lock.
     */
    @Operation(kernel = "wp_page_copy", ends = CALL, text = "{mm} maps the copy")
    public record Map(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            return m.mm(mm).call() instanceof Copying ? null : NO_SUCH_CALL;
        }

        @Override
        public Outcome step(Machine m) {
            Copying call = m.call(mm, Copying.class);
            Machine out = m.withCall(mm, null);
            Pte.Present entry = m.mm(mm).present(call.va());
            boolean pteHasChanged = entry == null || !entry.page().equals(call.from()) || entry.prot() != Prot.RO;
            if (pteHasChanged) {
                Machine copyFreed = Release.put(out, call.to());
                return Outcome.failed(Errno.EAGAIN, Release.put(copyFreed, call.from()));
            }
            Vma vma = m.mm(mm).vmas().at(call.va());
            // An unshare fault only wants a private copy, and maps it without write permission.
            Prot prot = call.unshare() ? vma.prot().min(Prot.RO) : Prot.RW;
            Pte.Present copy = new Pte.Present(call.to(), prot, vma.mte(), /* dirty= */ !call.unshare());
            out = Mapping.mapNewPage(out, mm, call.va(), copy);
            return Outcome.ok(Release.putAfterUnmap(out, call.from()));
        }
    }

    public static @Nullable Rejection canBeginWriteFault(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (!m.mm(mm).vmas().at(va).prot().writable()) {
            return NOT_PERMITTED;
        }
        Pte.Present entry = m.mm(mm).present(va);
        if (entry == null) {
            return NOT_PRESENT;
        }
        if (m.mm(mm).pmdMapped(va)) {
            return PMD_MAPPED;
        }
        return entry.prot() == Prot.RO ? null : NOT_ACCESSIBLE; // only a read-only PTE takes this fault
    }

    /**
     * Whether the reference count proves a single owner ({@code wp_can_reuse_anon_folio}). The page must have one
     * mapping. Its only other reference may be that of the swap cache, if the page can be removed from there. Always
     * false for a KSM page, and for a large folio, whose reuse is the separate operation {@code LargeReuse}.
     */
    static boolean hasSingleOwner(Machine m, Pfn page) {
        int cacheReferences = m.folio(page).cached() ? 1 : 0;
        boolean isOnlyMapping =
                !m.folio(page).large() && !m.folio(page).ksm() && m.references(page) == 1 + cacheReferences;
        return isOnlyMapping && (cacheReferences == 0 || Release.canFreeSwap(m, page));
    }

    static Machine makeExclusive(Machine m, Pfn page) {
        return Release.deleteFromSwapCache(m, page).withExclusive(page, true);
    }

    static @Nullable Rejection canCopy(Machine m, Pfn from, @Nullable Pfn to, boolean busy, Vma vma) {
        // With a single owner and no transient reference (busy), Linux would reuse the page instead.
        return !busy && hasSingleOwner(m, from) ? EXCLUSIVE : Guards.canAllocate(m, to, vma.mte());
    }

    /** A null {@code to} stands for a failed allocation. */
    static Outcome copyPage(Machine m, MmId mm, Va va, @Nullable Pfn to, boolean unshare) {
        if (to == null) {
            return Outcome.failed(Errno.ENOMEM, m);
        }
        Pfn from = m.mm(mm).presentAt(va).page();
        boolean tagged = m.mm(mm).vmas().at(va).mte();
        return Outcome.ok(TagStorageUse.allocateFolio(m, to, Folio.NEW, tagged)
                .withPage(to, Folios.copy(m.page(from)))
                .withCall(mm, new Copying(va, from, to, unshare)));
    }
}
