package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.check.CoreCheck;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.explore.engine.Search;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The core for contpte explains the PTE writes and flushes of the implementation, but not those of seeded bugs. */
class ContpteTieTest {
    private static final int STATES_OF_SMALL_PRESET = 3_500;

    private static TieModel tie(Preset preset) {
        return new ContpteTieModel(preset, ContpteDesign.MERGED);
    }

    /** None of the small presets changes permissions in place, which fork does. */
    private static boolean runsOnEachPush(TableRow row) {
        return row.states() <= STATES_OF_SMALL_PRESET || row.preset().equals("contpte+fork+zap");
    }

    private static CoreSearch search(SeededBug bug, Preset preset) {
        TieModel model = new ContpteTieModel(preset, bug.design());
        return CoreCheck.describeSearch(model, new Search(model, Options.defaults()).run());
    }

    @Test
    void eachPresetWithContpteIsCovered() throws IOException {
        assertThat(TieSearches.presets(row -> row.bounds().contains("cont="), _ -> true))
                .isNotEmpty()
                .allMatch(ContpteTieModel::covers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"swap+zap", "contpte+zap@bbml3"})
    void anotherPresetIsRefused(String name) {
        assertThatThrownBy(() -> tie(Presets.get(name))).hasMessageContaining("does not describe");
    }

    /** The implementation has no TLB, and so no table walk. The counters include that of raced transitions. */
    @Test
    @Tag("slow")
    void theCoreExplainsTheSmallPresetsAndTakesEveryStepButWalk() throws IOException {
        List<Preset> presets = TieSearches.presets(ContpteTieTest::runsOnEachPush, ContpteTieModel::covers);
        Map<String, Long> counts = TieSearches.assertExplains(presets, ContpteTieTest::tie);
        assertThat(TieSearches.neverCounted(counts)).containsExactly("walk");
        assertThat(counts.get(ContpteTieModel.RACED)).isPositive();
    }

    @Test
    @Tag("slow")
    void theCoreExplainsACpuWithoutHardwareDirtyBits() {
        TieSearches.assertExplains(List.of(Presets.get("contpte+aging@bbml0-no-dbm")), ContpteTieTest::tie);
    }

    @Test
    @Tag("nightly")
    void theCoreExplainsAllPresets() throws IOException {
        TieSearches.assertExplains(TieSearches.presets(_ -> true, ContpteTieModel::covers), ContpteTieTest::tie);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(
            strings = {
                "set-keeps-cont",
                "contpte-v2-exit-keeps-cont",
                "set-forgets-unfold",
                "fold-ignores-pfn-alignment",
                "cold-clears-dirty",
                "convert-forgets-flush",
                "convert-forgets-device",
                "convert-flushes-locally",
                "convert-forgets-dirty",
                "convert-forgets-young"
            })
    void aSeededBugLeavesTheCore(String id) {
        SeededBug bug = SeededBugs.named(id);
        assertThat(search(bug, Presets.get(bug.preset())).message())
                .contains("differs from its short specification at step");
    }

    @Test
    @Tag("slow")
    void aLostStoreShowsOnlyInARace() {
        SeededBug bug = SeededBugs.named("convert-not-atomic");
        Preset preset = Presets.get(bug.preset());
        CoreSearch raced = search(bug, preset);
        assertThat(raced.message()).contains("differs from its short specification at step");
        assertThat(raced.trace()).last().asString().contains("race=store:");
        assertThat(search(bug, preset.withoutRaces()).exhausted()).isTrue();
    }
}
