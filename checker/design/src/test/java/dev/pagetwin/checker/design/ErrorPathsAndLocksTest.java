package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.DivergenceSanitiser;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The random and the exhaustive search both find bugs in error paths and locks, and pass the correct designs beside
 * them.
 */
class ErrorPathsAndLocksTest {
    private static Design design(String name) throws Exception {
        return UserDesign.of(Class.forName("outside.ErrorPathDesigns$" + name));
    }

    private static RandomSearch.FailingRun search(Design design, int steps) {
        RunSchedule schedule = new RunSchedule(design, Compare.REFINEMENT, Presets.forRandomTests(), List.of());
        return new RandomSearch(schedule, BatchWorkers.threads(1)).run(0, Limit.ofSteps(steps), Progress.NONE);
    }

    private static ExplorationResult explore(Design design, String preset, boolean symmetry) {
        Preset fitting = PresetVariants.forExhaustiveSearch(Presets.get(preset), design);
        return Exploration.run(
                ExplorationSettings.wholePreset(fitting, design, symmetry).withCompare(Compare.REFINEMENT),
                Options.defaults());
    }

    private static Divergence replayed(ExplorationResult result) {
        return Run.of(
                        result.settings().preset().bounds(),
                        result.settings().design(),
                        Compare.REFINEMENT,
                        result.failingSteps())
                .failure();
    }

    @ParameterizedTest
    @CsvSource({
        "LeaksFirstBuffer, swap, NoLeakedTagStorage",
        "RetryForgetsTags, swap, NoLostTags",
        "ForgetsRollback, tiny-large, NoLostTags",
        "KeepsLockOnError, swap, HooksReleaseTheirLocks",
        "UnlocksInNextHook, swap, HooksReleaseTheirLocks",
        "BothOrders, swap, LocksHaveOneOrder",
        "UnderOuterReadLock, swap, LocksHaveOneOrder",
        "MonitorsInBothOrders, swap, LocksHaveOneOrder",
        "CycleOfThree, swap, LocksHaveOneOrder"
    })
    @Tag("slow")
    void bothSearchesFindTheBug(String name, String preset, String property) throws Exception {
        Design design = design(name);
        assertThat(search(design, 150_000).divergence().broken()).contains(property);
        assertThat(replayed(explore(design, preset, /* symmetry= */ false)).broken())
                .contains(property);
    }

    @ParameterizedTest
    @ValueSource(strings = {"TwoAllocations", "OneOrder", "TriesInnerLock", "UnderOuterLock", "UnderOuterWriteLock"})
    @Tag("slow")
    void bothSearchesPassACorrectDesign(String name) throws Exception {
        Design design = design(name);
        assertThat(search(design, 5_000)).isNull();
        assertThat(explore(design, "swap+zap", /* symmetry= */ false).failingSteps())
                .isNull();
    }

    @Test
    @Tag("slow")
    void lastingPressureEmptiesAReserve() throws Exception {
        RandomSearch.FailingRun found = search(design("EmptyReserve"), 300_000);
        assertThat(found.divergence().broken()).contains("NoLostTags");
        assertThat(Run.of(found.preset().bounds(), design("HonestReserve"), Compare.REFINEMENT, found.ops())
                        .divergence())
                .isNull();
    }

    @Test
    void theExhaustiveSearchNamesTheAllocationThatFails() throws Exception {
        Design design = design("RetryForgetsTags");
        ExplorationResult result = explore(design, "swap", /* symmetry= */ false);
        Counterexample cex = ExhaustiveTraceSimplifier.toCounterexample(
                design, Compare.REFINEMENT, null, result.settings().preset(), result.failingSteps());
        assertThat(Counterexamples.print(cex)).contains("tagalloc=fails-at-2");
    }

    @Test
    void theReportHasBothOrdersWithTheirLines() throws Exception {
        Divergence failure = replayed(explore(design("MonitorsInBothOrders"), "swap", /* symmetry= */ false));
        assertThat(DivergenceSanitiser.sanitise(failure).tree())
                .containsPattern("this at ErrorPathDesigns.java:\\d+ under saved at ErrorPathDesigns.java:\\d+")
                .containsPattern(
                        "saved at ErrorPathDesigns.java:\\d+ under this at ErrorPathDesigns.java:aroundSave\\(\\)");
    }

    @Test
    @Tag("slow")
    void aDeclaredSymmetryGivesTheStatesOfTheReference() throws Exception {
        long withSymmetry = states(explore(design("TwoAllocations"), "swap+migration+swapoff", /* symmetry= */ true));
        assertThat(withSymmetry)
                .isEqualTo(states(explore(new StaleReference(), "swap+migration+swapoff", /* symmetry= */ true)));
        assertThat(withSymmetry)
                .isLessThan(states(explore(design("TwoAllocations"), "swap+migration+swapoff", /* symmetry= */ false)));
    }

    @Test
    @Tag("slow")
    void idsThatADesignStoresAreKeptApart() throws Exception {
        Design design = design("RemembersFrame");
        assertThat(2 * states(explore(design, "swap+migration+swapoff", /* symmetry= */ true)))
                .isGreaterThan(states(explore(design, "swap+migration+swapoff", /* symmetry= */ false)));
    }

    @Test
    void aFalseDeclarationIsRefused() throws Exception {
        Design design = design("PrefersEvenSlots");
        assertThatThrownBy(() -> explore(design, "tiny-sync", /* symmetry= */ true))
                .isInstanceOf(BadInput.class)
                .hasMessageContaining("once the slots are renamed")
                .hasMessageContaining("@Symmetric");
    }

    private static long states(ExplorationResult result) {
        return result.outcome().distinctStates();
    }
}
