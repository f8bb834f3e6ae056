package dev.pagetwin.checker.design;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.TargetReplay;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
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
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Correct designs pass whatever their mechanism, and a wrong one fails with the promise that it breaks. */
class RefinementOfDesignsTest {
    private static Design design(String name) throws DesignException, ClassNotFoundException {
        Design builtIn = Designs.named(name);
        return builtIn != null ? builtIn : UserDesign.of(Class.forName("outside.TagDesigns$" + name));
    }

    private static ExplorationResult explore(Design design, String preset, Compare compare) throws IOException {
        Preset fitting = PresetVariants.forExhaustiveSearch(Presets.get(preset), design);
        return Exploration.run(
                ExplorationSettings.wholePreset(fitting, design, /* symmetry= */ false)
                        .withCompare(compare),
                Options.defaults());
    }

    private static RandomSearch searchOf(Design design, Preset preset, Compare compare) {
        return new RandomSearch(new RunSchedule(design, compare, List.of(preset), List.of()), BatchWorkers.threads(1));
    }

    private static Divergence search(Design design, String preset, Compare compare, int steps) {
        RandomSearch.FailingRun found =
                searchOf(design, Presets.get(preset), compare).run(1, Limit.ofSteps(steps), Progress.NONE);
        return found == null ? null : found.divergence();
    }

