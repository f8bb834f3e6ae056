package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.fork.ZeroPage;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.vma.Mmap;
import java.util.List;
import org.junit.jupiter.api.Test;

class PtraceTest extends PathTest {
    private static final Op PEEK = new Ptrace.Peek(A, V0, 0);
    private static final Op POKE = new Ptrace.Poke(A, V0, 0, 7);
    private static final Op FINISH = new Ptrace.Finish(A);
    private static final Scenario OWNER = Scenario.boot().tagged(A, V0, P0).stg(A, V0, 6);
    private static final Scenario POKING = OWNER.then(POKE);

    private static Scenario vma(Prot prot, boolean mte) {
        return Scenario.boot().then(new Mmap(A, V0, 1, prot, mte));
    }

    private static void peeks(Scenario s, int tag) {
        s.then(PEEK, new Result.Value(tag));
    }

    @Test
    void aTracerReadsThroughAProtNonePte() {
        peeks(OWNER, 6);
        peeks(OWNER.protect(A, V0, Prot.NONE, false), 6);
    }

    @Test
    void aPageWithoutTagsReadsAsZero() {
        Machine owner = OWNER.machine();
        assertThat(PEEK.apply(owner.withPage(P0, owner.blank())).result()).isEqualTo(new Result.Value(0));
    }

    @Test
    void theProgramReadsTheTracersTag() {
        Scenario done = POKING.readsTag(A, V0, 7).then(FINISH).readsTag(A, V0, 7);
        assertThat(done.machine().folio(P0).dirty()).isTrue();
        assertThat(done.machine().references(P0)).isEqualTo(1);
    }

    @Test
    void theTracersReferenceKeepsThePage() {
        Scenario marked = OWNER.then(new LazyFree.Mark(A, V0)).then(POKE);
        marked.fails(new LazyFree.Discard(A, V0, /* busy= */ false), Errno.EBUSY)
                .then(FINISH)
                .readsTag(A, V0, 7);
    }

    @Test
    void aPokeLeavesTheFolioDirtyAndResident() {
        Scenario done = OWNER.then(new LazyFree.Mark(A, V0)).then(POKE).then(FINISH);
        done.fails(new LazyFree.Discard(A, V0, /* busy= */ false), Errno.EBUSY).readsTag(A, V0, 7);
    }

    @Test
    void aConcurrentlyReclaimedPageKeepsTheTag() {
        Scenario out = POKING.addToSwap(P0, S0)
                .then(new Reclaim.Unmap(A, V0, Op.Alloc.OK, Op.Alloc.OK))
                .then(new Reclaim.Writeback(P0, Op.Alloc.OK))
                .rejects(FINISH, Rejection.FOLIO_LOCKED)
                .fails(new Reclaim.Drop(P0, /* busy= */ false), Errno.EBUSY)
                .then(FINISH);
        out.then(new SwapIn.Lookup(A, V0)).then(new SwapIn.Map(A)).readsTag(A, V0, 7);
    }

    @Override
    protected List<Row> rejections() {
        Scenario boot = Scenario.boot();
        Scenario zero = vma(Prot.RW, true).then(new ZeroPage.Fault(A, V0));
        Scenario untagged = boot.untagged(A, V0, P0);
        return List.of(
                row(new Ptrace.Peek(B, V0, 0), "no process B", OWNER, Rejection.NO_SUCH_MM),
                row(PEEK, "A forks", OWNER.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(PEEK, "no VMA", boot, Rejection.NOT_MAPPED),
                row(PEEK, "nothing there", vma(Prot.RW, true), Rejection.NOT_PRESENT),
                row(PEEK, "swapped out", OWNER.swapOut(A, V0, S0), Rejection.NOT_PRESENT),
                row(PEEK, "a VMA without tags", untagged, Rejection.NOT_TAGGED),
                row(new Ptrace.Poke(B, V0, 0, 7), "no process B", OWNER, Rejection.NO_SUCH_MM),
                row(POKE, "another poke", POKING, Rejection.MMAP_LOCKED),
                row(POKE, "no VMA", boot, Rejection.NOT_MAPPED),
                row(POKE, "nothing there", vma(Prot.RW, true), Rejection.NOT_PRESENT),
                row(POKE, "the zero page", zero, Rejection.NOT_ACCESSIBLE),
                row(POKE, "shared after fork", OWNER.fork(A, B), Rejection.NOT_ACCESSIBLE),
                row(
                        POKE,
                        "closed, and without tags",
                        untagged.protect(A, V0, Prot.NONE, false),
                        Rejection.NOT_ACCESSIBLE),
                row(POKE, "a VMA without tags", untagged, Rejection.NOT_TAGGED),
                row(new Ptrace.Finish(B), "no process B", POKING, Rejection.NO_SUCH_MM),
                row(FINISH, "no poke", OWNER, Rejection.NO_SUCH_CALL),
                row(FINISH, "another call", OWNER.then(new Fork(A, B)), Rejection.NO_SUCH_CALL),
                row(FINISH, "under migration", POKING.then(new Migrate.Isolate(P0)), Rejection.FOLIO_LOCKED));
    }
}
