package dev.pagetwin.spec.op.tagstorage;

import static dev.pagetwin.spec.id.Rejection.HAS_STORAGE;
import static dev.pagetwin.spec.id.Rejection.NOT_TAGGED;
import static dev.pagetwin.spec.id.Rejection.STORAGE_LOCKED;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Call.Reserving;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A first write to a tagged VMA, for which the allocator picks frames whose tag storage holds data. It waits until that
 * data has migrated ({@code reserve_tag_storage} from {@code prep_new_page}, as in RFC v2). {@code storage.claim} then
 * maps the folio, or {@code storage.fail} frees it. In contrast, {@code fault} leaves the reservation to the next
 * access.
 *
 * <p>Locks: {@code mmap_lock} (read), and the mutex of tag storage, until the last claim.
 */
public final class TaggedAlloc {
    private TaggedAlloc() {}

    /**
     * A write fault in a tagged VMA allocates one page whose tag storage is not ready, and starts to reserve its block.
     */
    @Operation(kernel = "reserve_tag_storage", text = "{mm} allocates {page} for {va}, and waits for tag storage")
    public record Small(MmId mm, Va va, Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return mustWait(m, mm, va, 0, page);
        }

        @Override
        public Outcome step(Machine m) {
            return reserve(m, mm, va, 0, page);
        }
    }

    /**
     * A write fault in a tagged VMA allocates a large folio whose tag storage is not ready, and starts to reserve its
     * blocks.
     */
    @Operation(
            kernel = "reserve_tag_storage",
            text = "{mm} allocates large folio {page} for {va}, and waits for tag storage")
    public record Large(MmId mm, Va va, int order, Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return mustWait(m, mm, va, order, page);
        }

        @Override
        public Outcome step(Machine m) {
            return reserve(m, mm, va, order, page);
        }
    }

    /**
     * Requires that a write fault can allocate this folio, that the folio would get no tag storage at once, and that no
     * other reservation is in progress.
     */
    private static @Nullable Rejection mustWait(Machine m, MmId mm, Va va, int order, Pfn page) {
        Rejection rejection = new dev.pagetwin.spec.op.large.Large.Fault(mm, va, order, null).guard(m);
        if (rejection != null) {
            return rejection;
        }
        rejection = m.mm(mm).vmas().at(va).mte() ? Folios.canAllocate(m, page, order, /* tagged= */ true) : NOT_TAGGED;
        if (rejection != null) {
            return rejection;
        }
        if (TagStorageUse.allocateFolio(m, page, Folio.of(order), /* tagged= */ true)
                .hasStorage(page)) {
            return HAS_STORAGE;
        }
        return m.claim() == null ? null : STORAGE_LOCKED;
    }

    private static Outcome reserve(Machine m, MmId mm, Va va, int order, Pfn page) {
        Reserving call = new Reserving(va, page, m.block(page), /* tries= */ 0, /* allocating= */ true);
        return Outcome.ok(m.withFolio(page, Folio.of(order)).withCall(mm, call));
    }
}
