package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.model.check.CoreCheck;
import dev.pagetwin.checker.model.explore.core.CoreStep;
import dev.pagetwin.checker.model.explore.core.SwapTable;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every transition of the full specification is a row of the {@link SwapTable}, in each preset that the core describes.
 */
class SwapTieTest {
    /** Returns how often each operation has taken each of its sequences of core steps. */
    private static Map<String, Long> assertRefines(List<Preset> presets) {
        return TieSearches.assertExplains(presets, SwapTieModel::new);
    }

    @Test
    void theCoreDescribesEachPresetThatAddsOnlyItsFeaturesToSwap() {
        List<String> features = List.of("swap", "swapoff", "fork", "mremap", "mprotect", "zap");
        assertThat(Presets.exhaustible())
                .filteredOn(preset ->
                        preset.swapsOut() && !preset.features().isEmpty() && features.containsAll(preset.features()))
                .hasSize(19)
                .allMatch(SwapTable::covers);
        assertThat(Presets.get("tiny-two-swapped")).matches(SwapTable::covers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"fork+adi", "swap+migration", "swap+ksm", "tiny-heap", "fork+zap"})
    void anotherPresetIsRefused(String name) {
        assertThatThrownBy(() -> new SwapTieModel(Presets.get(name))).hasMessageContaining("does not describe");
    }

    @Test
    @Tag("slow")
    void theCoreExplainsTheSmallPresets() throws IOException {
        List<Preset> presets = TieSearches.presets(TableRow::runsInCi, SwapTable::covers);
        assertRefines(presets);
    }

    /**
     * Only here can a late fault claim a slot that another process has reused, and then outlast that process's swap
     * entry.
     */
    @Test
    @Tag("slow")
    void theCoreDoesNotSeeASlotThatOnlyAFaultHolds() {
        assertRefines(List.of(Presets.get("swap+fork+swapoff")));
    }

    @Test
    @Tag("slow")
    void thePresetsOfCheckTakeEveryStepOfTheCore() {
        Map<String, Long> taken =
                assertRefines(CoreCheck.SWAP_PRESETS.stream().map(Presets::get).toList());
        List<String> steps = CoreStep.namesOf(TaggedSwap.class);
        assertThat(taken.keySet())
                .filteredOn(sequence -> taken.get(sequence) > 0)
                .flatMap(sequence -> List.of(sequence.replaceAll(".*\\[|]", "").split(", ")))
                .containsAll(steps);
    }

    /**
     * A sequence that is never taken would only let a mistake through. An interrupted swapoff always fails, and so has
     * none.
     */
    @Test
    @Tag("nightly")
    void theCoreExplainsAllPresetsAndTheTableAllowsNothingElse() throws IOException {
        Map<String, Long> taken = assertRefines(TieSearches.presets(_ -> true, SwapTable::covers));
        assertThat(taken.keySet())
                .filteredOn(sequence -> taken.get(sequence) == 0)
                .containsExactly("swapoff.interrupt []");
    }
}
