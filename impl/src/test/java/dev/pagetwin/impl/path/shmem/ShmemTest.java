package dev.pagetwin.impl.path.shmem;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.adi.Adi;
import dev.pagetwin.impl.arch.adi.AdiRepaired;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A page of the file, step by step. */
class ShmemTest {
    private static final Geometry SMALL = new Geometry(2, 1, 2, 1, 3, 1, 0);

    private static void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
    }

    /** A kernel in which mm 0 has stored tag 7 and data 3 in frame 0, which the file has, too. */
    private static Kernel tagged(ArchHooks design) {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), design);
        ok(k.shmem.mmap(0, 0, 1, 0, Prot.RW, true));
        ok(k.shmem.add(0, 0));
        ok(k.shmem.fault(0, 0, /* write= */ true));
        ok(k.stg.stg(0, 0, 2, 7));
        ok(k.store.store(0, 0, 3));
        return k;
    }

    /** A tagged shmem page, swapped out to slot 0. */
    private static Kernel swapped(ArchHooks design) {
        Kernel k = tagged(design);
        ok(k.pageout.isolate(0));
        ok(k.pageout.unmap(0, 0));
        ok(k.pageout.writepage(0, 0, FailNth.NEVER));
        k.checkRep();
        ok(k.reclaim.writeback(0, FailNth.NEVER));
        ok(k.reclaim.drop(0, /* busy= */ false));
        k.checkRep();
        return k;
    }

    private static void swapIn(Kernel k) {
        ok(k.shmem.lookup(0, 0));
        ok(k.swapIn.read(0, 1, /* bypass= */ false));
        ok(k.shmem.swapIn(0));
        k.checkRep();
        ok(k.shmem.fault(0, 0, /* write= */ false));
    }

    private static List<String> leakedTags(Kernel k) {
        List<String> leakedTags = new ArrayList<>();
        k.view().leakedTags(leakedTags::add);
        return leakedTags;
    }

    @Test
    void dataAndTagsSurviveShmemSwap() {
        for (ArchHooks design : List.of(new MteSwapTags(), new MteSaveAtUnmap(), new AdiRepaired())) {
            Kernel k = swapped(design);
            swapIn(k);
            assertThatResult(k.ldg.ldg(0, 0, 2)).as(design.toString()).isEqualTo(ResultCode.value(7));
            assertThatResult(k.load.load(0, 0)).isEqualTo(ResultCode.value(3));
            assertThat(leakedTags(k)).isEmpty();
        }
    }

    @Test
    void adiAsPostedSavesNothingOfASharedPage() {
        Kernel k = swapped(new Adi());
        assertThat(k.view().expectedFileTags(0, 0, new byte[3]))
                .as("the file's page has saved tags")
                .isFalse();
    }

    @Test
    void theSlotIsFreedWhileThePageChangesCaches() {
        Kernel k = swapped(new MteSwapTags());
        KernelView view = k.view();
        assertThat(view.fileSlot(0)).isZero();
        assertThat(view.filePage(0)).isEqualTo(-1);
        assertThat(view.swapCount(0)).isEqualTo(1);
        swapIn(k);
        assertThat(view.slotState(0)).isEqualTo(SlotState.FREE);
        assertThat(view.filePage(0)).isEqualTo(1);
        assertThat(view.fileSlot(0)).isEqualTo(-1);
        assertThat(view.refcount(1)).isEqualTo(2);
        assertThat(view.dirty(1)).as("page frame 1 is dirty").isTrue();
    }

    @Test
    void writepageLeavesThePageLockedForReclaim() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.pageout.isolate(0));
        assertThat(k.view().lockHolder(0)).isEqualTo(FolioLock.PAGEOUT);
        ok(k.pageout.unmap(0, 0));
        ok(k.pageout.writepage(0, 0, FailNth.NEVER));
        assertThat(k.view().lockHolder(0)).isEqualTo(FolioLock.RECLAIM);
        assertThat(k.view().refcount(0)).isEqualTo(2);
    }

    @Test
    void aSaveThatFailsLeavesThePageInThePageCache() {
        for (ArchHooks design : List.of(new MteSaveAtUnmap(), new AdiRepaired())) {
            Kernel k = tagged(design);
            ok(k.pageout.isolate(0));
            ok(k.pageout.unmap(0, 0));
            assertThatResult(k.pageout.writepage(0, 0, FailNth.ALWAYS)).isEqualTo(ResultCode.failed(Errno.ENOMEM));
            assertThat(k.view().filePage(0)).isZero();
            assertThat(k.view().slotState(0)).isEqualTo(SlotState.FREE);
            ok(k.shmem.fault(0, 0, /* write= */ false));
            assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
        }
    }

    @Test
    void aPunchedHoleFreesTheSavedTags() {
        for (ArchHooks design : List.of(new MteSwapTags(), new AdiRepaired())) {
            Kernel k = swapped(design);
            ok(k.punch.punch(0));
            k.checkRep();
            assertThat(k.view().slotState(0)).isEqualTo(SlotState.FREE);
            assertThat(leakedTags(k)).isEmpty();
        }
    }

    @Test
    void aPunchedPageLeavesEveryPageTable() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.fork.fork(0, 1));
        ok(k.shmem.fault(1, 0, /* write= */ false));
        ok(k.punch.punch(0));
        k.checkRep();
        assertThat(k.view().isFree(0)).as("page frame 0 is free").isTrue();
        assertThatResult(k.load.load(1, 0)).isEqualTo(ResultCode.rejected(Rejection.NOT_PRESENT));
    }

    @Test
    void anUntaggedMapperLeavesTheTagsAlone() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.fork.fork(0, 1));
        ok(k.munmap.munmap(1, 0, 1));
        ok(k.shmem.mmap(1, 0, 1, 0, Prot.RW, false));
        ok(k.shmem.fault(1, 0, /* write= */ true));
        assertThat(k.view().tagState(0)).isEqualTo(TagState.TAGGED);
        assertThatResult(k.ldg.ldg(1, 0, 2)).isEqualTo(ResultCode.rejected(Rejection.NOT_TAGGED));
        assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
    }

    @Test
    void aPageOfTheFileMigrates() {
        Kernel k = tagged(new MteSwapTags());
        ok(k.migrate.isolate(0));
        ok(k.migrate.unmap(0, 0));
        ok(k.migrate.copy(0, 1));
        ok(k.migrate.move(0, /* busy= */ false));
        k.checkRep();
        assertThat(k.view().filePage(0)).isEqualTo(1);
        ok(k.migrate.remap(0, 0));
        ok(k.migrate.finish(0));
        k.checkRep();
        assertThat(k.view().isFree(0)).as("page frame 0 is free").isTrue();
        assertThatResult(k.ldg.ldg(0, 0, 2)).isEqualTo(ResultCode.value(7));
    }
}
