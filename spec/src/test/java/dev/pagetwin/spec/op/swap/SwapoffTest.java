package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.ASYNC;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** swapon, swapoff and unuse. */
class SwapoffTest extends PathTest {
    private static final Scenario OWNER = owner(Scenario.SYNC);
    private static final Scenario SWAPPED = OWNER.swapOut(A, V0, S0);
    private static final Scenario IN_SWAPOFF = SWAPPED.then(new Swapoff());
    private static final Scenario AHEAD = IN_SWAPOFF.then(new Readahead(S0, P1));
    private static final Op UNUSE = new Unuse(A, V0);
    private static final Op FINISH = new Swapoff.Finish();
    private static final Op INTERRUPT = new Swapoff.Interrupt();

    private static Scenario owner(Profile profile) {
        return Scenario.boot(profile).tagged(A, V0, P0).store(A, V0, 5).stg(A, V0, 6);
    }

    @Test
    void swapoffDrainsTheSlotCache() {
        Scenario inSlotCache = SWAPPED.swapIn(A, V0, P0).then(new FreeSwap(P0));
        assertThat(inSlotCache.machine().slot(S0).state()).isEqualTo(SlotState.IN_SLOT_CACHE);

        Machine m = inSlotCache.then(new Swapoff()).machine();
        assertThat(m.devices().at(SwapDeviceId.FIRST)).isEqualTo(SwapDeviceState.IN_SWAPOFF);
        assertThat(m.slot(S0)).isEqualTo(Slot.FREE);
        assertThat(m.tagStore().saved().keys()).isEmpty();
    }

    @Test
    void swapoffKeepsSlotsInUse() {
        assertThat(IN_SWAPOFF.machine())
                .isEqualTo(SWAPPED.machine().withDeviceState(SwapDeviceId.FIRST, SwapDeviceState.IN_SWAPOFF));
    }

    @Test
    void unuseRestoresTagsAndMapsReadOnly() {
        Machine m = AHEAD.then(UNUSE).machine();
        assertThat(m.page(P1)).isEqualTo(OWNER.machine().page(P0));
        assertThat(m.mm(A).presentAt(V0))
                .isEqualTo(new Pte.Present(P1, Prot.RO, /* tagged= */ true, /* dirty= */ false));
        assertThat(m.users(S0)).isZero();
        assertThat(m.cachedAt(S0)).isEqualTo(P1);
    }

    @Test
    void unuseInAProtNoneVmaRestoresTheTags() {
        Machine m = SWAPPED.protect(A, V0, Prot.NONE, false)
                .then(new Swapoff())
                .then(new Readahead(S0, P1))
                .then(UNUSE)
                .machine();
        assertThat(m.mm(A).presentAt(V0).prot()).isEqualTo(Prot.NONE);
        assertThat(m.page(P1).tagState()).isEqualTo(TagState.TAGGED);
    }

    @Test
    void unuseWorksWhileAFaultHoldsTheLockForReading() {
        Scenario faulting = AHEAD.then(new SwapIn.Lookup(A, V0)).then(UNUSE);
        faulting.fails(new SwapIn.Map(A), Errno.EAGAIN);
    }

    @Test
    void finishTurnsAnEmptyDeviceOff() {
        Machine m = AHEAD.then(UNUSE).then(new FreeSwap(P1)).then(FINISH).machine();
        assertThat(m.devices().at(SwapDeviceId.FIRST)).isEqualTo(SwapDeviceState.OFF);
    }

    @Test
    void interruptEnablesTheDeviceWithItsRemainingSlots() {
        Machine m = IN_SWAPOFF.fails(INTERRUPT, Errno.EINTR).machine();
        assertThat(m).isEqualTo(SWAPPED.machine());
    }

    @Test
    void swaponTurnsTheDeviceOn() {
        Machine m = OWNER.then(new Swapoff()).then(FINISH).then(new Swapon()).machine();
        assertThat(m).isEqualTo(OWNER.machine());
    }

    @Override
    protected List<Row> rejections() {
        List<Row> rows = new ArrayList<>(unuses());
        Scenario off = OWNER.then(new Swapoff()).then(FINISH);
        rows.add(row(new Swapon(), "on", OWNER, Rejection.SWAP_NOT_OFF));
        rows.add(row(new Swapon(), "swapoff runs", IN_SWAPOFF, Rejection.SWAP_NOT_OFF));
        rows.add(row(new Swapoff(), "off", off, Rejection.SWAP_NOT_ON));
        rows.add(row(new Swapoff(), "swapoff runs", IN_SWAPOFF, Rejection.SWAP_NOT_ON));
        rows.add(row(FINISH, "on, and in use", SWAPPED, Rejection.NO_SWAPOFF_RUNNING));
        rows.add(row(FINISH, "off", off, Rejection.NO_SWAPOFF_RUNNING));
        rows.add(row(FINISH, "a slot has users", IN_SWAPOFF, Rejection.SLOT_IN_USE));
        rows.add(row(FINISH, "a page is still cached", AHEAD.then(UNUSE), Rejection.SLOT_IN_USE));
        rows.add(row(INTERRUPT, "on", OWNER, Rejection.NO_SWAPOFF_RUNNING));
        return rows;
    }

    private static List<Row> unuses() {
        Scenario isolated = AHEAD.then(new Reclaim.Isolate(P1));
        Scenario writing = owner(ASYNC)
                .addToSwap(P0, S0)
                .unmap(A, V0)
                .then(new Reclaim.Writeback(P0, Alloc.OK))
                .then(new Swapoff());
        Scenario clearing = Scenario.boot()
                .untagged(A, V0, P0)
                .fork(A, B)
                .addToSwap(P0, S0)
                .unmap(A, V0)
                .protect(A, V0, Prot.RW, true)
                .then(new Mprotect(B, V0, 1, Prot.RW, true))
                .then(new Mprotect.ClearTags(B))
                .then(new Swapoff());
        return List.of(
                row(UNUSE, "swap is on", SWAPPED, Rejection.NO_SWAPOFF_RUNNING),
                row(new Unuse(B, V0), "swap is on, and no process B", SWAPPED, Rejection.NO_SWAPOFF_RUNNING),
                row(new Unuse(B, V0), "no process B", IN_SWAPOFF, Rejection.NO_SUCH_MM),
                row(UNUSE, "A forks", AHEAD.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(new Unuse(B, V0), "B is being forked", AHEAD.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(UNUSE, "A unmaps", AHEAD.then(new Munmap(A, V0, 1)), Rejection.MMAP_LOCKED),
                row(UNUSE, "present", OWNER.then(new Swapoff()), Rejection.NOT_SWAPPED),
                row(UNUSE, "nothing mapped", Scenario.boot().then(new Swapoff()), Rejection.NOT_SWAPPED),
                row(UNUSE, "not read yet", IN_SWAPOFF, Rejection.NOT_CACHED),
                row(UNUSE, "reclaim has isolated the page", isolated, Rejection.FOLIO_LOCKED),
                row(UNUSE, "the device writes", writing, Rejection.UNDER_WRITEBACK),
                row(UNUSE, "B clears the page, and reclaim has isolated it", clearing, Rejection.FOLIO_LOCKED),
                row(UNUSE, "B clears the page", clearing.putback(P0), Rejection.TAGS_LOCKED));
    }
}
