package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.OBSERVATION;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.CALL;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Call.Poking;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps by which ptrace reads and writes the memory tags of another process ({@code access_remote_tags}). A read
 * ignores the PTE's permissions, so it works even through {@code PROT_NONE}. The page must be mapped already, since
 * faulting it in is a separate step.
 */
public final class Ptrace {
    private Ptrace() {}

    /**
     * A tracer reads one granule's tag ({@code PTRACE_PEEKMTETAGS}). The zero page and a page without
     * {@code PG_mte_tagged} read as tag 0. Locks: {@code mmap_lock} (read).
     *
     * @param granule the index of the granule in the page, from 0
     */
    @Operation(kernel = "access_remote_tags", by = OBSERVATION, text = "a tracer reads the tag of {va} of {mm}")
    public record Peek(MmId mm, Va va, int granule) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canReachPage(m, mm, va);
            if (rejection == null) {
                rejection = requireTaggedVma(m, mm, va);
            }
            if (rejection != null) {
                return rejection;
            }
            Pte.Present entry = m.mm(mm).present(va); // null for the zero page
            // The zero page needs no tag storage.
            return entry == null || m.hasStorage(entry.page()) ? null : NO_STORAGE;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.value(m.mappedContent(mm, va).tags().get(granule), m);
        }
    }

    /**
     * A tracer writes one granule's tag ({@code PTRACE_POKEMTETAGS}), and keeps a reference on the page. The PTE must
     * be writable. A read-only page may be shared, so it needs a write fault first. Locks: {@code mmap_lock} (read),
     * which is held until the next step has marked the page dirty.
     *
     * @param granule the index of the granule in the page, from 0
     * @param tag 0 to 15
     */
    @Operation(kernel = "access_remote_tags", by = PROGRAM, text = "a tracer tags {va} of {mm}")
    public record Poke(MmId mm, Va va, int granule, int tag) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canReachPage(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pte.Mapped entry = m.mm(mm).mapped(va);
            boolean writable = entry != null && entry.prot().writable();
            return writable ? requireTaggedVma(m, mm, va) : NOT_ACCESSIBLE;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.mm(mm).presentAt(va).page();
            Page content = m.page(page);
            // Poking records that the call is still in progress, until Finish.
            return Outcome.ok(m.withPage(page, content.withTags(content.tags().with(granule, tag)))
                    .withGhost(mm, va, ghost -> ghost.withTags(ghost.tags().with(granule, tag)))
                    .withCall(mm, new Poking(page)));
        }
    }

    /**
     * The tracer marks the folio dirty, and drops its reference. This is needed because a tag write by ptrace does not
     * set the PTE's dirty bit. Until this step, only the reference keeps reclaim from dropping the folio. Locks: folio
     * lock.
     */
    @Operation(kernel = "set_page_dirty_lock", ends = CALL, text = "the tracer of {mm} marks the page dirty")
    public record Finish(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            if (!(m.mm(mm).call() instanceof Poking call)) {
                return NO_SUCH_CALL;
            }
            return m.folio(call.page()).locked() ? FOLIO_LOCKED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.call(mm, Poking.class).page();
            Machine out = m.withFolio(page, m.folio(page).withDirty(true)).withCall(mm, null);
            // Drop the tracer's reference, which may free the page.
            return Outcome.ok(Release.put(out, page));
        }
    }

    private static @Nullable Rejection canReachPage(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        return m.mm(mm).mapped(va) == null ? NOT_PRESENT : null;
    }

    private static @Nullable Rejection requireTaggedVma(Machine m, MmId mm, Va va) {
        return m.mm(mm).vmas().at(va).mte() ? null : NOT_TAGGED;
    }
}
