package dev.pagetwin.impl.manager;

import static dev.pagetwin.spec.id.Prot.RW;
import static dev.pagetwin.spec.memory.Memory.pointer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.arch.PageTableEnv;
import dev.pagetwin.impl.arch.PageTableHooks;
import dev.pagetwin.impl.arch.TagStorageEnv;
import dev.pagetwin.impl.arch.TagStorageHooks;
import dev.pagetwin.impl.arch.mte.MteScrubbing;
import dev.pagetwin.impl.arch.mte.MteSlab;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.manager.AllocationPolicy.BadPolicy;
import dev.pagetwin.impl.manager.FreeFrames.Area;
import dev.pagetwin.impl.manager.Manager.StorageUse;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What the manager does beyond {@link Memory}, whose contract {@code checker/jqwik} tests. */
class ManagerTest {
    private static final Config LENDING = Config.ofFrames(64).withLentTagStorage(8, 1);

    private static int tagOf(int page) {
        return 1 + page % 15;
    }

    private static void fill(Memory memory, int first, int pages, boolean tagged) {
        memory.mmap(0, first, pages, RW, tagged);
        for (int page = first; page < first + pages; page++) {
            memory.stg(0, pointer(page, 0, tagOf(page)));
            memory.store(0, pointer(page, 0, tagOf(page)), (byte) (page + 1));
        }
    }

    private static void assertFilled(Memory memory, int pid, int first, int pages) {
        for (int page = first; page < first + pages; page++) {
            assertThat(memory.load(pid, pointer(page, 0, tagOf(page)))).isEqualTo((byte) (page + 1));
        }
    }

    private static void assertRefused(Reason reason, Runnable call) {
        assertThatThrownBy(call::run)
                .isInstanceOfSatisfying(
                        Refused.class, refused -> assertThat(refused.reason()).isEqualTo(reason));
    }

    @Test
    void aChildSwapsInThePageWithItsTag() {
        Config config = Config.ofFrames(1024).withLargeFolios(4, 16).withLentTagStorage(32, 1);
        Memory memory = new Manager(config);
        long pointer = Memory.pointer(3, 0, 7);
        memory.mmap(0, 0, 16, Prot.RW, true);
        memory.stg(0, pointer);
        memory.store(0, pointer, (byte) 42);
        memory.pageOut(0, 0, 16);
        memory.fork(0, 1);
        assertThat(memory.load(1, pointer)).isEqualTo((byte) 42);
        assertThatThrownBy(() -> memory.load(1, Memory.pointer(3, 0, 8))).hasMessageStartingWith("TAG_CHECK");
    }

    @Test
    void aThousandForksShareASwappedPage() {
        Manager manager = new Manager(Config.ofFrames(4).withProcesses(1001, 4));
        fill(manager, 0, 1, /* tagged= */ true);
        manager.pageOut(0, 0, 1);
        for (int child = 1; child <= 1000; child++) {
            manager.fork(0, child);
        }
        assertThat(manager.count(VmEvent.SWAP_IN)).isZero();
        for (int child = 1; child <= 1000; child++) {
            assertFilled(manager, child, 0, 1);
            if (child % 100 == 0) {
                manager.pageOut(child, 0, 1);
            }
        }
        for (int child = 1; child <= 1000; child++) {
            manager.exit(child);
        }
        assertFilled(manager, 0, 0, 1);
        manager.munmap(0, 0, 1);
        assertThat(manager.inUse()).hasValue(0);
    }

    @Test
    void aPageCostsItsBytesOnlyOnceItIsWritten() {
        Manager manager = new Manager(Config.ofFrames(64).withLargeFolios(4, 16));
        manager.mmap(0, 0, 64, RW, /* tagged= */ false);
        manager.load(0, pointer(40, 0, 0));
        assertThat(manager.bytesOfPages()).isZero();

        manager.store(0, pointer(3, 0, 0), (byte) 1);
        manager.fork(0, 1);
        manager.pageOut(0, 0, 16);
        assertThat(manager.bytesOfPages()).isEqualTo(Memory.PAGE);

        manager.store(1, pointer(3, 1, 0), (byte) 2);
        assertThat(manager.bytesOfPages()).isEqualTo(2 * Memory.PAGE);

        manager.exit(1);
        manager.munmap(0, 0, 64);
        assertThat(manager.bytesOfPages()).isZero();
    }

