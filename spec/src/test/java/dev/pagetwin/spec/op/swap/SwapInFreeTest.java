package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.P2;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.large.LargeTest;
import dev.pagetwin.spec.state.Pte;
import java.util.List;
import org.junit.jupiter.api.Test;

class SwapInFreeTest extends PathTest {
    private static final Op SLOT = new SwapInFree.Slot(A);
    private static final Op ENTRY = new SwapInFree.SetPte(A);
    private static final Scenario OWNER =
            Scenario.boot().tagged(A, V0, P0).store(A, V0, 5).stg(A, V0, 6);
    private static final Scenario LOOKED = OWNER.swapOut(A, V0, S0).then(new SwapIn.Lookup(A, V0));
    private static final Scenario READ = LOOKED.then(new SwapIn.Read(A, P1, /* bypass= */ false));
    private static final Scenario GIVEN = READ.then(SLOT);

    @Test
    void theSlotIsFreedBeforeThePteIsSet() {
        Machine m = GIVEN.machine();
        assertThat(m.slot(S0).state()).isEqualTo(SlotState.IN_SLOT_CACHE);
        assertThat(m.mappings(P1)).isZero();
        assertThat(m.references(P1)).as("the fault's").isEqualTo(1);
        assertThat(m.mmapLocked(A)).isTrue();
    }

    @Test
    void reusingTheSlotDoesNotAffectThePageBeingSwappedIn() {
        Scenario others = Scenario.boot()
                .tagged(A, V0, P0)
                .stg(A, V0, 6)
                .tagged(A, V1, P1)
                .stg(A, V1, 3)
                .swapOut(A, V0, S0)
                .then(new SwapIn.Lookup(A, V0))
                .then(new SwapIn.Read(A, P0, /* bypass= */ false))
                .then(SLOT)
                .then(new FlushSlot(S0))
                .swapOut(A, V1, S0);
        Scenario swappedIn = others.then(ENTRY);
        swappedIn.readsTag(A, V0, 6);
        assertThat(swappedIn.machine().mm(A).swap(V1)).isEqualTo(new Pte.Swap(S0, /* exclusive= */ true));
        swappedIn.swapIn(A, V1, P1).readsTag(A, V1, 3);
    }

    @Test
    void afterSwapInOnlyThePteReferencesThePage() {
        Machine m = GIVEN.then(ENTRY).machine();
        assertThat(m.mm(A).presentAt(V0))
                .isEqualTo(new Pte.Present(P1, Prot.RO, /* tagged= */ true, /* dirty= */ false));
        assertThat(m.page(P1)).isEqualTo(OWNER.machine().page(P0));
        assertThat(m.folio(P1).dirty()).as("no slot has its content").isTrue();
    }

    @Override
    protected List<Row> rejections() {
        Scenario shared =
                OWNER.fork(A, B).addToSwap(P0, S0).unmap(A, V0).putback(P0).then(new SwapIn.Lookup(A, V0));
        Scenario writing = Scenario.boot(Scenario.ASYNC)
                .tagged(A, V0, P0)
                .addToSwap(P0, S0)
                .unmap(A, V0)
                .then(new Reclaim.Writeback(P0, Op.Alloc.OK))
                .then(new SwapIn.Lookup(A, V0));
        Scenario large = LargeTest.unmapped()
                .write(P0)
                .drop(P0)
                .then(new SwapIn.Lookup(A, V0))
                .then(new LargeSwapIn.Read(A, P2, 1, /* bypass= */ false));
        return List.of(
                row(new SwapInFree.Slot(B), "no process B", READ, Rejection.NO_SUCH_MM),
                row(SLOT, "A has no call", OWNER, Rejection.NO_SUCH_CALL),
                row(SLOT, "it has done so", GIVEN, Rejection.NO_SUCH_CALL),
                row(SLOT, "no page yet", LOOKED, Rejection.NOT_CACHED),
                row(
                        SLOT,
                        "read by a swap cache bypass",
                        LOOKED.then(new SwapIn.Read(A, P1, /* bypass= */ true)),
                        Rejection.NOT_CACHED),
                row(SLOT, "reclaim has isolated the page", READ.then(new Reclaim.Isolate(P1)), Rejection.FOLIO_LOCKED),
                row(SLOT, "of a large folio", large, Rejection.LARGE),
                row(SLOT, "the device is writing", writing, Rejection.UNDER_WRITEBACK),
                row(SLOT, "B has the page", shared, Rejection.NOT_EXCLUSIVE),
                row(new SwapInFree.SetPte(B), "no process B", GIVEN, Rejection.NO_SUCH_MM),
                row(ENTRY, "the slot is still its own", READ, Rejection.NO_SUCH_CALL));
    }
}
