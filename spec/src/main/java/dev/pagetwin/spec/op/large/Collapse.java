package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Call.Collapsing;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * khugepaged starts to collapse an aligned range into a large folio: it detaches the page table and locks the pages.
 * PTEs may be none or map the zero page, but not be swap or migration entries. Fails with EBUSY on an extra reference,
 * or with ENOMEM. Locks: {@code mmap_lock} (write), and the page table locks, until install or abort; the locks of the
 * folios.
 *
 * @param va the first page of the range
 * @param page the first frame to use, or null if no such folio can be allocated
 * @param busy whether another task holds a transient reference
 */
@Operation(kernel = "collapse_huge_page", text = "khugepaged collapses {va} of {mm} into {page}")
public record Collapse(MmId mm, Va va, int order, @Nullable Pfn page, boolean busy) implements Op {
    // This step begins the collapse. Copy and Install complete it, and Abort can end it at any point.
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Large.alignedPrivateRange(m, mm, va, order);
        if (rejection != null) {
            return rejection;
        }
        if (!m.mm(mm).vmas().at(va).prot().readable()) {
            return NOT_PERMITTED;
        }
        for (int i = 0; i < 1 << order; i++) {
            Pte pte = m.mm(mm).ptes().get(va.plus(i));
            if (pte instanceof Pte.Swap || pte instanceof Pte.Migration) {
                return NOT_PRESENT;
            }
        }
        if (m.mm(mm).pmdMapped(va)) {
            return PMD_MAPPED;
        }
        // With dynamic tag storage, a tagged folio would first need RAM to be reserved for its tags. That is not
        // modelled for a collapse, so a tagged VMA is rejected.
        if (m.managed() && m.mm(mm).vmas().at(va).mte()) {
            return NOT_TAGGABLE;
        }
        List<Pfn> sources = sources(m, mm, va, order);
        if (sources.isEmpty()) {
            return NOT_PRESENT;
        }
        if (sources.stream().anyMatch(source -> m.folio(source).locked())) {
            return FOLIO_LOCKED;
        }
        return Folios.canAllocate(m, page, order, /* tagged= */ false);
    }

    @Override
    public Outcome step(Machine m) {
        if (page == null) {
            return Outcome.failed(Errno.ENOMEM, m);
        }
        List<Pfn> sources = sources(m, mm, va, order);
        if (busy || sources.stream().anyMatch(source -> hasExtraReference(m, source))) {
            return Outcome.failed(Errno.EBUSY, m);
        }
        Machine out = m.withFolio(page, Folio.of(order));
        return Outcome.ok(setLocks(out, sources, FolioLock.COLLAPSE)
                .withCall(mm, new Collapsing(va, order, page, /* copied= */ false)));
    }

    /** The pages that the present PTEs of the range map. */
    private static List<Pfn> sources(Machine m, MmId mm, Va va, int order) {
        List<Pfn> sources = new ArrayList<>();
        for (int i = 0; i < 1 << order; i++) {
            Pte.Present entry = m.mm(mm).present(va.plus(i));
            if (entry != null) {
                sources.add(entry.page());
            }
        }
        return sources;
    }

    /** Whether the page has references besides mappings and the swap cache ({@code is_refcount_suitable}). */
    private static boolean hasExtraReference(Machine m, Pfn page) {
        int cacheReferences = m.folio(page).cached() ? m.folio(page).pages() : 0; // the swap cache has one per page
        return m.references(page) > Folios.mappingReferences(m, page) + cacheReferences;
    }

    private static Machine setLocks(Machine m, List<Pfn> pages, FolioLock lock) {
        Machine out = m;
        for (Pfn page : pages) {
            out = out.withFolio(page, out.folio(page).withLock(lock));
        }
        return out;
    }

    private static @Nullable Rejection requireCollapse(Machine m, MmId mm) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        return m.mm(mm).call() instanceof Collapsing ? null : NO_SUCH_CALL;
    }

    /**
     * khugepaged copies each page with its tags into the new folio. Holes are zeroed, and stay untagged until mapped,
     * except with the option {@code scrub}.
     */
    @Operation(kernel = "__collapse_huge_page_copy", ends = CALL, text = "khugepaged copies the pages")
    public record Copy(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireCollapse(m, mm);
            if (rejection != null) {
                return rejection;
            }
            return m.call(mm, Collapsing.class).copied() ? COPIED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Collapsing call = m.call(mm, Collapsing.class);
            // An address without a present page (a hole) gets a zeroed page. That page normally has no tags. On SPARC,
            // which the option scrub models, every zeroed page gets zero tags.
            boolean zeroingSetsTags = m.bounds().profile().scrub();
            Page zeroed = zeroingSetsTags ? m.blank().withTags(m.zeroContent().tags()) : m.blank();
            Machine out = m.withCall(mm, new Collapsing(call.va(), call.order(), call.to(), /* copied= */ true));
            for (int i = 0; i < 1 << call.order(); i++) {
                Pte.Present entry = m.mm(mm).present(call.va().plus(i));
                Page copy = entry == null ? zeroed : Folios.copy(m.page(entry.page()));
                out = out.withPage(call.to().plus(i), copy);
            }
            return Outcome.ok(out);
        }
    }

    /** Maps the large folio, unlocks the old pages and frees those without references. */
    @Operation(kernel = "collapse_huge_page", ends = CALL, text = "the new folio is mapped")
    public record Install(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = requireCollapse(m, mm);
            if (rejection != null) {
                return rejection;
            }
            return m.call(mm, Collapsing.class).copied() ? null : NOT_COPIED;
        }

        @Override
        public Outcome step(Machine m) {
            Collapsing call = m.call(mm, Collapsing.class);
            Vma vma = m.mm(mm).vmas().at(call.va());
            List<Pfn> sources = sources(m, mm, call.va(), call.order());
            Machine out = setLocks(m.withCall(mm, null), sources, FolioLock.NONE);
            for (int i = 0; i < 1 << call.order(); i++) {
                Va va = call.va().plus(i);
                out = Mapping.mapNewPage(
                        out, mm, va, new Pte.Present(call.to().plus(i), vma.prot(), vma.mte(), /* dirty= */ true));
            }
            for (Pfn source : sources) {
                // Several source pages may belong to one folio, which an earlier iteration may have freed.
                if (!out.free(source)) {
                    out = Release.putAfterUnmap(out, source);
                }
            }
            return Outcome.ok(out);
        }
    }

    /** khugepaged aborts the collapse and restores the range. */
    @Operation(kernel = "__collapse_huge_page_copy_failed", ends = CALL, text = "the collapse is aborted")
    public record Abort(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return requireCollapse(m, mm);
        }

        @Override
        public Outcome step(Machine m) {
            Collapsing call = m.call(mm, Collapsing.class);
            List<Pfn> sources = sources(m, mm, call.va(), call.order());
            Machine out = setLocks(m.withCall(mm, null), sources, FolioLock.NONE);
            return Outcome.ok(Release.put(out, call.to()));
        }
    }
}
