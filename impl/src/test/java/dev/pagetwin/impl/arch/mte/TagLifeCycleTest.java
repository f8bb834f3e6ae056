package dev.pagetwin.impl.arch.mte;

import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.Tuning;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.FailNth;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The life of a page's tags, in memory and in the store. */
class TagLifeCycleTest {
    private static final Geometry SMALL = new Geometry(2, 1, 3, 2, 3);
    private static final Tuning CACHED = new Tuning(/* slotCache= */ true, /* syncDevice= */ true);
    private static final Tuning DIRECT = new Tuning(/* slotCache= */ false, /* syncDevice= */ true);

    static Stream<Supplier<ArchHooks>> stores() {
        return Stream.of(MteSwapTags::new, MteSaveAtUnmap::new);
    }

    // ---- scenes

    /** A kernel in which mm 0 has stored tag 7 and data 3 in frame 0. */
    private static Kernel tagged(ArchHooks design, Tuning tuning) {
        Kernel k = new Kernel(SMALL, tuning, design);
        ok(k.mmap.mmap(0, 0, 1, Prot.RW, true));
        ok(k.fault.fault(0, 0, /* write= */ true, 0));
        ok(k.stg.stg(0, 0, 2, 7));
        ok(k.store.store(0, 0, 3));
        return k;
    }

    private static void swapOut(Kernel k, int pfn, int slot) {
        ok(k.reclaim.addToSwap(pfn, slot));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        ok(k.reclaim.writeback(pfn, FailNth.NEVER));
        ok(k.reclaim.drop(pfn, /* busy= */ false));
    }

    private static void swapIn(Kernel k, int mm, int pfn, boolean bypass) {
        ok(k.swapIn.lookup(mm, 0));
        ok(k.swapIn.read(mm, pfn, bypass));
        ok(k.swapIn.map(mm));
    }

    private static void ok(long outcome) {
        assertThatResult(outcome).isEqualTo(ResultCode.OK);
    }

    private static void reads(Kernel k, int mm, int tag, int data) {
        assertThatResult(k.ldg.ldg(mm, 0, 2)).isEqualTo(ResultCode.value(tag));
        assertThatResult(k.load.load(mm, 0)).isEqualTo(ResultCode.value(data));
    }

    private static boolean hasSavedTags(Kernel k, int slot) {
        return k.view().expectedTags(-1, -1, slot, new byte[SMALL.granules()]);
    }

    // ---- out and in

    @ParameterizedTest
    @MethodSource("stores")
    void tagsSurviveSwapOutAndIn(Supplier<ArchHooks> store) {
        for (boolean bypass : new boolean[] {false, true}) {
            Kernel k = tagged(store.get(), DIRECT);
            swapOut(k, 0, 0);
            assertThat(k.view().isFree(0)).as("page frame 0 is free").isTrue();
            swapIn(k, 0, 1, bypass);
            reads(k, 0, 7, 3);
        }
    }

