package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.Scenario.A;
import static dev.pagetwin.spec.Scenario.B;
import static dev.pagetwin.spec.Scenario.P0;
import static dev.pagetwin.spec.Scenario.P1;
import static dev.pagetwin.spec.Scenario.S0;
import static dev.pagetwin.spec.Scenario.V0;
import static dev.pagetwin.spec.Scenario.V1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Scenario;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.PathTest;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.GupWrite;
import dev.pagetwin.spec.op.fork.Fork;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Tags;
import java.util.List;
import org.junit.jupiter.api.Test;

class LazyFreeTest extends PathTest {
    private static final Op MARK = new LazyFree.Mark(A, V0);
    private static final Op DISCARD = new LazyFree.Discard(A, V0, /* busy= */ false);
    private static final Scenario OWNER =
            Scenario.boot().tagged(A, V0, P0).store(A, V0, 5).stg(A, V0, 6);
    private static final Scenario MARKED = OWNER.then(MARK);

    @Test
    void aLazyFreePageIsCleanAndStillMapped() {
        Machine m = MARKED.reads(A, V0, 5).readsTag(A, V0, 6).machine();
        assertThat(m.folio(P0).lazyFree()).isTrue();
        assertThat(m.folio(P0).dirty()).isFalse();
        assertThat(m.mm(A).presentAt(V0))
                .isEqualTo(new Pte.Present(P0, Prot.RW, /* tagged= */ true, /* dirty= */ false));
        assertThat(m.mm(A).ghost().at(V0).discardable()).isTrue();
    }

    @Test
    void discardDropsDataAndTagsTogether() {
        Scenario discarded = MARKED.then(DISCARD);
        assertThat(discarded.machine().free(P0)).isTrue();
        assertThat(discarded.machine().mm(A).ghost().at(V0)).isEqualTo(Content.zero(2));
        discarded.then(new Fault(A, V0, /* write= */ false, P0)).reads(A, V0, 0).readsTag(A, V0, 0);
    }

    @Test
    void aTagStorePreventsTheDiscard() {
        Scenario kept = MARKED.stg(A, V0, 7).fails(DISCARD, Errno.EBUSY);
        kept.readsTag(A, V0, 7).reads(A, V0, 5).then(new Reclaim.AddToSwap(P0, S0));
    }

    @Test
    void aDataStorePreservesTheTagsToo() {
        Scenario kept = MARKED.store(A, V0, 8).fails(DISCARD, Errno.EBUSY);
        assertThat(kept.machine().mm(A).ghost().at(V0)).isEqualTo(new Content(8, Tags.of((byte) 6, (byte) 0)));
        kept.rejects(DISCARD, Rejection.NOT_LAZY_FREE).readsTag(A, V0, 6);
    }

    @Test
    void aReferencedPageIsNotDiscarded() {
        Machine m = MARKED.fails(new LazyFree.Discard(A, V0, /* busy= */ true), Errno.EBUSY)
                .readsTag(A, V0, 6)
                .machine();
        assertThat(m.folio(P0).lazyFree()).isFalse();
    }

    @Test
    void aSwapEntryIsFreedAtOnce() {
        Machine m = OWNER.swapOut(A, V0, S0).then(MARK).machine();
        assertThat(m.mm(A).ptes().isEmpty()).isTrue();
        assertThat(m.mm(A).ghost().at(V0)).isEqualTo(Content.zero(2));
        assertThat(m.slot(S0).state()).isNotEqualTo(SlotState.IN_USE);
    }

    @Test
    void madvFreeRemovesAPageFromTheSwapCache() {
        Machine m = OWNER.addToSwap(P0, S0).putback(P0).then(MARK).machine();
        assertThat(m.folio(P0).cached()).isFalse();
        assertThat(m.folio(P0).lazyFree()).isTrue();
    }

    @Test
    void aPageThatIsBeingReclaimedIsSkipped() {
        Machine m = OWNER.addToSwap(P0, S0).then(MARK).machine();
        assertThat(m.folio(P0).lazyFree()).isFalse();
        assertThat(m.folio(P0).cached()).isTrue();
    }

