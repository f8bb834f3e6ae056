package dev.pagetwin.impl.path.fork;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pinned pages on the reference's paths, and the hook that is called when one of them stays mapped. */
class PinTest {
    private static final Geometry SMALL = new Geometry(2, 2, 3, 2, 2);

    private final List<String> reverted = new ArrayList<>();
    private final Kernel k =
            new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags() {
                @Override
                public void remapOne(int mm, int va, long oldPte, int pfn) {
                    reverted.add("mm " + mm + " va " + va + " pfn " + pfn);
                }
            });

    private void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
        k.checkRep();
    }

    private void pinned() {
        ok(k.mmap.mmap(0, 0, 1, Prot.RW, true));
        ok(k.fault.fault(0, 0, /* write= */ true, 0));
        ok(k.stg.stg(0, 0, 1, 7));
    }

    @Test
    void reclaimRollsBackOnAPinnedPage() {
        pinned();
        ok(k.reclaim.addToSwap(0, 0));
        ok(k.pin.pin(0, 0, /* write= */ true));
        long before = k.view().pte(0, 0);
        assertThatResult(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER))
                .isEqualTo(ResultCode.failed(Errno.EBUSY));
        k.checkRep();
        assertThat(k.view().pte(0, 0)).isEqualTo(before);
        assertThat(k.view().swapCount(0)).isZero();
        assertThat(k.view().anonExclusive(0)).as("page frame 0 is exclusive").isTrue();
        assertThat(reverted).containsExactly("mm 0 va 0 pfn 0");
    }

    @Test
    void migrationRollsBackOnAPinnedPage() {
        pinned();
        ok(k.pin.pin(0, 0, /* write= */ false));
        ok(k.migrate.isolate(0));
        assertThatResult(k.migrate.unmap(0, 0)).isEqualTo(ResultCode.failed(Errno.EBUSY));
        assertThat(reverted).containsExactly("mm 0 va 0 pfn 0");
        ok(k.migrate.finish(0));
        assertThat(PteCodec.isPresent(k.view().pte(0, 0)))
                .as("the PTE is present")
                .isTrue();
    }

    @Test
    void anUnmapThatSucceedsRevertsNothing() {
        pinned();
        ok(k.reclaim.addToSwap(0, 0));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        assertThat(reverted).isEmpty();
        assertThat(PteCodec.swapExclusive(k.view().pte(0, 0)))
                .as("the swap entry is exclusive")
                .isTrue();
    }

    @Test
    void forkCopiesAPinnedPageWithItsTags() {
        pinned();
        ok(k.pin.pin(0, 0, /* write= */ true));
        ok(k.dma.dma(0, 0, 5));
        ok(k.fork.fork(0, 1));
        assertThatResult(k.fork.copyPte(0, /* dupFails= */ false)).isEqualTo(ResultCode.rejected(Rejection.PINNED));
        ok(k.forkCopy.forkCopy(0, 1));
        assertThatResult(k.load.load(1, 0)).isEqualTo(ResultCode.value(5));
        assertThatResult(k.ldg.ldg(1, 0, 1)).isEqualTo(ResultCode.value(7));
        assertThat(k.tagAccess().has(0, PageFlag.PINNED))
                .as("the page is pinned")
                .isTrue();
        assertThat(k.tagAccess().has(1, PageFlag.PINNED))
                .as("the page is pinned")
                .isFalse();
    }

    @Test
    void aPinOutlivesMunmapAndExit() {
        ok(k.fork.fork(0, 1));
        ok(k.mmap.mmap(1, 0, 1, Prot.RW, true));
        ok(k.fault.fault(1, 0, /* write= */ true, 2));
        ok(k.pin.pin(1, 0, /* write= */ true));
        ok(k.munmap.munmap(1, 0, 1));
        ok(k.zap.zap(1));
        assertThat(k.view().isFree(2)).as("page frame 2 is free").isFalse();
        assertThat(k.view().isPinnedPageInPlace(1, 0)).as("the pin is placed").isFalse();
        ok(k.exit.exit(1));
        assertThat(k.view().isFree(2)).as("page frame 2 is free").isTrue();
    }

    @Test
    void unsharingLeavesThePteReadOnly() {
        pinned();
        ok(k.fork.fork(0, 1));
        ok(k.fork.copyPte(0, /* dupFails= */ false));
        assertThatResult(k.pin.pin(1, 0, /* write= */ false)).isEqualTo(ResultCode.rejected(Rejection.NOT_EXCLUSIVE));
        ok(k.unshare.copy(1, 0, 1, /* busy= */ false));
        ok(k.cow.map(1));
        ok(k.pin.pin(1, 0, /* write= */ false));
        assertThat(PteCodec.prot(k.view().pte(1, 0))).isEqualTo(Prot.RO);
        assertThatResult(k.dma.dma(1, 0, 5)).isEqualTo(ResultCode.rejected(Rejection.NOT_PERMITTED));
        assertThatResult(k.ldg.ldg(1, 0, 1)).isEqualTo(ResultCode.value(7));
    }
}