    @Test
    void aSharedPageIsReclaimedAfterEachProcessHasMovedIt() {
        Manager manager = new Manager(Config.ofFrames(8));
        fill(manager, 0, 1, /* tagged= */ true);
        manager.fork(0, 1);
        manager.fork(0, 2);
        manager.mremap(1, 0, 1, 5, 1);
        manager.mremap(2, 0, 1, 7, 1);
        manager.mremap(2, 7, 1, 9, 1);
        manager.pageOut(0, 0, 1);

        assertThat(manager.count(VmEvent.SWAP_OUT)).isOne();
        assertThat(manager.load(2, pointer(9, 0, tagOf(0)))).isEqualTo((byte) 1);
    }

    @Test
    void reclaimSparesThePagesThatAreInUse() {
        Manager manager = new Manager(Config.ofFrames(32).withSwap(256).withProcesses(1, 256));
        fill(manager, 0, 40, /* tagged= */ true);
        assertFilled(manager, 0, 0, 4);
        long swapIns = manager.count(VmEvent.SWAP_IN);
        for (int page = 40; page < 256; page++) {
            fill(manager, page, 1, /* tagged= */ true);
            assertFilled(manager, 0, 0, 4);
        }
        // When all pages are in use, the clock takes any.
        assertThat(manager.count(VmEvent.SWAP_IN) - swapIns).isLessThan(32);
        assertFilled(manager, 0, 0, 256);
    }

    @Test
    void pageOutSplitsOnlyAFolioThatReachesBeyondItsRange() {
        Manager manager = new Manager(Config.ofFrames(16).withLargeFolios(2, 4));
        fill(manager, 0, 16, /* tagged= */ true);
        assertThat(manager.count(VmEvent.LARGE_FOLIO)).isEqualTo(4);

        manager.pageOut(0, 4, 6);

        assertThat(manager.count(VmEvent.SWAP_OUT)).isEqualTo(6);
        assertThat(manager.count(VmEvent.SPLIT)).isOne();
        assertThat(manager.contiguousFrame(0, 12)).isPresent();
        assertFilled(manager, 0, 0, 16);
        assertThat(manager.inUse()).as("no slot stays in use").hasValue(16);
    }

    @Test
    void reclaimTakesAWholeFolioThatWasNotUsedSinceTheLastTurn() {
        Manager manager = new Manager(Config.ofFrames(16).withLargeFolios(2, 4));
        fill(manager, 0, 20, /* tagged= */ true);
        assertFilled(manager, 0, 7, 1);
        fill(manager, 20, 1, /* tagged= */ true);

        assertThat(manager.count(VmEvent.SWAP_OUT)).isEqualTo(8);
        assertThat(manager.count(VmEvent.SPLIT)).isZero();
        assertFilled(manager, 0, 4, 4);
        assertThat(manager.count(VmEvent.SWAP_IN)).isZero();
    }

    @Test
    void aPageStaysWhereItIsIfTheDesignCannotSaveItsTagsForMigration() {
        Manager manager = new Manager(Config.ofFrames(8).withCma(4).withSwap(0), new MteSwapTags() {
            @Override
            public boolean migrateOne(int mm, int va, long oldPte, int pfn) {
                return mm == 0;
            }
        });
        fill(manager, 0, 4, /* tagged= */ true);
        manager.fork(0, 1);

        assertRefused(Reason.NO_MEMORY, () -> manager.cmaAlloc(4));
        assertFilled(manager, 0, 0, 4);
        assertThat(manager.inUse()).hasValue(4);
    }

    @Test
    void lentTagStorageIsWonBackByMigration() {
        Manager manager = new Manager(LENDING);
        fill(manager, 0, 8, /* tagged= */ false);
        assertThat(manager.storageUse()).isEqualTo(new StorageUse(8, 0, 0, 0));

        fill(manager, 8, 16, /* tagged= */ true);

        assertThat(manager.storageUse().tags()).isGreaterThanOrEqualTo(2);
        assertThat(manager.count(VmEvent.MIGRATION_FOR_TAGS))
                .isEqualTo(manager.storageUse().tags());
        assertFilled(manager, 0, 0, 24);
    }

    @Test
    void aTaggedPageAvoidsABlockThatHoldsAPinnedPage() {
        Manager manager = new Manager(LENDING);
        fill(manager, 0, 8, /* tagged= */ false);
        for (int page = 0; page < 7; page++) {
            manager.pin(0, page, /* longTerm= */ false);
        }
        fill(manager, 8, 4, /* tagged= */ true);

        assertThat(manager.count(VmEvent.BUSY_BLOCK)).isPositive();
        assertThat(manager.storageUse()).isEqualTo(new StorageUse(7, 1, 0, 0));
        assertFilled(manager, 0, 0, 12);
    }