    @Test
    void aSharedPageIsMarkedWhileTheOthersPtesAreDirty() {
        Machine m = OWNER.fork(A, B).then(MARK).machine();
        assertThat(m.folio(P0).lazyFree()).isTrue();
        assertThat(m.mm(B).presentAt(V0).dirty()).isTrue();
        assertThat(m.mm(B).ghost().at(V0).discardable()).isFalse();
    }

    @Test
    void aSharedPageIsSkippedIfAnotherPteIsCleanOrTheFolioIsDirty() {
        Scenario.boot()
                .then(new Mmap(A, V0, 1, Prot.RW, true))
                .then(new Fault(A, V0, /* write= */ false, P0))
                .fork(A, B)
                .then(MARK)
                .shows(m -> m.folio(P0).lazyFree(), false);
        OWNER.then(new GupWrite(A, V0, 1))
                .fork(A, B)
                .then(MARK)
                .shows(m -> m.folio(P0).lazyFree(), false);
    }

    @Test
    void madvFreeOfAnEmptyPteChangesNothing() {
        Scenario vma = Scenario.boot().then(new Mmap(A, V0, 1, Prot.RW, true));
        assertThat(vma.then(MARK).machine()).isEqualTo(vma.machine());
    }

    @Test
    void aChildInheritsALazyFreePageAndLosesItAlone() {
        Scenario s = MARKED.fork(A, B).then(new LazyFree.Discard(B, V0, /* busy= */ false));
        assertThat(s.machine().mm(B).ptes().isEmpty()).isTrue();
        s.readsTag(A, V0, 6);
    }

    @Test
    void forkAndMremapSkipAPteThatIsDiscardedMeanwhile() {
        Machine forked = MARKED.then(new Fork(A, B))
                .then(DISCARD)
                .then(new Fork.CopyPte(A, Alloc.OK))
                .machine();
        assertThat(forked.mm(A).call()).isNull();
        assertThat(forked.mm(B).ptes().isEmpty()).isTrue();
        Machine moved = MARKED.then(new Mremap(A, V0, 1, 1, V1))
                .then(DISCARD)
                .then(new Mremap.MovePte(A, Alloc.OK))
                .machine();
        assertThat(moved.mm(A).call()).isNull();
        assertThat(moved.mm(A).ghost().at(V1)).isEqualTo(Content.zero(2));
    }

    @Test
    void migrationPreservesLazyFree() {
        Machine m = MARKED.then(new Migrate.Isolate(P0))
                .then(new Migrate.Unmap(A, V0))
                .then(new Migrate.Copy(P0, P1))
                .then(new Migrate.Move(P0, /* busy= */ false))
                .then(new Migrate.Remap(A, V0))
                .then(new Migrate.Finish(P0))
                .readsTag(A, V0, 6)
                .machine();
        assertThat(m.folio(P1).lazyFree()).isTrue();
    }

    @Override
    protected List<Row> rejections() {
        Scenario boot = Scenario.boot();
        Scenario clearing = boot.untagged(A, V0, P0)
                .then(MARK)
                .then(new Mprotect(A, V0, 1, Prot.RW, true))
                .then(new Mprotect.ClearTags(A));
        return List.of(
                row(new LazyFree.Mark(B, V0), "no process B", boot, Rejection.NO_SUCH_MM),
                row(MARK, "A forks", OWNER.then(new Fork(A, B)), Rejection.MMAP_LOCKED),
                row(MARK, "no VMA", boot, Rejection.NOT_MAPPED),
                row(new LazyFree.Discard(B, V0, /* busy= */ false), "no process B", MARKED, Rejection.NO_SUCH_MM),
                row(DISCARD, "swapped out", OWNER.swapOut(A, V0, S0), Rejection.NOT_PRESENT),
                row(DISCARD, "its tags are being cleared", clearing, Rejection.PTE_LOCKED),
                row(DISCARD, "under migration", MARKED.then(new Migrate.Isolate(P0)), Rejection.FOLIO_LOCKED),
                row(DISCARD, "reclaim has it, and it is not lazyfree", OWNER.addToSwap(P0, S0), Rejection.FOLIO_LOCKED),
                row(DISCARD, "it is not lazyfree", OWNER, Rejection.NOT_LAZY_FREE),
                row(new Reclaim.AddToSwap(P0, S0), "A has made it lazyfree", MARKED, Rejection.LAZY_FREE));
    }
}
