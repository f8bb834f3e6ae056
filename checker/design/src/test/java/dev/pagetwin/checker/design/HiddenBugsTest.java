package dev.pagetwin.checker.design;

import static dev.pagetwin.checker.design.LeakVerdictTest.design;
import static dev.pagetwin.checker.design.LeakVerdictTest.search;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.explore.Exploration;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The way in which pagetwin inspects a design hides no bug, and blames nothing else. */
@Tag("slow")
class HiddenBugsTest {
    private static final String SWAP_AND_READ = CompiledDesigns.SWAP_OUT + "; swapoff; readahead; unuse; ldg";

    private static ExplorationResult explore(Design design, long maxStates) {
        return Exploration.run(
                ExplorationSettings.wholePreset(Presets.get("swap+zap"), design, /* symmetry= */ false)
                        .withCompare(Compare.REFINEMENT)
                        .withMaxStates(maxStates),
                Options.defaults());
    }

    @ParameterizedTest
    @CsvSource({
        "FlushesInInvariant, batchIsSmall changes the field batch",
        "CountsQuestions, expectedTags changes the field questions",
        "TidiesWhenAsked, leakedTags changes the field saved"
    })
    void aQueryThatChangesAFieldIsNamed(String name, String message) throws Exception {
        Design design = design(name);
        assertThatThrownBy(() -> Cleanup.appendTo(CompiledDesigns.take(design, Compare.REFINEMENT, SWAP_AND_READ)))
                .isInstanceOf(Unsupported.class)
                .hasMessageContaining(message);
        assertThatThrownBy(() -> explore(design, Long.MAX_VALUE)).hasMessageContaining(message);
        assertThatThrownBy(() -> search(design)).hasMessageContaining(message);
    }

    @Test
    void aFieldThatSaveLeavesOutIsCopied() throws Exception {
        ExplorationResult correct = explore(design("CachesRestore"), Long.MAX_VALUE);
        assertThat(correct.isExhausted()).isTrue();
        assertThat(correct.hasLeftovers()).isFalse();
        assertThat(explore(design("CachesForEver"), Long.MAX_VALUE).failingSteps())
                .isNotNull();
    }

    @Test
    void aSaveThatMustBeUsedIsVerified() {
        assertThatThrownBy(() -> explore(design("CachesUncopyably"), Long.MAX_VALUE))
                .hasMessageContaining("save and load do not restore the field lastSlot");
    }

    @Test
    void leftoversAreCountedForAClusterAndACheckpoint() throws Exception {
        assertThat(explore(design("KeepsTables"), Long.MAX_VALUE).hasLeftovers())
                .isTrue();
    }

    @Test
    void aSearchThatMeetsItsLimitNamesTheFieldWithTheMostValues() throws Exception {
        ExplorationResult search = explore(design("CountsInByte"), 10_000);
        ExploreReport report =
                new ExploreReport("", List.of(), false, List.of(search), null, null, List.of(), List.of());
        assertThat(report.conclusion()).contains("saves has the most values");
    }

    @Test
    void aStatisticIsNoLock() throws Exception {
        assertThat(search(design("CountsInPlaceOfLock")).divergence().broken()).contains("ProgramReadsItsTags");
    }

    @Test
    void nativeMemoryNeedsTheDesignsOwnCheck() throws Exception {
        assertThat(design("OpensArenas").scope().untestedParts())
                .singleElement()
                .asString()
                .contains("native memory");
    }

    @ParameterizedTest
    @CsvSource({"InvariantInPart", "InvariantInLaterPart"})
    void anInvariantOfAPartIsNotDropped(String name) throws Exception {
        assertThat(design(name).scope().untestedParts())
                .singleElement()
                .asString()
                .startsWith("@Always NeverEmpty.hasTags is never called");
    }

    @Test
    void anInvariantThatIsFalseAtBootBlamesNoStep() throws Exception {
        assertThat(FailureSentence.of(CompiledDesigns.run(design("NeverEmpty"), Compare.REFINEMENT, "mmap")))
                .isEqualTo("the design's invariant HasTags is false before any step");
    }

    @Test
    void anInvariantThatThrowsIsNamed() throws Exception {
        Counterexample cex = CompiledDesigns.run(design("InvariantThrows"), Compare.REFINEMENT, SWAP_AND_READ);
        assertThat(cex.divergence().broken()).containsExactly("FirstSlotIsShort");
    }

    @Test
    void aLeakedBlockIsNotBlamedOnALaterFree() throws Exception {
        Design design = design("SkipsLargeFree");
        Counterexample cex =
                new RandomFailureShrinker(1, Stop.NEVER).shrink(design, Compare.REFINEMENT, search(design));
        assertThat(String.join("\n", CexText.lines(cex, RecordedRun.of(cex, design), Colours.PLAIN)))
                .contains("released")
                .doesNotContain("write of users");
    }

    @Test
    void anyDescriptionOfALeakFitsACounterexample() throws Exception {
        Design design = design("DescribesAtLength");
        Counterexample cex =
                new RandomFailureShrinker(1, Stop.NEVER).shrink(design, Compare.REFINEMENT, search(design));
        assertThat(FailureSentence.of(cex)).startsWith("saved tags leak: an entry an entry");
    }

    /** Linux can age a PTE without a flush, so a TLB may hold an old one. */
    @Test
    void unfoldingOldPtesNeedsAFlushToo() throws Exception {
        assertThat(search(design("SizeDesigns$FlushesOnlyYoung")).divergence().broken())
                .isNotEmpty();
    }
}