    @Test
    void aPinnedPageInTagStorageCannotGetTags() {
        Manager manager = new Manager(LENDING);
        fill(manager, 0, 1, /* tagged= */ false);
        manager.pin(0, 0, /* longTerm= */ false);
        manager.mprotect(0, 0, 1, RW, /* tagged= */ true);

        assertThatThrownBy(() -> manager.load(0, pointer(0, 0, 0)))
                .hasMessageStartingWith("NO_MEMORY")
                .hasMessageContaining("process 0 has pinned page 0");
        manager.fork(0, 1);
        assertThat(manager.load(1, pointer(0, 0, 0))).isEqualTo((byte) 1);
        manager.unpin(0, 0);
        assertThat(manager.load(0, pointer(0, 0, 0))).isEqualTo((byte) 1);
    }

    @Test
    void aLongTermPinThatAnotherKeepsInTagStorageNamesThatOne() {
        Manager manager = new Manager(LENDING.withLargeFolios(2, 4));
        fill(manager, 0, 4, /* tagged= */ false);
        manager.pin(0, 2, /* longTerm= */ false);

        assertThatThrownBy(() -> manager.pin(0, 1, /* longTerm= */ true))
                .hasMessage("NO_MEMORY: page 1 cannot leave CMA or tag storage,"
                        + " since process 0 has pinned page 2, in the same folio");
    }

    @Test
    void aRequestThatPinsMakeHopelessSwapsNothingOut() {
        Manager withCma = new Manager(Config.ofFrames(64).withCma(60));
        fill(withCma, 0, 32, /* tagged= */ false);
        IntStream.range(0, 4).forEach(page -> withCma.pin(0, page, /* longTerm= */ true));
        Manager lending = new Manager(LENDING);
        fill(lending, 0, 32, /* tagged= */ false);
        IntStream.range(0, 8).forEach(page -> lending.pin(0, page, /* longTerm= */ false));

        assertRefused(Reason.NO_MEMORY, () -> withCma.pin(0, 4, /* longTerm= */ true));
        assertThatThrownBy(() -> fill(lending, 40, 1, /* tagged= */ true))
                .hasMessage("NO_MEMORY: each block of tag storage holds a pinned page");
        assertThat(withCma.count(VmEvent.SWAP_OUT) + lending.count(VmEvent.SWAP_OUT))
                .isZero();
    }

    @Test
    void aDesignThatLeavesAPteFailsAndDoesNotHang() {
        Manager manager = new Manager(Config.ofFrames(8).withLargeFolios(2, 4), new ClearsNothing());
        fill(manager, 0, 1, /* tagged= */ false);

        assertThatThrownBy(() -> manager.munmap(0, 0, 1))
                .hasMessage("the design's getAndClear leaves the PTE of page 0");
    }

    private static final class ClearsNothing implements PageTableHooks {
        private PageTableEnv env;

        @Override
        public void attach(PageTableEnv services) {
            env = services;
        }

        @Override
        public long get(int mm, int va) {
            return env.read(mm, va);
        }

        @Override
        public long getAndClear(int mm, int va) {
            return get(mm, va);
        }

        @Override
        public void set(int mm, int va, long pte) {
            env.write(mm, va, pte);
        }
    }

    @Test
    void aPolicyMustNotTakeTheFrameThatItHearsOf() {
        Manager manager = new Manager(LENDING, new AllocationPolicy() {
            @Override
            public int allocate(FreeFrames free, int order, boolean tagged) {
                return free.takeOutsideStorage(order);
            }

            @Override
            public void freed(FreeFrames free, int frame) {
                free.takeAt(frame, 0);
            }
        });
        fill(manager, 0, 1, /* tagged= */ false);

        assertThatThrownBy(() -> manager.munmap(0, 0, 1)).isInstanceOf(BadPolicy.class);
    }

    @Test
    void aReadOfAnUntouchedPageTakesNoFrame() {
        Manager manager = new Manager(Config.ofFrames(2).withProcesses(2, 100).withSwap(0));
        manager.mmap(0, 0, 100, RW, /* tagged= */ true);
        byte[] bytes = new byte[100 * Memory.PAGE];
        manager.loadRange(0, pointer(0, 0, 0), bytes);

        assertThat(manager.inUse()).hasValue(0);
        manager.store(0, pointer(7, 0, 0), (byte) 1);
        assertThat(manager.inUse()).hasValue(1);
        assertThat(manager.load(0, pointer(8, 0, 0))).isZero();
    }