    @ParameterizedTest
    @MethodSource("stores")
    void tagsSurviveSwapoff(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), CACHED);
        swapOut(k, 0, 0);
        ok(k.swapoff.swapoff(0));
        ok(k.readahead.readahead(0, 2));
        assertThat(k.view().tagState(2)).isEqualTo(TagState.UNTAGGED);
        ok(k.unuse.unuse(0, 0));
        ok(k.freeSwap.freeSwap(2));
        ok(k.swapoff.finish(0));
        reads(k, 0, 7, 3);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
    }

    @ParameterizedTest
    @MethodSource("stores")
    void bothSidesOfAForkGetTheTagsBack(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), DIRECT);
        swapOut(k, 0, 0);
        ok(k.fork.fork(0, 1));
        ok(k.fork.copyPte(0, /* dupFails= */ false));
        assertThat(k.view().swapCount(0)).isEqualTo(2);
        swapIn(k, 0, 1, /* bypass= */ false);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isTrue();
        ok(k.swapIn.lookup(1, 0));
        ok(k.swapIn.map(1));
        reads(k, 0, 7, 3);
        reads(k, 1, 7, 3);
    }

    @ParameterizedTest
    @MethodSource("stores")
    void zeroTagsAreTagsToo(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), DIRECT);
        ok(k.stg.stg(0, 0, 2, 0));
        swapOut(k, 0, 0);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isTrue();
    }

    // ---- saved tags and their slot

    @ParameterizedTest
    @MethodSource("stores")
    void savedTagsLiveAsLongAsTheSlot(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), CACHED);
        swapOut(k, 0, 0);
        swapIn(k, 0, 1, /* bypass= */ false);
        ok(k.freeSwap.freeSwap(1));
        assertThat(k.view().slotState(0)).isEqualTo(SlotState.IN_SLOT_CACHE);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isTrue();
        ok(k.flushSlot.flushSlot(0));
        assertThat(k.view().slotState(0)).isEqualTo(SlotState.FREE);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
    }

    @ParameterizedTest
    @MethodSource("stores")
    void withoutASlotCacheTheLastUserFreesTheSavedTags(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), DIRECT);
        swapOut(k, 0, 0);
        ok(k.munmap.munmap(0, 0, 1));
        ok(k.zap.zap(0));
        assertThat(k.view().slotState(0)).isEqualTo(SlotState.FREE);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
    }

    @ParameterizedTest
    @MethodSource("stores")
    void swapoffDrainsTheSlotCache(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), CACHED);
        swapOut(k, 0, 0);
        swapIn(k, 0, 1, /* bypass= */ true);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isTrue();
        ok(k.swapoff.swapoff(0));
        assertThat(k.view().slotState(0)).isEqualTo(SlotState.FREE);
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
    }

    @ParameterizedTest
    @MethodSource("stores")
    void aSaveOfACachedPageReplacesItsSavedTags(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), DIRECT);
        ok(k.reclaim.addToSwap(0, 0));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        ok(k.reclaim.writeback(0, FailNth.NEVER));
        ok(k.reclaim.putback(0));
        ok(k.swapIn.lookup(0, 0));
        ok(k.swapIn.map(0));
        ok(k.cow.reuse(0, 0));
        ok(k.stg.stg(0, 0, 2, 4));
        ok(k.reclaim.isolate(0));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        ok(k.reclaim.writeback(0, FailNth.NEVER));
        ok(k.reclaim.drop(0, /* busy= */ false));
        swapIn(k, 0, 1, /* bypass= */ false);
        reads(k, 0, 4, 3);
    }

    @ParameterizedTest
    @MethodSource("stores")
    void aSecondSaveReplacesTheFirst(Supplier<ArchHooks> store) {
        Kernel k = tagged(store.get(), DIRECT);
        ok(k.reclaim.addToSwap(0, 0));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        ok(k.reclaim.writeback(0, FailNth.NEVER));
        ok(k.reclaim.putback(0));
        ok(k.swapIn.lookup(0, 0));
        ok(k.swapIn.map(0));
        ok(k.cow.reuse(0, 0));
        ok(k.freeSwap.freeSwap(0));
        ok(k.stg.stg(0, 0, 2, 4));
        swapOut(k, 0, 0);
        swapIn(k, 0, 1, /* bypass= */ false);
        reads(k, 0, 4, 3);
    }

    // ---- failures

    @Test
    void aSaveThatFailsAtWritebackLeavesTheDirtyPageInTheSwapCache() {
        Kernel k = tagged(new MteSwapTags(), DIRECT);
        ok(k.reclaim.addToSwap(0, 0));
        ok(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        assertThatResult(k.reclaim.writeback(0, FailNth.ALWAYS)).isEqualTo(ResultCode.failed(Errno.ENOMEM));
        assertThat(k.view().dirty(0)).as("page frame 0 is dirty").isTrue();
        assertThat(k.view().folioSlot(0)).isZero();
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
        ok(k.swapIn.lookup(0, 0));
        ok(k.swapIn.map(0));
        reads(k, 0, 7, 3);
    }

    @Test
    void aSaveThatFailsAtUnmapLeavesPteAndCount() {
        Kernel k = tagged(new MteSaveAtUnmap(), DIRECT);
        ok(k.reclaim.addToSwap(0, 0));
        assertThatResult(k.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.ALWAYS))
                .isEqualTo(ResultCode.failed(Errno.ENOMEM));
        assertThat(PteCodec.isPresent(k.view().pte(0, 0)))
                .as("the PTE is present")
                .isTrue();
        assertThat(k.view().swapCount(0)).isZero();
        assertThat(hasSavedTags(k, 0)).as("slot 0 has saved tags").isFalse();
        reads(k, 0, 7, 3);
        k.checkRep();
    }

    @Test
    void aSaveFailsOnlyWhereTheDesignSaves() {
        Kernel late = tagged(new MteSwapTags(), DIRECT);
        ok(late.reclaim.addToSwap(0, 0));
        assertThatResult(late.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.ALWAYS))
                .isEqualTo(ResultCode.rejected(Rejection.CANNOT_FAIL));
        Kernel early = tagged(new MteSaveAtUnmap(), DIRECT);
        ok(early.reclaim.addToSwap(0, 0));
        ok(early.reclaim.unmap(0, 0, /* dupFails= */ false, FailNth.NEVER));
        assertThatResult(early.reclaim.writeback(0, FailNth.ALWAYS))
                .isEqualTo(ResultCode.rejected(Rejection.CANNOT_FAIL));
    }

    // ---- pages in memory

    @Test
    void aCopyHasTheTagsOfItsOriginal() {
        Kernel k = tagged(new MteSwapTags(), DIRECT);
        ok(k.fork.fork(0, 1));
        ok(k.fork.copyPte(0, /* dupFails= */ false));
        ok(k.cow.copy(1, 0, 1, /* busy= */ false));
        ok(k.cow.map(1));
        ok(k.stg.stg(1, 0, 2, 5));
        reads(k, 0, 7, 3);
        reads(k, 1, 5, 3);
    }

    @Test
    void theNextOwnerOfAFrameFindsZeroTags() {
        Kernel k = tagged(new MteSwapTags(), DIRECT);
        ok(k.madvise.madvise(0, 0, 1, Advice.DONTNEED));
        ok(k.zap.zap(0));
        assertThat(k.view().tagMemory(0, 2)).isEqualTo(7);
        assertThat(k.view().tagState(0)).isEqualTo(TagState.UNTAGGED);
        ok(k.fault.fault(0, 0, /* write= */ true, 0));
        reads(k, 0, 0, 0);
    }

    @Test
    void firstTaggingIsLockedThenPublished() {
        Kernel k = new Kernel(SMALL, DIRECT, new MteSwapTags());
        ok(k.mmap.mmap(0, 0, 1, Prot.RW, false));
        ok(k.fault.fault(0, 0, /* write= */ true, 0));
        ok(k.mprotect.mprotect(0, 0, 1, Prot.RW, true));
        assertThatResult(k.mprotect.changePte(0)).isEqualTo(ResultCode.rejected(Rejection.TAGS_NOT_CLEARED));
        ok(k.mprotect.clearTags(0));
        assertThat(k.view().tagState(0)).isEqualTo(TagState.LOCKED);
        assertThatResult(k.store.store(0, 0, 1)).isEqualTo(ResultCode.rejected(Rejection.PTE_LOCKED));
        ok(k.mprotect.changePte(0));
        assertThat(k.view().tagState(0)).isEqualTo(TagState.TAGGED);
        reads(k, 0, 0, 0);
    }

    @Test
    void reportsLeakedTagsInSlotOrder() {
        MteSwapTags store = new MteSwapTags() {
            @Override
            public void swapInvalidatePage(int slot) {}
        };
        Kernel k = tagged(store, DIRECT);
        for (int slot : new int[] {1, 0}) {
            swapOut(k, 0, slot);
            swapIn(k, 0, 0, /* bypass= */ true);
        }
        List<String> leakedTags = new ArrayList<>();
        k.view().leakedTags(leakedTags::add);
        assertThat(leakedTags)
                .containsExactly("saved tags of slot s0, which is free", "saved tags of slot s1, which is free");
    }
}
