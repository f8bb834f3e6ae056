package dev.pagetwin.checker.model.cex.shrink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.access.Ldg;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Uses fake trials: only the specification runs, and bugs are simulated at certain steps. */
class MinimiserTest {
    private static final int SEEDS = 5;
    private static final FailureIdentity DIVERGENCE = new FailureIdentity(FailureClass.DIVERGENCE, List.of());

    private static final Toy.Bug ALONE = new Toy.ForgetsTags();
    private static final Toy.Bug SHARED = new Toy.ForgetsSharedTags();
    private static final Toy.Bug CRASH = new Toy.CrashesOnZap();

    /** Allows detours, including the zero page, but no operations that would only dilute the random test. */
    private static final Preset WIDE = new Preset(
            "test-wide", "core and zero page, wide", named("small-mix").bounds(), Set.of("zero-page"), Set.of());

    private static Preset named(String name) {
        return Objects.requireNonNull(Presets.named(name));
    }

    private record Case(Preset preset, Toy toy) {
        static Case of(String preset, Toy.Bug... bugs) {
            return of(named(preset), bugs);
        }

        static Case of(Preset preset, Toy.Bug... bugs) {
            return new Case(preset, new Toy(preset.bounds(), List.of(bugs)));
        }

        List<Op> failingRun(FailureIdentity keep, long seed) {
            return Walk.failing(preset, toy, keep, seed);
        }

        MinimisedRun minimise(List<Op> ops, FailureIdentity keep) {
            return Minimiser.minimise(preset.bounds(), ops, keep, toy, ShrinkBudget.DEFAULT);
        }
    }

    @Test
    void noisyTracesOfOneBugAllBecomeTheOneShortestTrace() {
        assertShortest(
                Case.of("tiny-sync", ALONE),
                "mmap mm=A va=v0 len=1 prot=rw mte=yes",
                "fault mm=A va=v0 write=yes page=p0",
                "stg mm=A va=v0 granule=0 tag=1",
                "reclaim.add-to-swap page=p0 slot=s0",
                "reclaim.unmap mm=A va=v0 dup=ok tagalloc=ok",
                "reclaim.writeback page=p0 tagalloc=ok",
                "reclaim.drop page=p0 busy=no",
                "swap-in.lookup mm=A va=v0",
                "swap-in.read mm=A page=p0 bypass=no",
                "swap-in.map mm=A");
    }

    @Test
    @Tag("slow")
    void stepsThatNeedEachOtherStayTogether() {
        assertShortest(
                Case.of("tiny-swap", ALONE),
                "mmap mm=A va=v0 len=1 prot=rw mte=yes",
                "fault mm=A va=v0 write=yes page=p0",
                "stg mm=A va=v0 granule=0 tag=1",
                "reclaim.add-to-swap page=p0 slot=s0",
                "reclaim.unmap mm=A va=v0 dup=ok tagalloc=ok",
                "reclaim.writeback page=p0 tagalloc=ok",
                "reclaim.end-writeback page=p0",
                "reclaim.isolate page=p0",
                "reclaim.drop page=p0 busy=no",
                "swap-in.lookup mm=A va=v0",
                "swap-in.read mm=A page=p0 bypass=no",
                "swap-in.map mm=A");
    }

    @Test
    @Tag("slow")
    void removesDetoursThroughForkAndCopyOnWrite() {
        String[] shortest = {
            "mmap mm=A va=v0 len=1 prot=rw mte=yes",
            "fault mm=A va=v0 write=yes page=p0",
            "stg mm=A va=v0 granule=0 tag=1",
            "reclaim.add-to-swap page=p0 slot=s0",
            "reclaim.unmap mm=A va=v0 dup=ok tagalloc=ok",
            "reclaim.writeback page=p0 tagalloc=ok",
            "reclaim.drop page=p0 busy=no",
            "fork mm=A child=B",
            "fork.copy-pte mm=A dup=ok",
            "swap-in.lookup mm=A va=v0",
            "swap-in.read mm=A page=p0 bypass=no",
            "swap-in.map mm=A"
        };
        assertShortest(Case.of("swap+fork", SHARED), shortest);
        assertShortest(Case.of(WIDE, SHARED), shortest);
    }

    private static void assertShortest(Case testCase, String... expected) {
        for (int seed = 1; seed <= SEEDS; seed++) {
            List<Op> ops = testCase.failingRun(DIVERGENCE, seed);
            MinimisedRun minimised = testCase.minimise(ops, DIVERGENCE);
            assertThat(minimised.ops())
                    .as("seed " + seed)
                    .extracting(OpText::of)
                    .containsExactly(expected);
            assertThat(minimised.originalSteps()).isEqualTo(ops.size());
            assertThat(minimised.ranOutOfBudget()).isFalse();
            assertThat(minimised.run()).isEqualTo(testCase.toy.run(minimised.ops()));
        }
    }

    @Test
    @Tag("slow")
    void neverSlipsToAnotherFailureClass() {
        Case testCase = Case.of("swap+fork", SHARED, CRASH);
        FailureIdentity crash = new FailureIdentity(FailureClass.CRASH, List.of());
        for (int seed = 1; seed <= SEEDS; seed++) {
            assertThat(testCase.minimise(testCase.failingRun(DIVERGENCE, seed), DIVERGENCE)
                            .ops())
                    .hasSize(12);
            MinimisedRun crashing = testCase.minimise(testCase.failingRun(crash, seed), crash);
            assertThat(crash.matches(crashing.run().divergence())).isTrue();
            assertThat(crashing.ops())
                    .extracting(OpText::of)
                    .containsExactly(
                            "mmap mm=A va=v0 len=1 prot=rw mte=yes",
                            "fault mm=A va=v0 write=yes page=p0",
                            "stg mm=A va=v0 granule=0 tag=1",
                            "munmap mm=A va=v0 len=1",
                            "zap mm=A");
        }
    }