    @Test
    void aSharedMappingFitsInAFileThatHasOnlyGapsLeft() {
        Manager manager = new Manager(Config.ofFrames(4).withProcesses(2, 32));
        manager.mmap(0, 0, 8, RW, /* tagged= */ true, Set.of(MapFlag.SHARED));
        for (int page = 0; page < 8; page += 2) {
            manager.munmap(0, page, 1);
        }
        assertRefused(Reason.NO_MEMORY, () -> manager.mmap(0, 10, 5, RW, /* tagged= */ true, Set.of(MapFlag.SHARED)));
        manager.mmap(0, 10, 4, RW, /* tagged= */ true, Set.of(MapFlag.SHARED));
        manager.fork(0, 1);

        manager.mremap(1, 10, 4, 20, 4);
        manager.stg(1, pointer(23, 0, 9));

        assertThat(manager.ldg(0, pointer(13, 0, 0))).isEqualTo(9);
    }

    @Test
    void aDeviceGetsAnyRunOfFreeFrames() {
        Manager manager = new Manager(Config.ofFrames(1024).withCma(100));

        assertThat(manager.cmaAlloc(1)).isEqualTo(924);
        assertThat(manager.cmaAlloc(60)).isEqualTo(925);
        assertThat(manager.cmaAlloc(39)).isEqualTo(985);
    }

