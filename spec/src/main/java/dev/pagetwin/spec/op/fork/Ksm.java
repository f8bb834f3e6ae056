package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of kernel same-page merging ({@code try_to_merge_one_page}): write-protect each of two pages, and then
 * merge them. KSM may do so in every private VMA, as with {@code PR_SET_MEMORY_MERGE}. A page with memory tags is never
 * merged, because {@code memcmp_pages} reports it as different from any other page. KSM's search for equal pages is not
 * modelled: the pages are arguments of the step. A later write to a merged page is an ordinary copy-on-write fault.
 */
public final class Ksm {
    private Ksm() {}

    /**
     * KSM makes the PTE read-only and clean so that the page is stable for comparison. The folio becomes dirty,
     * non-exclusive and a KSM page. Fails with EBUSY if it has references besides mappings and the swap cache, since
     * their holder could write to it. Locks: {@code mmap_lock} (read); folio lock; page table lock.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(kernel = "write_protect_page", text = "KSM write-protects {va} of {mm}")
    public record Protect(MmId mm, Va va, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canScan(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pfn page = m.mm(mm).presentAt(va).page();
            return m.folio(page).locked() ? FOLIO_LOCKED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present entry = m.mm(mm).presentAt(va);
            Pfn page = entry.page();
            Folio folio = m.folio(page);
            int expectedReferences = m.mappings(page) + (folio.cached() ? 1 : 0); // its PTEs and the swap cache
            if (busy || m.references(page) > expectedReferences) {
                return Outcome.failed(Errno.EBUSY, m);
            }
            Pte.Present readOnly = entry.withProt(entry.prot().min(Prot.RO)).withDirty(false);
            // The folio counts as a KSM page from now on, although no other PTE has been merged into it yet.
            return Outcome.ok(m.withFolio(page, folio.withDirty(true).merged())
                    .withExclusive(page, false)
                    .withPte(mm, va, readOnly));
        }
    }

    /**
     * KSM points the PTE at an identical page. Locks: {@code mmap_lock} (read); both folio locks; page table lock.
     *
     * @param page the page to map instead
     */
    @Operation(kernel = "replace_page", text = "{va} of {mm} is merged into {page}")
    public record Merge(MmId mm, Va va, Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canScan(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            if (m.free(page)) {
                return PAGE_FREE;
            }
            Pfn own = m.mm(mm).presentAt(va).page();
            if (own.equals(page)) {
                return MERGED;
            }
            if (m.mappings(page) == 0) {
                return NOT_MAPPED;
            }
            if (m.file().holds(page)) {
                return FILE_BACKED;
            }
            if (m.folio(page).large()) {
                return LARGE;
            }
            if (m.folio(own).locked() || m.folio(page).locked()) {
                return FOLIO_LOCKED;
            }
            // Both pages must have been through Protect, which sets ksm(). Until then their content may still change.
            if (!m.folio(own).ksm() || !m.folio(page).ksm()) {
                return WRITABLE;
            }
            return areIdentical(m.page(own), m.page(page)) ? null : DIFFERENT;
        }

        private static boolean areIdentical(Page first, Page other) {
            return first.data() == other.data() && !first.tagged() && !other.tagged();
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present old = m.mm(mm).presentAt(va);
            Folio own = m.folio(old.page());
            Vma vma = m.mm(mm).vmas().at(va);
            Pte.Present merged = new Pte.Present(page, vma.prot().min(Prot.RO), vma.mte(), /* dirty= */ false);
            // The old PTE's dirty bit moves to its folio.
            Machine out = m.withFolio(old.page(), own.withDirty(own.dirty() || old.dirty()));
            return Outcome.ok(Release.putAfterUnmap(Mapping.setPte(out, mm, va, merged), old.page()));
        }
    }

    /**
     * KSM replaces an untagged, zero-filled page with the zero page ({@code use_zero_pages}). Locks: {@code mmap_lock}
     * (read); folio lock; page table lock.
     */
    @Operation(kernel = "try_to_merge_with_zero_page", text = "{va} of {mm} is merged into the zero page")
    public record MergeZero(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canScan(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pfn own = m.mm(mm).presentAt(va).page();
            if (m.folio(own).locked()) {
                return FOLIO_LOCKED;
            }
            if (!m.folio(own).ksm()) {
                return WRITABLE;
            }
            return m.page(own).data() == 0 && !m.page(own).tagged() ? null : DIFFERENT;
        }

        @Override
        public Outcome step(Machine m) {
            Pte.Present old = m.mm(mm).presentAt(va);
            Folio own = m.folio(old.page());
            Vma vma = m.mm(mm).vmas().at(va);
            Pte.Zero zeroPagePte = new Pte.Zero(vma.prot().readable(), vma.mte());
            // The old PTE's dirty bit moves to its folio.
            Machine out = m.withFolio(old.page(), own.withDirty(own.dirty() || old.dirty()))
                    .withPte(mm, va, zeroPagePte);
            return Outcome.ok(Release.putAfterUnmap(out, old.page()));
        }
    }

    /** Requires what ksmd looks for: a present, private page of order 0 at the address. */
    private static @Nullable Rejection canScan(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Pte.Present entry = m.mm(mm).present(va);
        if (entry == null) {
            return NOT_PRESENT;
        }
        return m.folio(entry.page()).large() ? LARGE : null;
    }
}
