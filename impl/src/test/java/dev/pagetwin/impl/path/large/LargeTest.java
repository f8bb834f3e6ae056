package dev.pagetwin.impl.path.large;

import static dev.pagetwin.impl.InWords.assertInState;
import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A folio of four pages, of which the last has no tags. */
class LargeTest {
    private static final Geometry SMALL = new Geometry(1, 4, 8, 4, 3, 0, 2);

    private static void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
    }

    /** Data i and tag i + 1 at each va i from 1 to 3; va 0 and its page are without tags. */
    private static Kernel owner() {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags());
        ok(k.mmap.mmap(0, 0, 4, Prot.RW, false));
        ok(k.large.fault(0, 0, 2, 4));
        ok(k.mprotect.mprotect(0, 1, 3, Prot.RW, true));
        for (int va = 1; va < 4; va++) {
            ok(k.mprotect.clearTags(0));
            ok(k.mprotect.changePte(0));
        }
        for (int va = 1; va < 4; va++) {
            ok(k.stg.stg(0, va, 2, va + 1));
            ok(k.store.store(0, va, va));
        }
        k.checkRep();
        return k;
    }

    /** The folio of {@link #owner}, unmapped for reclaim. */
    private static Kernel unmapped() {
        Kernel k = owner();
        ok(k.reclaim.addToSwap(6, 0));
        for (int va = 0; va < 4; va++) {
            ok(k.reclaim.unmap(0, va, /* dupFails= */ false, FailNth.NEVER));
        }
        k.checkRep();
        return k;
    }

    private static boolean hasSavedTags(Kernel k, int slot) {
        return k.view().expectedTags(-1, -1, slot, new byte[3]);
    }

    private static void readsBack(Kernel k) {
        for (int va = 1; va < 4; va++) {
            assertThatResult(k.ldg.ldg(0, va, 2)).isEqualTo(ResultCode.value(va + 1));
            assertThatResult(k.load.load(0, va)).isEqualTo(ResultCode.value(va));
        }
    }

    @Test
    void tagHooksSeeTheWholeFolioFromItsAllocationToItsFree() {
        List<String> seen = new ArrayList<>();
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags() {
            @Override
            public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
                seen.add(env().folioHead(pfn) + "+" + env().folioPages(pfn));
            }

            @Override
            public void freePagesPrepare(int pfn) {
                int head = env().folioHead(pfn);
                seen.add(head + "+" + env().folioPages(head));
            }
        });
        ok(k.mmap.mmap(0, 0, 4, Prot.RW, /* mte= */ false));
        ok(k.large.fault(0, 0, 2, 4));
        ok(k.bulk().munmap(0, 0, 4));
        assertThat(seen).hasSize(8).containsOnly("4+4");
        assertThat(k.tagAccess().folioPages(5)).isEqualTo(1);
    }

    @Test
    void everyPagePointsToItsFolio() {
        Kernel k = owner();
        assertThat(k.view().head(7)).isEqualTo(4);
        assertThat(k.view().order(7)).isEqualTo(2);
        assertThat(k.view().refcount(7)).isEqualTo(4);
        assertThatResult(k.large.fault(0, 2, 1, 0)).isEqualTo(ResultCode.rejected(Rejection.POPULATED));
        assertThatResult(k.reclaim.addToSwap(7, 2)).isEqualTo(ResultCode.rejected(Rejection.NOT_ALIGNED));
    }

    @Test
    void aFailedSaveLeavesNoSavedTags() {
        Kernel k = unmapped();
        assertThatResult(k.reclaim.writeback(5, new FailNth(3, /* lasting= */ false)))
                .isEqualTo(ResultCode.failed(Errno.ENOMEM));
        assertThat(k.view().dirty(4)).as("page frame 4 is dirty").isTrue();
        for (int slot = 0; slot < 4; slot++) {
            assertThat(hasSavedTags(k, slot)).as("slot %d", slot).isFalse();
        }
        k.checkRep();
    }

    @Test
    void thePagesAreSwappedInOneByOne() {
        Kernel k = unmapped();
        ok(k.reclaim.writeback(7, FailNth.NEVER));
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
        assertThat(hasSavedTags(k, 3)).as("slot 3 has saved tags").isTrue();
        ok(k.reclaim.drop(5, /* busy= */ false));
        k.checkRep();
        for (int va = 0; va < 4; va++) {
            ok(k.swapIn.lookup(0, va));
            ok(k.swapIn.read(0, va, /* bypass= */ false));
            ok(k.swapIn.map(0));
        }
        k.checkRep();
        readsBack(k);
    }

    @Test
    void aSplitKeepsTheStateOfEachPage() {
        Kernel k = unmapped();
        ok(k.reclaim.putback(4));
        ok(k.migrate.isolate(5));
        ok(k.split.split(6, /* busy= */ false, 0, /* uneven= */ false));
        k.checkRep();
        KernelView view = k.view();
        for (int i = 0; i < 4; i++) {
            assertThat(view.head(4 + i)).isEqualTo(4 + i);
            assertThat(view.folioSlot(4 + i)).isEqualTo(i);
            assertThat(view.refcount(4 + i)).isEqualTo(2);
        }
    }

    @Test
    void aSnapshotPreservesFolios() {
        Kernel k = owner();
        Snapshot whole = k.snapshot();
        ok(k.munmap.munmap(0, 0, 4));
        for (int va = 0; va < 4; va++) {
            ok(k.zap.zap(0));
        }
        assertThat(k.view().head(7)).isEqualTo(7);
        k.restore(whole);
        k.checkRep();
        assertThat(k.view().head(7)).isEqualTo(4);
        assertInState(k, whole);
        readsBack(k);
    }

    @Test
    void aCollapseCopiesDataAndTags() {
        Kernel k = owner();
        ok(k.collapse.collapse(0, 2, 1, 0, /* busy= */ false));
        k.checkRep();
        assertThatResult(k.load.load(0, 3)).isEqualTo(ResultCode.rejected(Rejection.PTE_LOCKED));
        ok(k.collapse.copy(0));
        ok(k.collapse.install(0));
        k.checkRep();
        readsBack(k);
        assertThat(k.view().order(1)).isEqualTo(1);
        assertThat(k.view().refcount(7))
                .as("the other two of the four are still mapped")
                .isEqualTo(2);
    }
}
