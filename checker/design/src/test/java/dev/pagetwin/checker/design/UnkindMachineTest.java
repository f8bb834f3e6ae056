package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import outside.UnkindDesigns;

/** A design's PASS must not rest on a friendly choice where the machine is free. */
@Tag("slow")
class UnkindMachineTest {
    /** The runs after which a default check has done each stress run and each exhaustive run. */
    private static final int FIRST_LAP = 1_000;

    private static Design design(String name) throws Exception {
        return UserDesign.load(
                "outside.UnkindDesigns$" + name,
                UserDesign.of(UnkindDesigns.InPlace.class, List.of()).classpath());
    }

    private static Stream<PlannedRun> runs(Design design, List<SeededBugRun> bugRuns, long seed) {
        RunSchedule schedule = new RunSchedule(design, Compare.REFINEMENT, Presets.forRandomTests(), bugRuns);
        return IntStream.range(0, FIRST_LAP).mapToObj(number -> schedule.planRun(number, seed * FIRST_LAP + number));
    }

    private static Optional<RandomSearch.FailingRun> firstFailure(Stream<PlannedRun> runs) {
        return runs.map(PlannedRun::execute).filter(Objects::nonNull).findFirst();
    }

    @ParameterizedTest
    @CsvSource({
        "TrustsFreshFrames, ProgramReadsItsTags",
        "TrustsFreshBuffers, NoLostTags",
        "GivesUpAfterThreeTries, NoLeakedTagStorage",
        "TriesUnderUselessLock, NoLeakedTagStorage",
        "TriesAfterHandOver, NoLeakedTagStorage",
        "ReportsYoungTooEarly, PtesReadAsWritten",
        "ProtectsNinthPteUnsafely, NoLostDirtyBit",
        "GivesUpRestore, ProgramReadsItsTags",
        "AgesOnlyTheFirst, PtesReadAsWritten",
        "FoldsEachCommit, ContpteBlockIsUniform",
        "NeverReportsYoung, PtesReadAsWritten",
        "AlwaysReportsYoung, PtesReadAsWritten",
        "AlwaysCleans, PtesReadAsWritten",
        "StartOnlyReads, NoLostDirtyBit"
    })
    void aWrongDesignFails(String name, String broken) throws Exception {
        assertThat(firstFailure(runs(design(name), SeededBugRun.committed(), 1))
                        .orElseThrow()
                        .divergence()
                        .broken())
                .contains(broken);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PilesUpPrefetches", "Logs(fork)", "Logs(mremap)", "Logs(migration)"})
    void aLeakOnAnUnusualPathIsNoPass(String name) throws Exception {
        assertNoPass(design(name));
    }

    @Test
    void deferredFreesHideNoLeak() throws Exception {
        assertNoPass(design("DefersAndLeaksOnFailure"));
    }

    private static void assertNoPass(Design design) {
        boolean isNoticed = runs(design, SeededBugRun.committed(), 1)
                .anyMatch(run ->
                        run.execute() != null || !design.scope().untestedParts().isEmpty());
        assertThat(isNoticed).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"TakesNeighboursTags", "OverlooksSecondFrame", "OverlooksStoreAfterFree"})
    void theExhaustiveRunsFindItWithoutASeed(String name) throws Exception {
        assertThat(firstFailure(
                        runs(design(name), List.of(), 0).filter(run -> run.origin() == PlannedRun.Origin.EXHAUSTIVE)))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"GivesUpRestore", "GivesUpFree"})
    void eachBugRunAlsoMeetsBusyLocks(String name) throws Exception {
        assertThat(firstFailure(runs(design(name), SeededBugRun.committed(), 0)
                        .filter(run -> run.origin() == PlannedRun.Origin.REPLAY)))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "TriesSeveralLocks",
                "SpinsOnTrylock",
                "TriesUnderOuterLock",
                "CachesPrefetches",
                "CommitGathersFlags"
            })
    void aCorrectRelativePasses(String name) throws Exception {
        Design design = design(name);
        Stream<PlannedRun> shortRuns = runs(design, SeededBugRun.committed(), 1)
                .filter(run -> run.origin() != PlannedRun.Origin.STRESS
                        && !run.preset().name().startsWith("races-"));

        assertThat(firstFailure(shortRuns)).isEmpty();
        assertThat(design.scope().untestedParts()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"EvictsBlockInUse", "TrustsEvictedBlocks"})
    void stressRunsReuseBlocksWithEachSeed(String name) throws Exception {
        Design design = design(name);
        for (long seed = 0; seed < 4; seed++) {
            assertThat(firstFailure(
                            runs(design, List.of(), seed).filter(run -> run.origin() == PlannedRun.Origin.STRESS)))
                    .as("seed %d", seed)
                    .isPresent();
        }
    }

    /** Shrinking ends at a local minimum, which depends on the run. So each seed is held to its own length. */
    @ParameterizedTest
    @CsvSource({"1, 58", "2, 31", "3, 34"})
    @Tag("nightly")
    void aFailureOfManyRoundsShrinksToAFewSteps(long seed, int mostSteps) throws Exception {
        Design design = design("TrustsEvictedBlocks");
        RandomSearch.FailingRun found = runs(design, List.of(), seed)
                .filter(run -> run.origin() == PlannedRun.Origin.STRESS)
                .map(PlannedRun::execute)
                .filter(failure -> failure != null && failure.ops().size() > 600)
                .findFirst()
                .orElseThrow();

        assertThat(new RandomFailureShrinker(0, Stop.NEVER)
                        .shrink(design, Compare.REFINEMENT, found)
                        .steps())
                .hasSizeLessThanOrEqualTo(mostSteps);
    }

    @Test
    void aBusyLockIsAnArgumentOfOneStepInTheFile() throws Exception {
        Design design = design("GivesUpFree");
        RandomSearch.FailingRun found = firstFailure(runs(design, List.of(), 1)).orElseThrow();
        String text = Counterexamples.print(
                new RandomFailureShrinker(0, Stop.NEVER).shrink(design, Compare.REFINEMENT, found));

        assertThat(text).containsOnlyOnce("race=lock:1");
        assertThat(TargetReplay.of(Counterexamples.parse("busy", text), design, Compare.REFINEMENT)
                        .divergence()
                        .broken())
                .containsExactly("NoLeakedTagStorage");
    }
}
