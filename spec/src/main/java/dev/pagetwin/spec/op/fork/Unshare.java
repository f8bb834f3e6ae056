package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of an unshare fault ({@code FAULT_FLAG_UNSHARE}), which gives a process an exclusive page
 * ({@code PageAnonExclusive}) before a read-only pin. Like a write fault, it either reuses the page or copies it. But
 * it also works in a read-only VMA, and leaves the PTE read-only. Both faults map a copy by the same step,
 * {@link Cow.Map} ({@code cow.map} in traces).
 */
public final class Unshare {
    private Unshare() {}

    /**
     * Before a read-only pin, an unshare fault marks the page exclusive, because its reference count proves a single
     * owner. Locks: {@code mmap_lock} (read); page table lock; folio lock.
     */
    @Operation(kernel = "wp_can_reuse_anon_folio", text = "the page of {mm} at {va} becomes exclusive")
    public record Reuse(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canUnshare(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            return Cow.hasSingleOwner(m, m.mm(mm).presentAt(va).page()) ? null : SHARED;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(Cow.makeExclusive(m, m.mm(mm).presentAt(va).page()));
        }
    }

    /**
     * Before a read-only pin, an unshare fault copies a shared or transiently referenced page. {@code cow.map} then
     * maps the copy read-only. Locks: {@code mmap_lock} (read), until {@code cow.map}.
     *
     * @param page the frame to copy to, or null if none can be allocated
     * @param busy whether another task briefly holds a reference. The page is then copied even if it has a single owner
     */
    @Operation(kernel = "wp_page_copy", text = "the page of {mm} at {va} is copied to {page}, to be pinned")
    public record Copy(MmId mm, Va va, @Nullable Pfn page, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = canUnshare(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pfn from = m.mm(mm).presentAt(va).page();
            return Cow.canCopy(m, from, page, busy, m.mm(mm).vmas().at(va));
        }

        @Override
        public Outcome step(Machine m) {
            return Cow.copyPage(m, mm, va, page, /* unshare= */ true);
        }
    }

    private static @Nullable Rejection canUnshare(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Pte.Present entry = m.mm(mm).present(va);
        if (entry == null) {
            return NOT_PRESENT;
        }
        if (m.mm(mm).pmdMapped(va)) {
            return PMD_MAPPED;
        }
        if (entry.prot() != Prot.RO) {
            return NOT_ACCESSIBLE;
        }
        return m.page(entry.page()).exclusive() ? EXCLUSIVE : null;
    }
}
