package dev.pagetwin.impl;

import static dev.pagetwin.impl.InWords.assertInState;
import static dev.pagetwin.impl.InWords.assertThatResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.TagState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Properties of the whole kernel, with each tag store and tuning. */
class KernelTest {
    private static final Geometry SMALL = new Geometry(3, 3, 5, 3, 5, 2, 1);
    /** The tags of frames 1 to 9 are in 10 to 13, in blocks of two. */
    private static final Geometry STORAGE = new Geometry(
            3, 4, 14, 3, 3, 2, 1, 1, 1, List.of(new TagRegion(1, 5, 10, 2, 2, 3), new TagRegion(6, 4, 12, 2, 2, 3)));

    private static final int STEPS = 20_000;

    /** A kernel to be booted, with a name for reports. */
    record Setup(String name, Geometry geometry, Tuning tuning, Supplier<ArchHooks> design) {
        Kernel boot() {
            return new Kernel(geometry, tuning, design.get());
        }

        @Override
        public String toString() {
            return name + " " + tuning;
        }
    }

    static Stream<Setup> setups() {
        List<Setup> setups = new ArrayList<>();
        for (boolean cache : new boolean[] {false, true}) {
            for (boolean sync : new boolean[] {false, true}) {
                Tuning tuning = new Tuning(cache, sync);
                setups.add(new Setup("save at writeback", SMALL, tuning, MteSwapTags::new));
                setups.add(new Setup("save at unmap", SMALL, tuning, MteSaveAtUnmap::new));
            }
        }
        for (Tuning.Claim claim : Tuning.Claim.values()) {
            setups.add(new Setup(
                    "tag storage",
                    STORAGE,
                    new Tuning(/* slotCache= */ true, /* syncDevice= */ true, claim),
                    MteSwapTags::new));
        }
        return setups.stream();
    }

    @ParameterizedTest
    @MethodSource("setups")
    void countersAgreeWithSetsAfterEveryStep(Setup setup) {
        Kernel k = setup.boot();
        RandomSteps steps = new RandomSteps(setup.geometry(), 1);
        for (int i = 0; i < STEPS; i++) {
            steps.step(k);
            k.checkRep();
        }
    }

    @ParameterizedTest
    @MethodSource("setups")
    void noStepLeaksSavedTags(Setup setup) {
        Kernel k = setup.boot();
        RandomSteps steps = new RandomSteps(setup.geometry(), 2);
        for (int i = 0; i < STEPS; i++) {
            steps.step(k);
            k.view().leakedTags(hasLeakedTags -> assertThat(hasLeakedTags).isNull());
        }
    }

    @ParameterizedTest
    @MethodSource("setups")
    void aRefusedStepChangesNothing(Setup setup) {
        Kernel k = setup.boot();
        RandomSteps steps = new RandomSteps(setup.geometry(), 3);
        for (int i = 0; i < STEPS; i++) {
            Snapshot before = k.snapshot();
            if (ResultCode.isRejected(steps.step(k))) {
                assertInState(k, before);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("setups")
    void stepsRepeatAfterRestoringASnapshot(Setup setup) {
        Kernel k = setup.boot();
        for (int seed = 0; seed < 50; seed++) {
            new RandomSteps(setup.geometry(), seed).run(k, 200);
            Snapshot before = k.snapshot();
            assertInState(k, before);
            assertThat(k.snapshot()).hasSameHashCodeAs(before);
            long answers = new RandomSteps(setup.geometry(), ~seed).run(k, 200);
            Snapshot after = k.snapshot();
            k.restore(before);
            assertInState(k, before);
            assertThat(new RandomSteps(setup.geometry(), ~seed).run(k, 200)).isEqualTo(answers);
            assertInState(k, after);
        }
    }

    @ParameterizedTest
    @MethodSource("setups")
    void aSnapshotCanBeContinuedInAnotherKernel(Setup setup) {
        Kernel first = setup.boot();
        new RandomSteps(setup.geometry(), 4).run(first, STEPS);
        Kernel other = setup.boot();
        other.restore(first.snapshot());
        assertThat(new RandomSteps(setup.geometry(), 5).run(other, STEPS))
                .isEqualTo(new RandomSteps(setup.geometry(), 5).run(first, STEPS));
        assertInState(other, first.snapshot());
    }

    @Test
    void randomStepsReachEveryStateOfTagStorage() {
        Set<String> seen = new TreeSet<>();
        for (int seed = 0; seed < 20; seed++) {
            Kernel k =
                    new Kernel(STORAGE, new Tuning(/* slotCache= */ true, /* syncDevice= */ true), new MteSwapTags());
            KernelView view = k.view();
            RandomSteps steps = new RandomSteps(STORAGE, seed);
            for (int i = 0; i < STEPS / 4; i++) {
                steps.step(k);
                seenInEntries(view, seen);
                for (int pfn = 0; pfn < STORAGE.frames(); pfn++) {
                    boolean parked = view.tagState(pfn) == TagState.TAGGED && !view.hasReservedTagStorage(pfn);
                    seen.add(parked ? "tags kept elsewhere" : "");
                    seen.add(view.hasReservedTagStorage(pfn) ? "tags in storage" : "");
                    seen.add(view.blockAround(pfn) == pfn && view.blockUsers(pfn) > 1 ? "a shared block" : "");
                }
            }
        }
        assertThat(seen)
                .containsExactly(
                        "",
                        "a claim in flight",
                        "a shared block",
                        "an entry that waits",
                        "tags in storage",
                        "tags kept elsewhere");
    }

    private static void seenInEntries(KernelView view, Set<String> seen) {
        for (int mm = 0; mm < STORAGE.mms(); mm++) {
            for (int va = 0; va < STORAGE.vas() && view.alive(mm); va++) {
                seen.add(PteCodec.isWaiting(view.pte(mm, va)) ? "an entry that waits" : "");
                seen.add(view.calls().kind(mm) == CallKind.RESERVING ? "a claim in flight" : "");
            }
        }
    }

    @Test
    void staleTagsOfAFreeFrameAreInTheSnapshot() {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags());
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 0);
        Snapshot before = snapshotAfterUnmap(k);
        k.restore(before);
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 0);
        k.stg.stg(0, 0, 0, 9);
        assertThat(snapshotAfterUnmap(k)).isNotEqualTo(before);
        assertThat(k.view().tagMemory(0, 0)).isEqualTo(9);
    }

