package dev.pagetwin.checker.model.explore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The core for tag storage explains the full specification. {@code CoreMistakesTest} shows that this can fail. */
class StorageTieTest {
    private static final int STATES_OF_SMALL_PRESET = 3_500;

    @Test
    void onlyOnePresetWithTagStorageIsNotCovered() throws IOException {
        assertThat(TieSearches.presets(
                        row -> row.bounds().contains("regions="), preset -> !StorageTieModel.covers(preset)))
                .extracting(Preset::name)
                .containsExactly("tiny-storage-carved");
    }

    @ParameterizedTest
    @ValueSource(strings = {"swap+zap", "tiny-storage-carved"})
    void anotherPresetIsRefused(String name) {
        assertThatThrownBy(() -> new StorageTieModel(Presets.get(name))).hasMessageContaining("does not describe");
    }

    @Test
    @Tag("slow")
    void theCoreExplainsTheSmallPresetsAndTakesEveryStep() throws IOException {
        List<Preset> presets =
                TieSearches.presets(row -> row.states() <= STATES_OF_SMALL_PRESET, StorageTieModel::covers);
        Map<String, Long> counts = TieSearches.assertExplains(presets, StorageTieModel::new);
        assertThat(TieSearches.neverCounted(counts)).isEmpty();
    }

    @Test
    @Tag("nightly")
    void theCoreExplainsAllPresets() throws IOException {
        TieSearches.assertExplains(TieSearches.presets(_ -> true, StorageTieModel::covers), StorageTieModel::new);
    }
}