    @ParameterizedTest
    @CsvSource({
        "mte-with-data, tiny-sync",
        "mte-inline, tiny-sync",
        "OnDevice, tiny-sync",
        "SkipsZero, tiny-sync",
        "PageByPage, tiny-large-swap-in",
        "Pooled, tiny-sync",
        "OneBuffer, tiny-large",
        "ZeroesEarly, tiny-tag-lock",
        "mte-2020-fixed, tiny-tag-lock"
    })
    @Tag("slow")
    void anotherMechanismFailsOnlyTheStrictComparison(String name, String preset) throws Exception {
        Design design = design(name);
        assertThat(search(design, preset, Compare.STATE, 100_000)).isNotNull();
        assertThat(search(design, preset, Compare.REFINEMENT, 20_000)).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "OneBit, tiny-sync, NoLostTags",
        "IgnoresFailure, tiny-sync, NoLostTags",
        "UsesAfterFree, tiny-sync, NoLostTags",
        "FreesOddSlots, tiny-sync, NoLeakedTagStorage",
        "TwoInterfaces, tiny-sync, NoLeakedTagStorage",
        "NeverSaves, tiny-sync, FirstSaveSucceeds",
        "FlagFirst, tiny-sync, FlagAfterTags",
        "NeverFrees, tiny-sync, NoLeakedTagStorage",
        "Throws, tiny-sync, HooksReturn",
        "WithProperties, tiny-swap, AtMostOneRecord",
        "AddsAField, tiny-sync, NoLostTags",
        "mte-2020-fixed, tiny-swap-in-free, ProgramReadsItsTags"
    })
    @Tag("slow")
    void aWrongDesignBreaksAPromiseAndReplays(String name, String preset, String promise) throws Exception {
        Design design = design(name);
        assertThat(search(design, preset, Compare.REFINEMENT, 100_000).broken()).isNotEmpty();
        ExplorationResult explored = explore(design, preset, Compare.REFINEMENT);
        Counterexample found = ExhaustiveTraceSimplifier.toCounterexample(
                design, Compare.REFINEMENT, null, explored.settings().preset(), explored.failingSteps());
        Counterexample read = Counterexamples.parse("found.cex", Counterexamples.print(found));
        assertThat(TargetReplay.of(read, design, read.compare()).divergence().broken())
                .contains(promise);
    }

    @ParameterizedTest
    @CsvSource({"LeaksOnSomeCacheHits, copies", "LeaksAtZap, byAddress", "LeaksInList, retired"})
    @Tag("slow")
    void aLeakBesideTheStoreIsNoPass(String name, String field) throws Exception {
        Design design = design(name);
        assertThat(search(design, "tiny-sync", Compare.REFINEMENT, 20_000)).isNull();
        assertThat(design.scope().untestedParts()).singleElement().asString().startsWith("leaks in " + field);
    }

    @ParameterizedTest
    @ValueSource(strings = {"OddFields", "Pooled", "GrownTable"})
    @Tag("slow")
    void ordinaryFieldsAreCopied(String name) throws Exception {
        assertThat(explore(design(name), "tiny-swap-in-free", Compare.REFINEMENT)
                        .isExhausted())
                .isTrue();
    }

    @Test
    @Tag("slow")
    void copiedFieldsGiveTheStatesOfTheReference() throws Exception {
        assertThat(explore(design("Plain"), "tiny-swap-in-free", Compare.REFINEMENT)
                        .outcome()
                        .distinctStates())
                .isEqualTo(explore(new StaleReference(), "tiny-swap-in-free", Compare.STATE)
                        .outcome()
                        .distinctStates());
    }

    @Test
    @Tag("slow")
    void aConditionThatNoStateMeetsIsInconclusive() throws Exception {
        ExplorationResult explored = explore(design("WithProperties"), "mprotect+swapoff", Compare.REFINEMENT);
        assertThat(new ExploreReport(
                                "",
                                List.of(),
                                /* requiresEveryOperation= */ false,
                                List.of(explored),
                                null,
                                null,
                                List.of(),
                                List.of())
                        .verdictSentence())
                .isEqualTo("INCONCLUSIVE: no state of 1 preset meets @Sometimes MoreRecordsThanSlots");
    }

    @Test
    @Tag("slow")
    void stateThatCannotBeJudgedIsRefusedByName() throws Exception {
        assertThatThrownBy(() -> search(design("StaticMap"), "tiny-sync", Compare.REFINEMENT, 5_000))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining("StaticMap.SHARED: this static field changes");
        assertThatThrownBy(() -> design("BadProperty"))
                .isInstanceOf(BadInput.class)
                .hasMessageContaining("isEmpty: found @Always");
        assertThatThrownBy(design("Counts")::checkFinite).hasMessageContaining("Counts.saves");
        assertThatThrownBy(() -> explore(design("CapturesState"), "tiny-sync", Compare.REFINEMENT))
                .hasMessageContaining("a lambda with state");
        Design uncopyable = design("Uncopyable");
        assertThat(search(uncopyable, "tiny-sync", Compare.REFINEMENT, 1_000)).isNull();
        assertThatThrownBy(() -> explore(uncopyable, "tiny-sync", Compare.REFINEMENT))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining("saved: cannot copy a java.util.Collections$SynchronizedMap");
    }

    @Test
    void noDesignDropsTheClaimPolicy() {
        Profile carved = Profile.DEFAULT.withClaim(Profile.Claim.ALWAYS);
        assertThat(Designs.ALL).allMatch(design -> design.adaptProfile(carved).claim() == Profile.Claim.ALWAYS);
    }

    /** Both failing paths set the PTE after {@code swap-in-free.slot} has freed the slot. */
    @ParameterizedTest
    @CsvSource({"adi-repaired, ''", "mte-2020-fixed, swap-in-free writable-swap-in"})
    @Tag("nightly")
    void aSeriesFailsOnlyWhereItDoesHarm(String name, String failingPath) throws Exception {
        Design design = design(name);
        Set<String> failingPaths = new LinkedHashSet<>();
        for (Preset preset : DesignPresets.supportedBy(Presets.forRandomTests(), design)) {
            RandomSearch search = searchOf(design, preset, Compare.REFINEMENT);
            RandomSearch.FailingRun found = search.run(1, Limit.ofSteps(2_000), Progress.NONE);
            if (found != null) {
                Op last = found.ops().get(found.ops().size() - 1);
                failingPaths.add(Ops.kindOf(last).codePath());
            }
        }
        assertThat(String.join(" ", failingPaths)).isEqualTo(failingPath);
    }

    @ParameterizedTest
    @ValueSource(strings = {"DefersFrees", "LargeBatch"})
    @Tag("slow")
    void deferredFreesAreNoLeak(String name) throws Exception {
        assertThat(search(design(name), "tiny-sync", Compare.REFINEMENT, 20_000))
                .isNull();
    }

    @Test
    void aBufferThatIsLostWithManyPagesInSwapIsFound() throws Exception {
        assertThat(search(design("LosesThirdBuffer"), "medium-swap", Compare.REFINEMENT, 100_000)
                        .broken())
                .containsExactly("NoLeakedTagStorage");
    }

    private static Divergence raceToInitialiseTags(String name) throws Exception {
        Counterexample race =
                Counterexamples.load(SeededBugs.named("tag-init-without-lock").file());
        return Run.of(race.bounds(), design(name), Compare.REFINEMENT, race.ops())
                .divergence();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NoTagLock", "LocksTooLate", "mte-2020-flag-last"})
    void tagsAreLostUnlessTheFlagIsTestedUnderALock(String name) throws Exception {
        assertThat(raceToInitialiseTags(name).broken()).contains("ProgramReadsItsTags");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"MonitorLock", "JdkLock", "BitLock", "DeclaredLock", "PollsFlag", "ZeroesEarly", "mte-2020-fixed"
            })
    @Tag("slow")
    void anyLockMayGuardTagInitialisation(String name) throws Exception {
        assertThat(raceToInitialiseTags(name)).isNull();
    }
}