    private static Snapshot snapshotAfterUnmap(Kernel k) {
        k.munmap.munmap(0, 0, 1);
        k.zap.zap(0);
        assertThat(k.view().isFree(0)).as("page frame 0 is free").isTrue();
        return k.snapshot();
    }

    @Test
    void aFrameIsAllocatedThenTaggedThenFlagged() {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags());
        List<String> heard = new ArrayList<>();
        k.setListener(new HardwareListener() {
            @Override
            public void allocated(int pfn) {
                heard.add("allocated " + pfn);
            }

            @Override
            public void tagsWritten(int pfn) {
                heard.add("tags " + pfn);
            }

            @Override
            public void flagSet(int pfn) {
                heard.add("flag " + pfn);
            }
        });
        k.mmap.mmap(0, 0, 1, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 2);
        assertThat(heard).containsExactly("allocated 2", "tags 2", "flag 2");
        k.setListener(null);
        k.stg.stg(0, 0, 0, 1);
        assertThat(heard).hasSize(3);
    }

    @Test
    void aNumberOutOfTheGeometryIsAnError() {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags());
        k.mmap.mmap(0, 0, 2, Prot.RW, true);
        k.fault.fault(0, 0, /* write= */ true, 1);
        Stream.<ThrowingCallable>of(
                        () -> k.zap.zap(3),
                        () -> k.load.load(0, -1),
                        () -> k.load.load(0, 3),
                        () -> k.ldg.ldg(0, 0, 5),
                        () -> k.fault.fault(0, 1, /* write= */ true, -2),
                        () -> k.readahead.readahead(3, 0))
                .forEach(step -> assertThatThrownBy(step).isInstanceOf(IndexOutOfBoundsException.class));
    }

    @Test
    void aRangeThatRunsOverTheEndIsRefused() {
        Kernel k = new Kernel(SMALL, new Tuning(/* slotCache= */ false, /* syncDevice= */ true), new MteSwapTags());
        for (int len : new int[] {0, -1, 3, Integer.MAX_VALUE}) {
            assertThatResult(k.mmap.mmap(0, 1, len, Prot.RW, true))
                    .isEqualTo(ResultCode.rejected(Rejection.OUT_OF_RANGE));
            assertThatResult(k.munmap.munmap(0, 1, len)).isEqualTo(ResultCode.rejected(Rejection.OUT_OF_RANGE));
        }
    }

    @Test
    void snapshotRejectsAHugeKernel() {
        Geometry large = new Geometry(1, 1, 1 << 20, 1, 256);
        Kernel k = new Kernel(large, new Tuning(/* slotCache= */ false, /* syncDevice= */ false), new MteSwapTags());
        assertThat(k.canSnapshot()).as("the kernel can be saved").isFalse();
        assertThatThrownBy(k::snapshot)
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessageContaining("large");
    }
}
