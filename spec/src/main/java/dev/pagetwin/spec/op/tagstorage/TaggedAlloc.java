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
 * The first step of a write fault that allocates a tagged folio, and must then wait for the folio's tag storage.
 *
 * <p>An ordinary fault maps the folio at once, and leaves the reservation to the next access. The faults here reserve
 * during the allocation, as version 2 of the patch series does ({@code reserve_tag_storage} from
 * {@code prep_new_page}). Later, {@link Storage.Claim} reserves each block and maps the folio, or {@link Storage.Fail}
 * frees the folio.
 *
 * <p>Locks: {@code mmap_lock} (read), and the mutex of tag storage, until the last block is reserved.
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
            return canBegin(m, mm, va, /* order= */ 0, page);
        }

        @Override
        public Outcome step(Machine m) {
            return beginReservation(m, mm, va, /* order= */ 0, page);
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
            return canBegin(m, mm, va, order, page);
        }

        @Override
        public Outcome step(Machine m) {
            return beginReservation(m, mm, va, order, page);
        }
    }

    private static @Nullable Rejection canBegin(Machine m, MmId mm, Va va, int order, Pfn page) {
        // Borrow the checks of an ordinary write fault. With a null page, it checks the addresses but no frames.
        Rejection rejection = new dev.pagetwin.spec.op.large.Large.Fault(mm, va, order, /* page= */ null).guard(m);
        if (rejection != null) {
            return rejection;
        }
        rejection = m.mm(mm).vmas().at(va).mte() ? Folios.canAllocate(m, page, order, /* tagged= */ true) : NOT_TAGGED;
        if (rejection != null) {
            return rejection;
        }
        Machine afterAllocation = TagStorageUse.allocateFolio(m, page, Folio.of(order), /* tagged= */ true);
        if (afterAllocation.hasStorage(page)) { // there is nothing to wait for
            return HAS_STORAGE;
        }
        boolean anotherTaskIsReserving = m.claim() != null;
        return anotherTaskIsReserving ? STORAGE_LOCKED : null;
    }

    private static Outcome beginReservation(Machine m, MmId mm, Va va, int order, Pfn page) {
        Reserving call = new Reserving(va, page, m.block(page), /* tries= */ 0, /* allocating= */ true);
        return Outcome.ok(m.withFolio(page, Folio.of(order)).withCall(mm, call));
    }
}
