package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.C;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.P2;
import static dev.pagetwin.spec.Scenario.P3;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.S1;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static dev.pagetwin.spec.Scenario.V2;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Swapoff;
import dev.pagetwin.spec.op.swap.Unuse;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.junit.jupiter.api.Test;

class LargeSwapInTest extends PathTest {
    private static final Op READ = new LargeSwapIn.Read(A, P2, 1, /* bypass= */ false);
    private static final Op BYPASS = new LargeSwapIn.Read(A, P2, 1, /* bypass= */ true);
    private static final Op MAP = new LargeSwapIn.Map(A);
    private static final Scenario OUT = LargeTest.unmapped().write(P0).drop(P0);

    private static Scenario faulting(Scenario s, Va va) {
        return s.then(new SwapIn.Lookup(A, va));
    }

    private static Scenario assertContentRestored(Scenario s) {
        return s.reads(A, V0, 3).readsTag(A, V0, 5).reads(A, V1, 4).readsTag(A, V1, 6);
    }

    @Test
    void swapInRestoresTheTagsOfEachPage() {
        assertContentRestored(faulting(OUT, V1).then(READ).then(MAP))
                .shows(m -> m.head(P3), P2)
                .then(new FreeSwap(P3));
        assertContentRestored(faulting(OUT, V1)
                        .then(BYPASS)
                        .shows(m -> m.claimed(S0) && m.claimed(S1), true)
                        .then(MAP))
                .shows(m -> m.claimed(S0) || m.folio(P2).cached(), false);
    }

    @Test
    void doesNotRemapPagesThatSwapoffMapped() {
        Scenario half = faulting(OUT, V0).then(READ).then(new Swapoff()).then(new Unuse(A, V1));
        assertContentRestored(half.then(MAP).shows(m -> m.folio(P2).cached(), true));
    }

    @Test
    void anUnmappedFolioLeavesTheCacheAndTheFaultRetries() {
        Scenario shared = OUT.fork(A, B).then(new Munmap(A, V1, 1)).zapAll(A).then(new Mmap(A, V1, 1, Prot.RW, true));
        Scenario again = faulting(shared, V0).then(READ).fails(MAP, Errno.EAGAIN);
        again.shows(Machine::folios, shared.machine().folios())
                .swapIn(A, V0, P0)
                .reads(A, V0, 3)
                .readsTag(A, V0, 5);
    }

    @Test
    void aSwapCacheBypassMapsTheWholeFolioOrNothing() {
        Scenario read = faulting(OUT, V0).then(BYPASS).rejects(new Readahead(S1, P0), Rejection.SLOT_CLAIMED);
        assertContentRestored(read.then(MAP)).shows(m -> m.mm(A).swap(V1), (Pte.Swap) null);
    }

    @Override
    protected List<Row> rejections() {
        Scenario lookedUp = faulting(OUT, V0);
        Scenario read = lookedUp.then(READ);
        Scenario moved = OUT.then(new Mremap(A, V1, 1, 1, V2)).then(new Mremap.MovePte(A, Op.Alloc.OK));
        Scenario parted = OUT.fork(A, B)
                .then(new Munmap(A, V1, 1))
                .zapAll(A)
                .then(new Munmap(B, V0, 1))
                .zapAll(B)
                .then(new Mmap(B, V0, 1, Prot.RW, true));
        Scenario clearing = LargeTest.boot()
                .then(new Mmap(A, V0, 2, Prot.RW, false))
                .then(new Large.Fault(A, V0, 1, P0))
                .fork(A, B)
                .addToSwap(P0, S0)
                .unmap(A, V0)
                .putback(P0)
                .protect(A, V0, Prot.RW, true)
                .then(new SwapIn.Lookup(A, V0))
                .then(new Mprotect(B, V0, 1, Prot.RW, true))
                .then(new Mprotect.ClearTags(B));
        return List.of(
                row(new SwapIn.Map(A), "the whole folio, past the cache", lookedUp.then(BYPASS), Rejection.LARGE),
                row(
                        new LargeSwapIn.Read(B, P2, 1, /* bypass= */ false),
                        "A has claimed s0",
                        faulting(parted, V0)
                                .then(new SwapIn.Read(A, P0, /* bypass= */ true))
                                .then(new SwapIn.Lookup(B, V1)),
                        Rejection.SLOT_CLAIMED),
                row(MAP, "B clears p0", clearing, Rejection.TAGS_LOCKED),
                row(
                        new LargeSwapIn.Read(B, P2, 1, /* bypass= */ false),
                        "no process B",
                        lookedUp,
                        Rejection.NO_SUCH_MM),
                row(READ, "A has no call", OUT, Rejection.NO_SUCH_CALL),
                row(READ, "read already", read, Rejection.CACHED),
                row(READ, "at v2, the slot is the second", faulting(moved, V2), Rejection.NOT_ALIGNED),
                row(READ, "v1 has no VMA", faulting(moved, V0), Rejection.SPANS_VMAS),
                row(
                        READ,
                        "s1 has no user",
                        faulting(
                                moved.then(new Munmap(A, V2, 1)).zapAll(A).then(new Mmap(A, V1, 1, Prot.RW, true)), V0),
                        Rejection.SLOT_UNUSED),
                row(READ, "s1 is cached", lookedUp.then(new Readahead(S1, P0)), Rejection.CACHED),
                row(
                        READ,
                        "B reads both",
                        faulting(OUT.fork(A, B), V0)
                                .then(new SwapIn.Lookup(B, V0))
                                .then(new LargeSwapIn.Read(B, P0, 1, /* bypass= */ false)),
                        Rejection.CACHED),
                row(BYPASS, "the slots are shared", faulting(OUT.fork(A, B), V0), Rejection.NO_BYPASS),
                row(
                        new LargeSwapIn.Read(A, P1, 1, /* bypass= */ false),
                        "p1 is not aligned",
                        lookedUp,
                        Rejection.NOT_ALIGNED),
                row(READ, "p3 in use", faulting(OUT.tagged(A, V2, P3), V0), Rejection.PAGE_IN_USE),
                row(new LargeSwapIn.Map(C), "no process C", read, Rejection.NO_SUCH_MM),
                row(MAP, "A has no call", OUT, Rejection.NO_SUCH_CALL),
                row(MAP, "nothing read", lookedUp, Rejection.NOT_CACHED),
                row(MAP, "one page", lookedUp.then(new SwapIn.Read(A, P0, /* bypass= */ false)), Rejection.NOT_LARGE),
                row(MAP, "reclaim has it", read.then(new Reclaim.Isolate(P2)), Rejection.FOLIO_LOCKED));
    }
}
