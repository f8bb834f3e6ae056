package dev.pagetwin.impl.path.migrate;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagState;
import org.junit.jupiter.api.Test;

/** A page on its way to another frame, step by step. */
class MigrateTest {
    private static final Geometry SMALL = new Geometry(2, 1, 3, 1, 3);

    private static void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
    }

    private static void refused(long outcome, Rejection why) {
        assertThatResult(outcome).isEqualTo(ResultCode.rejected(why));
    }

    /** A kernel in which mm 0 has stored tag 7 and data 3 in frame 0. */
    private static Kernel tagged(MteSwapTags design) {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), design);
        ok(k.mmap.mmap(0, 0, 1, Prot.RW, true));
        ok(k.fault.fault(0, 0, /* write= */ true, 0));
        ok(k.stg.stg(0, 0, 2, 7));
        ok(k.store.store(0, 0, 3));
        return k;
    }

    /** A tagged page whose PTE is a migration entry. */
    private static Kernel unmapped() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.migrate.isolate(0));
        ok(k.migrate.unmap(0, 0));
        k.checkRep();
        return k;
    }

    private static void move(Kernel k) {
        ok(k.migrate.copy(0, 1));
        k.checkRep();
        ok(k.migrate.move(0, /* busy= */ false));
        k.checkRep();
    }

    @Test
    void dataAndTagsArriveAndTheSourceIsFree() {
        Kernel k = unmapped();
        move(k);
        ok(k.migrate.remap(0, 0));
        ok(k.migrate.finish(0));
        k.checkRep();
        assertThatResult(k.load.load(0, 0)).isEqualTo(ResultCode.value(3));
        assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
        assertThat(k.view().isFree(0)).as("page frame 0 is free").isTrue();
        assertThat(PteCodec.pfn(k.view().pte(0, 0))).isEqualTo(1);
        assertThat(k.view().dirty(1)).as("page frame 1 is dirty").isTrue();
    }

    @Test
    void theViewShowsTheMigrationStage() {
        Kernel k = unmapped();
        KernelView view = k.view();
        assertThat(PteCodec.isMigration(view.pte(0, 0)))
                .as("the PTE is a migration entry")
                .isTrue();
        assertThat(view.pteSwap(0, 0)).as("the PTE at va 0 is a swap entry").isFalse();
        assertThat(PteCodec.migrationPfn(view.pte(0, 0))).isZero();
        assertThat(PteCodec.migrationWritable(view.pte(0, 0)))
                .as("the migration entry is writable")
                .isTrue();
        assertThat(PteCodec.migrationDirty(view.pte(0, 0)))
                .as("the migration entry is dirty")
                .isTrue();
        assertThat(view.lockHolder(0)).isEqualTo(FolioLock.MIGRATION);
        ok(k.migrate.copy(0, 1));
        assertThat(view.lockHolder(1)).isEqualTo(FolioLock.DESTINATION);
        assertThat(view.migrationTo(0)).isEqualTo(1);
        assertThat(view.moved(0))
                .as("the migration of page frame 0 has moved it")
                .isFalse();
        ok(k.migrate.move(0, /* busy= */ false));
        assertThat(view.moved(0))
                .as("the migration of page frame 0 has moved it")
                .isTrue();
    }

    @Test
    void aFailedMoveIsTriedAgainOrGivenUp() {
        Kernel k = unmapped();
        ok(k.migrate.copy(0, 1));
        assertThatResult(k.migrate.move(0, /* busy= */ true)).isEqualTo(ResultCode.failed(Errno.EAGAIN));
        ok(k.migrate.copy(0, 1));
        refused(k.migrate.remap(0, 0), Rejection.NOT_MOVED);
        ok(k.migrate.undo(0));
        k.checkRep();
        assertThat(k.view().isFree(1)).as("page frame 1 is free").isTrue();
        assertThat(k.view().tagState(1)).isEqualTo(TagState.UNTAGGED);
        ok(k.migrate.remap(0, 0));
        ok(k.migrate.finish(0));
        assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
    }

    @Test
    void anExtraReferenceFailsTheMove() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.fork.fork(0, 1));
        ok(k.fork.copyPte(0, /* dupFails= */ false));
        ok(k.cow.copy(1, 0, 2, /* busy= */ false));
        ok(k.migrate.isolate(0));
        ok(k.migrate.unmap(0, 0));
        ok(k.migrate.unmap(1, 0));
        ok(k.migrate.copy(0, 1));
        assertThatResult(k.migrate.move(0, /* busy= */ false)).isEqualTo(ResultCode.failed(Errno.EAGAIN));
        assertThatResult(k.cow.map(1)).isEqualTo(ResultCode.failed(Errno.EAGAIN));
        ok(k.migrate.move(0, /* busy= */ false));
        k.checkRep();
    }

    @Test
    void theSlotMovesWithThePage() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.reclaim.addToSwap(0, 0));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        ok(k.reclaim.putback(0));
        ok(k.migrate.isolate(0));
        move(k);
        assertThat(k.view().cachedAt(0)).isEqualTo(1);
        assertThat(k.view().folioSlot(0)).isEqualTo(-1);
        ok(k.migrate.finish(0));
        ok(k.swapIn.lookup(0, 0));
        ok(k.swapIn.map(0));
        k.checkRep();
        assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
    }

    @Test
    void aZappedMigrationEntryLeavesAPageThatFinishFrees() {
        Kernel k = unmapped();
        move(k);
        ok(k.munmap.munmap(0, 0, 1));
        refused(k.migrate.remap(0, 0), Rejection.NOT_MAPPED);
        ok(k.zap.zap(0));
        k.checkRep();
        ok(k.migrate.finish(0));
        k.checkRep();
        assertThat(k.view().isFree(0)).as("page frame 0 is free").isTrue();
        assertThat(k.view().isFree(1)).as("page frame 1 is free").isTrue();
    }

    @Test
    void anArchitectureThatCannotSaveKeepsTheOldPte() {
        Kernel k = tagged(new MteSwapTags() {
            @Override
            public boolean migrateOne(int mm, int va, long oldPte, int pfn) {
                return false;
            }
        });
        ok(k.migrate.isolate(0));
        assertThatResult(k.migrate.unmap(0, 0)).isEqualTo(ResultCode.failed(Errno.ENOMEM));
        k.checkRep();
        assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
    }
}
