package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Replay;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.swap.Unuse;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class LivenessTest {
    /** One page is swapped out, and never unmapped or read back. Reclaim cannot put it back either. */
    private static final Preset SWAP_OUT = only(
            1,
            2,
            "mmap fault stg reclaim.add-to-swap reclaim.unmap reclaim.writeback reclaim.end-writeback reclaim.isolate reclaim.drop");

    /** Calls that begin, but whose further steps are disabled. With two pages and one frame, they run out of memory. */
    private static final String BEGUN =
            "mmap fault reclaim.add-to-swap reclaim.unmap reclaim.writeback reclaim.end-writeback reclaim.isolate reclaim.drop swap-in.lookup swapoff";

    static Preset only(int vas, int pages, String operations) {
        Set<String> frozen = new HashSet<>(Set.of("mmap prot=none", "mmap prot=ro", "mmap mte=no"));
        Ops.KINDS.forEach(kind -> frozen.add(kind.name()));
        frozen.removeAll(Set.of(operations.split(" ")));
        return new Preset(
                "test-progress", "few operations", new Bounds(1, vas, pages, 1, 1, 2, 1, Profile.DEFAULT), frozen);
    }

    private static ExplorationResult explore(ExplorationSettings question) throws IOException {
        return Exploration.run(question, Options.defaults());
    }

    /** Explores by refinement, and returns the failure after a trip through its file. */
    private static Divergence failure(Preset preset, Design design) throws IOException, CexException {
        ExplorationResult result = explore(ExplorationSettings.wholePreset(preset, design, /* symmetry= */ false)
                .withCompare(Compare.REFINEMENT));
        assertThat(result.compareForReplay()).isEqualTo(Compare.PROGRESS);
        String text = Counterexamples.print(ExhaustiveTraceSimplifier.toCounterexample(
                design, result.compareForReplay(), null, preset, result.failingSteps()));
        CexFile file = new CexFile("found", text, Counterexamples.parse("found", text));
        assertThat(new Replay(Run::of).findings(file.counterexample(), design, Designs.reference()))
                .isEmpty();
        assertThat(TargetReplay.of(file.counterexample(), design, Compare.REFINEMENT)
                        .divergence())
                .isNotNull();
        return file.counterexample().divergence();
    }

    private static Design hooks(Supplier<ArchHooks> hooks) {
        return new Reference("mte", _ -> hooks.get(), Reference.MTE.paths());
    }

    @Test
    void disabledStepsAndFullMemoryAreNoDeadlock() throws IOException {
        for (Design design : Arrays.asList(Designs.reference(), null)) {
            ExplorationResult result =
                    explore(ExplorationSettings.wholePreset(only(2, 1, BEGUN), design, /* symmetry= */ true));
            assertThat(result.provesProgress()).isTrue();
            assertThat(result.statesCheckedFor(Liveness.CALLS_FINISH))
                    .isPositive()
                    .isEqualTo(
                            result.outcome().distinctStates() - result.statesCheckedFor(Liveness.TEARDOWN_FREES_ALL));
            assertThat(result.statesCheckedFor(Liveness.TEARDOWN_FREES_ALL)).isPositive();
        }
    }

    @Test
    void aDepthLimitNeitherFailsNorProves() throws IOException {
        ExplorationResult result =
                explore(ExplorationSettings.wholePreset(SWAP_OUT, Designs.reference(), /* symmetry= */ true)
                        .withDepthLimit(3));
        assertThat(result.failingSteps()).isNull();
        assertThat(result.provesProgress()).isFalse();
    }

    @Test
    void findsALeakedPage() throws IOException, CexException {
        Design design = Reference.MTE.with(Zap.class, k -> new Zap(k) {
            @Override
            public void zapPresent(long pte, int pfn) {
                k.frames.get(pfn);
                super.zapPresent(pte, pfn);
            }
        });
        assertThat(failure(SWAP_OUT, design).summary())
                .contains("at step 2", "after munmap, zap", "page p0", "TeardownFreesAll");
    }

    @Test
    void findsALeakedSlot() throws IOException, CexException {
        assertThat(failure(SWAP_OUT, SeededBugs.named("zap-leaks-uncached-slot").design())
                        .summary())
                .contains("slot s0", "TeardownFreesAll");
    }

    @Test
    void findsLeakedSavedTags() throws IOException, CexException {
        Design design = hooks(() -> new MteSwapTags() {
            @Override
            public void swapInvalidatePage(int slot) {}
        });
        assertThat(failure(SWAP_OUT, design).summary()).contains("saved tags", "TeardownFreesAll");
    }

    @Test
    void findsAHookThatThrowsAtTeardown() throws IOException, CexException {
        Design design = hooks(() -> new MteSwapTags() {
            @Override
            public void swapInvalidatePage(int slot) {
                throw new IllegalStateException("double free");
            }
        });
        assertThat(failure(SWAP_OUT, design).summary()).contains("double free");
    }

    @Test
    void aSignalDoesNotExcuseAnEndlessSwapoff() throws IOException, CexException {
        Design design = Reference.MTE.with(Unuse.class, k -> new Unuse(k) {
            @Override
            public long unuse(int mm, int va) {
                return ResultCode.failed(Errno.EAGAIN);
            }
        });
        assertThat(failure(only(1, 2, BEGUN + " swapoff.interrupt"), design).summary())
                .contains("swapoff", "retried forever", "CallsFinish");
    }

    @Test
    void anUnboundedRetryCountIsInconclusive() throws IOException {
        ExplorationResult result = EndlessRetry.explore();
        assertThat(result.failingSteps()).isNull();
        assertThat(result.statesWithProgressUndecided()).isPositive();
        ExploreReport report = new ExploreReport(
                "", List.of(), /* requiresEveryOperation= */ false, List.of(result), null, null, List.of(), List.of());
        assertThat(report.verdictSentence()).startsWith("INCONCLUSIVE").contains("the progress check gave up");
    }

    static Stream<SeededBug> seeded() {
        return SeededBugs.ALL.stream().filter(bug -> bug.compare() == Compare.PROGRESS);
    }

    @ParameterizedTest
    @MethodSource("seeded")
    @Tag("slow")
    void descentAndSymmetryAgreeWithACheckOfEveryState(SeededBug bug) throws IOException {
        Preset preset = Presets.get(bug.preset());
        ExplorationSettings reduced = ExplorationSettings.wholePreset(preset, bug.design(), /* symmetry= */ true)
                .withWantedFailures(bug::isShownBy)
                .withDepthLimit(bug.shortest() + 4);
        List<Op> trace = explore(reduced).failingSteps();
        assertThat(bug.isShownBy(Run.of(preset.bounds(), bug.design(), Compare.PROGRESS, trace)
                        .divergence()))
                .isTrue();
        assertThat(Exploration.run(reduced, Options.defaults().withWorkers(5)).failingSteps())
                .isEqualTo(trace);

        ExplorationSettings full = ExplorationSettings.wholePreset(preset, bug.design(), /* symmetry= */ false)
                .withCompare(Compare.PROGRESS)
                .withWantedFailures(bug::isShownBy)
                .withDepthLimit(trace.size());
        // The committed file may be shorter, by steps that the preset disables.
        assertThat(explore(full).failingSteps()).hasSizeBetween(bug.shortest(), trace.size());
    }

    @ParameterizedTest
    @MethodSource("seeded")
    @Tag("slow")
    void theReferencePassesACheckOfEveryState(SeededBug bug) throws IOException {
        ExplorationSettings question =
                ExplorationSettings.wholePreset(Presets.get(bug.preset()), Designs.reference(), /* symmetry= */ true);
        ExplorationResult full = explore(question.withCompare(Compare.PROGRESS));
        assertThat(full.provesProgress()).isTrue();
        assertThat(full.statesWithProgressSearch())
                .isEqualTo(full.outcome().distinctStates())
                .isGreaterThan(explore(question).statesWithProgressSearch());
    }
}