    @Test
    void keepsTheFirstViolatedPropertyUnlessOnlyTheClassMatters() {
        Case testCase = Case.of("swap+fork", SHARED, ALONE);
        List<Op> ops = testCase.failingRun(new FailureIdentity(FailureClass.DIVERGENCE, SHARED.breaks()), 1);
        var target = Objects.requireNonNull(testCase.toy.run(ops).divergence());
        assertThat(testCase.minimise(ops, FailureIdentity.of(target)).ops()).hasSize(12);
        assertThat(testCase.minimise(ops, new FailureIdentity(target.failure(), List.of()))
                        .ops())
                .hasSize(10);
    }

    @Test
    @Tag("slow")
    void isDeterministicAndIdempotent() {
        for (Case testCase : List.of(Case.of("tiny-swap", ALONE), Case.of("fork+swapoff", SHARED))) {
            for (int seed = 1; seed <= 3; seed++) {
                List<Op> ops = testCase.failingRun(DIVERGENCE, 100 + seed);
                MinimisedRun once = testCase.minimise(ops, DIVERGENCE);
                assertThat(testCase.minimise(ops, DIVERGENCE)).isEqualTo(once);
                MinimisedRun twice = testCase.minimise(once.ops(), DIVERGENCE);
                assertThat(twice.ops()).isEqualTo(once.ops());
                assertThat(twice.run()).isEqualTo(once.run());
            }
        }
    }

    @Test
    void stopsWhenTheBudgetIsUsedUpAndStillFails() {
        Case testCase = Case.of("tiny-swap", ALONE);
        List<Op> ops = testCase.failingRun(DIVERGENCE, 1);
        for (int trials : new int[] {1, 2, 10, 50}) {
            int[] runs = {0};
            Trial counted = candidate -> {
                runs[0]++;
                return testCase.toy.run(candidate);
            };
            MinimisedRun partial =
                    Minimiser.minimise(testCase.preset.bounds(), ops, DIVERGENCE, counted, new ShrinkBudget(trials));
            assertThat(partial.ranOutOfBudget()).isTrue();
            assertThat(partial.trials()).isEqualTo(trials).isEqualTo(runs[0]);
            assertThat(DIVERGENCE.matches(testCase.toy.run(partial.ops()).divergence()))
                    .isTrue();
            assertThat(partial.ops().size()).isBetween(12, 200);
        }
    }

    @Test
    void refusesOperationsThatDoNotFail() {
        Case testCase = Case.of("tiny-swap", ALONE);
        assertThatIllegalArgumentException().isThrownBy(() -> testCase.minimise(List.of(), DIVERGENCE));
    }

    /** The specification rejects a tag load through an untagged PTE; this fake does not. */
    private record AcceptsUntaggedLoad() implements Toy.Bug {
        @Override
        public boolean shows(Machine before, Op op, Outcome outcome) {
            return op instanceof Ldg && outcome.result().equals(new Result.Rejected(Rejection.NOT_TAGGED));
        }
    }

    @Test
    void aRejectedStepStaysIfTheFailureIsThere() {
        Case testCase = Case.of("small-mix", new AcceptsUntaggedLoad());
        for (int seed = 1; seed <= 2; seed++) {
            MinimisedRun minimised = testCase.minimise(testCase.failingRun(DIVERGENCE, seed), DIVERGENCE);
            assertThat(minimised.ops())
                    .extracting(OpText::of)
                    .containsExactly(
                            "mmap mm=A va=v0 len=1 prot=rw mte=no",
                            "zero-page.fault mm=A va=v0",
                            "ldg mm=A va=v0 granule=0");
        }
    }

    /** The last value stored in a granule reads as zero. */
    private record ReadsZero() implements Toy.Bug {
        @Override
        public boolean shows(Machine before, Op op, Outcome outcome) {
            return op instanceof Ldg && outcome.result() instanceof Result.Value v && v.value() != 0;
        }
    }

    @Test
    void simplifiesDependentValuesTogether() {
        Case testCase = Case.of("real", new ReadsZero());
        MmId mm = MmId.of(0);
        Va va = Va.of(3);
        List<Op> ops = new ArrayList<>(List.of(
                new Mmap(mm, Va.of(1), 3, Prot.RW, true),
                new Fault(mm, va, /* write= */ true, Pfn.of(5)),
                new Stg(mm, va, 201, 13),
                new Ldg(mm, va, 201)));
        ops.addAll(1, Collections.nCopies(60, new Fault(mm, Va.of(2), /* write= */ false, null)));
        assertThat(testCase.minimise(ops, DIVERGENCE).ops())
                .extracting(OpText::of)
                .containsExactly(
                        "mmap mm=A va=v0 len=1 prot=rw mte=yes",
                        "fault mm=A va=v0 write=yes page=p0",
                        "stg mm=A va=v0 granule=0 tag=1",
                        "ldg mm=A va=v0 granule=0");
    }
}
