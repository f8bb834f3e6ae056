package dev.pagetwin.impl.bulk;

import static dev.pagetwin.impl.InWords.assertInState;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagState;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the fast loops of {@link Bulk} in lockstep with single steps, with real page sizes. With 4K pages, addresses,
 * PFNs and swap offsets exceed 16 bits. The two sides share their data structures, so pages are also compared with the
 * values that were stored.
 */
class BulkAtScaleTest {
    /** Pages per VMA. No power of two, so that VMAs end inside page tables. */
    private static final int VMA = 700;

    private static final int PARENT = 0;
    private static final int CHILD = 1;

    private Kernel batched;
    private Kernel stepped;

    @ParameterizedTest(name = "{0} pages of {1} granules")
    @CsvSource({"70000, 256", "6300, 1024"})
    @Tag("slow")
    void bulkCallsMatchTheirStepsAndPreserveEveryPage(int pages, int granules) {
        Geometry geometry = new Geometry(2, 2 * pages, 2 * pages, pages, granules);
        batched = new Kernel(geometry, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), new MteSwapTags());
        stepped = new Kernel(geometry, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), new MteSwapTags());
        Bulk bulk = batched.bulk();
        StepByStep steps = new StepByStep(stepped);

        for (int va = 0; va < pages; va += VMA) {
            int first = va;
            TagPattern tags = (page, granule) -> tag(first + page, granule);
            succeed(
                    "mmap",
                    batched.mmap.mmap(PARENT, va, VMA, Prot.RW, tagged(va)),
                    stepped.mmap.mmap(PARENT, va, VMA, Prot.RW, tagged(va)));
            succeed(
                    "populate",
                    bulk.populate(PARENT, va, VMA, va, data(va)),
                    stepped.bulk().populate(PARENT, va, VMA, va, data(va)));
            if (tagged(va)) {
                succeed("set tags", bulk.setTags(PARENT, va, VMA, tags), steps.setTags(PARENT, va, VMA, tags));
            }
        }
        assertSameState("populate");
        agree("fork", bulk.fork(PARENT, CHILD), steps.fork(PARENT, CHILD));
        assertContents(CHILD, 0, pages, Prot.RW);
        agree("exit", bulk.exit(CHILD), steps.exit(CHILD));
        agree("swap-out", bulk.swapOut(PARENT, 0, pages, 0), stepped.bulk().swapOut(PARENT, 0, pages, 0));
        assertContents(PARENT, 0, pages, Prot.RW);
        assertThat(batched.view().pteSlot(PARENT, pages - 1)).isEqualTo(pages - 1);

        // Frames are reused for other pages. The next calls see both swap entries and present pages.
        for (int va = VMA; va < pages - VMA; va += VMA) {
            succeed(
                    "swap-in",
                    bulk.swapIn(PARENT, va, VMA, va - VMA),
                    stepped.bulk().swapIn(PARENT, va, VMA, va - VMA));
        }
        assertSameState("swap-in");
        for (int va = 0; va < pages; va += VMA) {
            succeed(
                    "mremap",
                    bulk.mremap(PARENT, va, VMA, VMA, pages + va),
                    steps.mremap(PARENT, va, VMA, VMA, pages + va));
        }
        assertSameState("mremap");
        agree(
                "mprotect",
                bulk.mprotect(PARENT, pages, pages, Prot.RO, false),
                steps.mprotect(PARENT, pages, pages, Prot.RO, false));
        agree("fork with swap entries", bulk.fork(PARENT, CHILD), steps.fork(PARENT, CHILD));
        assertContents(CHILD, pages, pages, Prot.RO);
        agree("exit with swap entries", bulk.exit(CHILD), steps.exit(CHILD));
        agree("swapoff", bulk.swapoff(0, pages), stepped.bulk().swapoff(0, pages));
        assertContents(PARENT, pages, pages, Prot.RO);
        agree("munmap", bulk.munmap(PARENT, pages, pages), steps.munmap(PARENT, pages, pages));
        assertThat(bulk.batchedPtes()).as("PTEs on the fast paths").isGreaterThan(3L * pages);
    }

    private static boolean tagged(int page) {
        return page / VMA % 7 == 0;
    }

    private static int data(int page) {
        return 1 + page / VMA % 15;
    }

    private static int tag(int page, int granule) {
        return (page * 1031 + granule) * 0x9E3779B9 >>> 28;
    }

    private static void succeed(String call, long bulk, long steps) {
        assertThat(ResultCode.text(bulk))
                .as(call)
                .isEqualTo(ResultCode.text(steps))
                .isEqualTo(ResultCode.text(ResultCode.OK));
    }

    private void agree(String call, long bulk, long steps) {
        succeed(call, bulk, steps);
        assertSameState(call);
    }

    private void assertSameState(String call) {
        assertInState(batched, stepped.snapshot(), "after " + call);
        batched.checkRep();
    }

    private void assertContents(int mm, int base, int pages, Prot prot) {
        KernelView view = batched.view();
        byte[] packed = new byte[view.geometry().tagBytes()];
        byte[] tags = new byte[view.geometry().granules()];
        for (int page = 0; page < pages; page++) {
            int va = base + page;
            boolean intact = view.vmaProt(mm, va) == prot && view.vmaMte(mm, va) == tagged(page);
            if (view.pteSwap(mm, va)) {
                int slot = view.pteSlot(mm, va);
                intact &= view.slotData(slot) == data(page) && view.expectedTags(mm, va, slot, tags) == tagged(page);
            } else {
                int pfn = PteCodec.pfn(view.pte(mm, va));
                intact &= view.data(pfn) == data(page) && (view.tagState(pfn) == TagState.TAGGED) == tagged(page);
                view.tags(pfn, packed, tags);
            }
            for (int granule = 0; tagged(page) && granule < tags.length; granule++) {
                intact &= tags[granule] == tag(page, granule);
            }
            if (!intact) {
                throw new AssertionError("mm " + mm + ", page " + va + ": wrong VMA flags, data or tags");
            }
        }
    }
}
