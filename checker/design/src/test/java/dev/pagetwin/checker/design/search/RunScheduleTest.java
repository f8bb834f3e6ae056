package dev.pagetwin.checker.design.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.Teardown;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the first 1,000 runs test. */
class RunScheduleTest {
    private static final int TRIES = 1000;

    // The exhaustive runs are spread further: over those of searchAgrees, and for core mm over those of a check.
    private static final int RUNS_OF_CONTRACT = 2_000;
    private static final int RUNS_FOR_CORE_MM = 7_000;

    private static Design design(String name) throws Exception {
        return UserDesign.of(Class.forName("outside.SizeDesigns$" + name));
    }

    private static List<PlannedRun> runs(Design design, PlannedRun.Origin... origins) {
        RunSchedule schedule = new RunSchedule(
                design, Designs.defaultComparison(design), Presets.forRandomTests(), SeededBugRun.committed());
        return IntStream.range(0, TRIES)
                .mapToObj(number -> schedule.planRun(number, number))
                .filter(run -> List.of(origins).contains(run.origin()))
                .toList();
    }

    private static LiveRun start(PlannedRun planned, Twin twin) {
        return new LiveRun(twin).skippingInvariantsWhileEqual().limitedTo(planned.maxSteps());
    }

    private static RandomSearch.FailingRun execute(PlannedRun planned) {
        return planned.execute(start(planned, planned.boot(RunObserver.NONE)));
    }

    private static PlannedRun stressRun(Design design, String name) {
        return runs(design, PlannedRun.Origin.STRESS).stream()
                .filter(run -> isStress(run.preset(), name))
                .findFirst()
                .orElseThrow();
    }

    /** A generated machine has no fixed name. */
    private static boolean isStress(Preset preset, String name) {
        return switch (name) {
            case "slots" ->
                preset.bounds().slots() == 4096
                        && preset.bounds().devices() == 1
                        && preset.bounds().offsets() == 0;
            case "64k-pages" ->
                preset.bounds().granules() == 4096 && preset.bounds().offsets() == 0;
            default -> preset.name().equals("stress-" + name);
        };
    }

    @Test
    void eachBugRunIsReplayedOnce() {
        List<PlannedRun> replays = runs(Designs.reference(), PlannedRun.Origin.REPLAY);
        assertThat(replays).hasSameSizeAs(SeededBugs.ALL);
        for (int i = 0; i < replays.size(); i++) {
            LiveRun run = start(replays.get(i), replays.get(i).boot(RunObserver.NONE));
            assertThat(replays.get(i).execute(run)).isNull();
            assertThat(run.ops())
                    .startsWith(SeededBugRun.committed().get(i).ops().toArray(Op[]::new));
        }
    }