    @Test
    void aDesignWhoseHooksTheMachineNeverCallsIsRefusedByName() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Manager(Config.ofFrames(8), new TakesNoBlock()))
                .withMessageContaining("TakesNoBlock has TagStorageHooks, which need a Config that lends");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Manager(LENDING, new ClearsNothing()))
                .withMessageContaining("ClearsNothing has PageTableHooks, which need a Config with contpte");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Manager(LENDING, new MteScrubbing()))
                .withMessageContaining("MteScrubbing scrubs tags");
    }

    @Test
    void aDesignThatLeavesTagsInAFreeBlockFails() {
        assertThatThrownBy(() -> fill(new Manager(LENDING, new TakesNoBlock()), 0, 1, /* tagged= */ true))
                .hasMessage("the design does not hold block p64, which has tags");
    }

    private static final class TakesNoBlock implements TagStorageHooks {
        @Override
        public void attach(TagStorageEnv env) {}

        @Override
        public void reserve(int head, int pages) {}

        @Override
        public void free(int head, int pages) {}
    }

    @Test
    void aLongTermPinMovesItsPageToOrdinaryMemory() {
        Manager manager = new Manager(LENDING.withCma(16));
        fill(manager, 0, 1, /* tagged= */ false);
        manager.pin(0, 0, /* longTerm= */ true);

        assertThat(manager.count(VmEvent.MIGRATION_FOR_PIN)).isOne();
        assertThat(manager.storageUse().data()).isZero();
        assertRefused(Reason.INVALID, () -> manager.pin(0, 0, /* longTerm= */ false));
        assertRefused(Reason.INVALID, () -> manager.unpin(0, 1));
        assertFilled(manager, 0, 0, 1);
    }

    @Test
    void aDeviceGetsCmaThatPagesWereUsing() {
        Manager manager = new Manager(Config.ofFrames(64).withCma(32).withLargeFolios(2, 4));
        fill(manager, 0, 64, /* tagged= */ true);

        assertThat(manager.cmaAlloc(16)).isEqualTo(32);
        assertThat(manager.cmaAlloc(16)).isEqualTo(48);
        assertRefused(Reason.NO_MEMORY, () -> manager.cmaAlloc(1));
        assertRefused(Reason.INVALID, () -> manager.cmaAlloc(33));
        assertRefused(Reason.INVALID, () -> manager.cmaRelease(33));
        assertFilled(manager, 0, 0, 64);

        manager.cmaRelease(32);
        manager.munmap(0, 0, 64);
        assertThat(manager.inUse()).hasValue(16);
    }

    @Test
    void aPinKeepsADeviceOutOfCma() {
        Manager manager = new Manager(Config.ofFrames(8).withCma(8));
        fill(manager, 0, 1, /* tagged= */ false);
        manager.pin(0, 0, /* longTerm= */ false);

        assertThat(manager.cmaAlloc(4)).isOne();
        assertRefused(Reason.NO_MEMORY, () -> manager.cmaAlloc(4));
        manager.cmaRelease(1);
        manager.munmap(0, 0, 1);
        manager.unpin(0, 0);
        assertThat(manager.cmaAlloc(8)).isZero();
    }

    @Test
    void aPolicyMayWithholdAllStorageWhileAMappingIsTagged() {
        Manager manager = new Manager(LENDING, new MteSlab(), new AllocationPolicy() {
            @Override
            public int allocate(FreeFrames free, int order, boolean tagged) {
                return STORAGE_FIRST.allocate(free, order, tagged);
            }

            @Override
            public Claim claim() {
                return Claim.WHEN_TAGGED;
            }
        });
        fill(manager, 0, 8, /* tagged= */ false);
        fill(manager, 8, 1, /* tagged= */ true);
        assertThat(manager.storageUse()).isEqualTo(new StorageUse(0, 1, 7, 0));

        manager.munmap(0, 8, 1);
        assertThat(manager.storageUse()).isEqualTo(new StorageUse(0, 0, 0, 8));
        assertFilled(manager, 0, 0, 8);
    }

    @Test
    void aPageStaysInMemoryIfTheDesignCannotSaveItsTags() {
        Manager manager = new Manager(Config.ofFrames(8).withLargeFolios(2, 4), new MteSwapTags() {
            @Override
            public boolean prepareToSwap(int pfn, int slot) {
                return false;
            }
        });
        fill(manager, 0, 8, /* tagged= */ true);
        manager.pageOut(0, 0, 8);

        assertRefused(Reason.NO_MEMORY, () -> fill(manager, 8, 1, /* tagged= */ true));
        assertFilled(manager, 0, 0, 8);
        manager.swapoff();
        manager.munmap(0, 0, 9);
        assertThat(manager.inUse()).hasValue(0);
    }

    @Test
    void aPolicyIsBlamedForFramesThatItMustNotReturn() {
        assertBlamed((_, _, _) -> 1000, "returns 1000 for order 0, but has taken 0 frames");
        assertBlamed(
                (free, _, _) -> free.take(Area.ORDINARY, 1),
                "returns 0 for order 0, but has taken 2 frames from frame 0 to 1");
        assertBlamed(
                (free, order, _) -> free.take(Area.ORDINARY, order) + 1,
                "returns 1 for order 0, but has taken 1 frames from frame 0 to 0");
        assertBlamed(
                (free, order, _) -> free.take(Area.STORAGE, order),
                "gives a tagged page frame 64, which is tag storage and cannot have tags");
    }

    @Test
    void aPolicyIsBlamedForAFolioThatIsMisalignedOrHasGaps() {
        assertBlamedForFolio(List.of(5, 4, 3, 2), "returns 2 for order 2, which is no multiple of 4");
        assertBlamedForFolio(List.of(9, 7, 5, 4), "returns 4 for order 2, but has taken 4 frames from frame 4 to 9");
    }

    private static void assertBlamedForFolio(List<Integer> frames, String message) {
        Manager manager = new Manager(LENDING.withLargeFolios(2, 4), (free, _, _) -> {
            frames.forEach(frame -> free.takeAt(frame, 0));
            return frames.getLast();
        });
        assertThatThrownBy(() -> fill(manager, 0, 4, /* tagged= */ false))
                .isInstanceOf(BadPolicy.class)
                .hasMessage(message);
    }

    private static void assertBlamed(AllocationPolicy policy, String message) {
        assertThatThrownBy(() -> fill(new Manager(LENDING, policy), 0, 1, /* tagged= */ true))
                .isInstanceOf(BadPolicy.class)
                .hasMessage(message);
    }

    @Test
    void twoManagersCannotShareADesign() {
        MteSlab design = new MteSlab();
        new Manager(LENDING, design);
        assertThatThrownBy(() -> new Manager(LENDING, design)).hasMessageStartingWith("each kernel needs its own");
    }

    @Test
    void aBadMachineIsRefusedWithItsRange() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Config.ofFrames(1))
                .withMessage("frames is 1, expected 2 to 16777216");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Config.ofFrames(8).withLargeFolios(4, 16))
                .withMessage("folioOrder is 4, expected 0 to 3");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Config.ofFrames(8).withProcesses(1024, 1 << 20))
                .withMessage("pages, with 1024 processes, is 1048576, expected 1 to 262144");
    }
}