    @Test
    void theCleanupShowsTagsThatWereLostInTransit() throws Exception {
        SeededBug bug = SeededBugs.named("split-gives-tails-the-first-flag");
        SeededBugRun bugRun = SeededBugRun.fromCounterexample(Counterexamples.load(bug.file()));
        assertThat(Run.of(bugRun.preset().bounds(), bug.design(), Compare.REFINEMENT, bugRun.ops())
                        .divergence())
                .isNull();
        assertThat(execute(new RunSchedule(bug.design(), Compare.REFINEMENT, Presets.forRandomTests(), List.of(bugRun))
                        .planRun(0, 0)))
                .isNotNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Frugal", "ReservesLate", "Folding"})
    @Tag("slow")
    void aCorrectDesignPassesAndEveryRunFreesEverything(String name) throws Exception {
        for (PlannedRun planned : runs(design(name), PlannedRun.Origin.values())) {
            Twin twin = planned.boot(RunObserver.NONE);
            assertThat(planned.execute(start(planned, twin))).isNull();
            assertThat(Teardown.allocated(twin.machine()))
                    .as(planned.preset().name())
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SixteenBitKey, high-numbers",
        "DropsTheThousandth, many-pages",
        "GenerationWraps, history",
        "ByteRefcount, many-pages",
        "TrustsHashCode, many-pages",
        "WordIsSentinel, history",
        "OneWordOfBlocks, contpte-blocks",
        "ByteCounts, full-tag-blocks",
        "SixtyFourBlocks, many-tag-blocks",
        "FlushesSixteen, contpte-16k",
        "FlushesFirstTable, contpte-blocks"
    })
    @Tag("slow")
    void aStressRunFindsABugOfItsSize(String name, String stressRun) throws Exception {
        PlannedRun planned = stressRun(design(name), stressRun);
        LiveRun run = start(planned, planned.boot(RunObserver.NONE));
        planned.script().accept(run);
        assertThat(run.hasFailed()).isTrue();
    }

    @Test
    @Tag("slow")
    void blocksAlternateBetweenTagsAndDataWithEverySeed() throws Exception {
        RunSchedule schedule =
                new RunSchedule(design("CleansOnce"), Compare.REFINEMENT, Presets.forRandomTests(), List.of());
        int number = IntStream.range(0, TRIES)
                .filter(candidate ->
                        schedule.planRun(candidate, 0).preset().name().equals("stress-tag-block-history"))
                .findFirst()
                .orElseThrow();
        for (int seed = 0; seed < 12; seed++) {
            PlannedRun planned = schedule.planRun(number, seed);
            LiveRun run = start(planned, planned.boot(RunObserver.NONE));
            planned.script().accept(run);
            assertThat(run.hasFailed()).as("seed %d", seed).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "UnreducedIndex, slots, slots=33, 5",
        "RestoresLowSlots, slots, slots=2049, 10",
        "LeaksHighSlots, slots, slots=2049, 8",
        "TooManyRuns, slots, granules=201, 7",
        "UpTo16KPages, 64k-pages, granules=1025, 9",
        "DropsWhenFull, full-swap, slots=65, 460"
    })
    @Tag("slow")
    void aFailureShrinksToTheSizeThatItNeedsAndReplays(String name, String stressRun, String size, int maxSteps)
            throws Exception {
        Design design = design(name);
        String text = Counterexamples.print(new RandomFailureShrinker(0, Stop.NEVER)
                .shrink(design, Compare.REFINEMENT, execute(stressRun(design, stressRun))));
        Counterexample cex = Counterexamples.parse(name, text);
        assertThat(text).containsPattern(size + "\\s");
        assertThat(cex.steps()).hasSizeLessThanOrEqualTo(maxSteps);
        assertThat(TargetReplay.of(cex, design, Compare.REFINEMENT).divergence().broken())
                .isEqualTo(cex.divergence().broken());
    }

    @Test
    @Tag("slow")
    void aFailureKeepsOnlyTheContpteBlocksThatItNeeds() throws Exception {
        Design design = design("FlushesSixteen");
        Counterexample cex = new RandomFailureShrinker(0, Stop.NEVER)
                .shrink(design, Compare.REFINEMENT, execute(stressRun(design, "contpte-16k")));
        assertThat(cex.bounds().cont()).isEqualTo(32);
    }

    @ParameterizedTest
    @ValueSource(strings = {"end-writeback-clears-dirty", "shmem-unuse-forgets-restore"})
    @Tag("slow")
    void theExhaustiveRunsFindANarrowRaceWithoutASeed(String id) {
        SeededBug bug = SeededBugs.named(id);
        RunSchedule schedule = new RunSchedule(bug.design(), bug.compare(), Presets.forRandomTests(), List.of());
        assertThat(IntStream.range(0, RUNS_FOR_CORE_MM).mapToObj(number -> schedule.planRun(number, 0)))
                .filteredOn(planned -> planned.origin() == PlannedRun.Origin.EXHAUSTIVE)
                .anyMatch(planned -> planned.execute() != null);
    }

    @Test
    @Tag("slow")
    void theExhaustiveRunsReachEachKindOfWindow() throws Exception {
        Set<String> steps = new HashSet<>();
        for (PlannedRun planned : runs(design("Frugal"), PlannedRun.Origin.EXHAUSTIVE)) {
            LiveRun run = start(planned, planned.boot(RunObserver.NONE));
            assertThat(planned.execute(run)).isNull();
            assertThat(run.isOver()).as("cut off").isFalse();
            run.ops().forEach(op -> steps.add(OpText.of(op)));
        }
        for (String wanted : List.of(
                "bypass=yes",
                "swap-in-free.set-pte",
                "shmem.swap-in",
                "cow.map",
                "mremap.move-pte",
                "unuse",
                "migrate.move",
                "split",
                "reclaim.end-writeback",
                "punch",
                "tagalloc=fails")) {
            assertThat(steps).as(wanted).anyMatch(step -> step.contains(wanted));
        }
    }

    @Test
    void aPassSaysWhetherTheExhaustiveRunsWereCompleted() throws Exception {
        RunSchedule schedule = new RunSchedule(
                design("Frugal"), Compare.REFINEMENT, Presets.forRandomTests(), SeededBugRun.committed());
        assertThat(schedule.progressAfter(RUNS_OF_CONTRACT).describeExhaustiveRuns())
                .startsWith("each failing allocation");
        assertThat(schedule.progressAfter(TRIES / 2).describeExhaustiveRuns()).startsWith("only ");
    }

    @Test
    void aLongReplayEndsAtTheStepThatDiverges() throws Exception {
        Design design = design("DropsWhenFull");
        RandomSearch.FailingRun found = execute(stressRun(design, "full-swap"));
        Op harmless = new Load(MmId.of(1), Va.of(0));
        for (int padding : List.of(1000, 1001)) {
            List<Op> ops = new ArrayList<>(Collections.nCopies(padding, harmless));
            ops.addAll(found.ops());
            ops.addAll(Collections.nCopies(padding, harmless));

            assertThat(Run.of(found.preset().bounds(), design, Compare.REFINEMENT, ops)
                            .ops())
                    .hasSize(padding + found.ops().size());
        }
    }

    @ParameterizedTest
    @CsvSource({"MissesTwelfthPte, NoLostDirtyBit", "LocklessChecksEight, LocklessReadIsConsistent"})
    @Tag("slow")
    void aSweepFindsAWindowOfOneAccess(String name, String rule) throws Exception {
        Design design = UserDesign.of(Class.forName("outside.RaceDesigns$" + name));

        RandomSearch.FailingRun found = runs(design, PlannedRun.Origin.SWEEP).stream()
                .map(RunScheduleTest::execute)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();

        assertThat(found.divergence().broken()).contains(rule);
    }

    @Test
    void aFailureThatDoesNotRepeatIsNoPass() {
        Design buggy = SeededBugs.named("free-keeps-flag").design();
        PlannedRun planned = runs(Designs.reference(), PlannedRun.Origin.REPLAY)
                .get(SeededBugs.ALL.indexOf(SeededBugs.named("free-keeps-flag")));
        Twin failsOnce = new Twin(planned.preset().bounds(), buggy, Compare.STATE, RunObserver.NONE);
        assertThatThrownBy(() -> planned.execute(start(planned, failsOnce)))
                .isInstanceOf(UnshrunkFailure.class)
                .hasMessageStartingWith("The same steps do not always fail");
    }

    @Test
    void aShortSearchSaysWhatItLeftOut() {
        RunSchedule schedule =
                new RunSchedule(StoreDesign.SLAB, Compare.STATE, Presets.forRandomTests(), SeededBugRun.committed());
        assertThat(schedule.progressAfter(100).describeReplays()).startsWith("100 of ");
        assertThat(schedule.progressAfter(100).describeStressRuns()).startsWith("only 0 of ");
        assertThat(schedule.progressAfter(TRIES).describeStressRuns())
                .contains("98,304 swap slots", "4,096 granules", "128 contiguous PTEs", "68 tag blocks");
    }
}
