package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every data structure for saved tags yields the same states as the reference design. */
@Tag("slow")
class StoreCountsTest {
    @ParameterizedTest
    @ValueSource(strings = {"swap+migration+shmem", "swap+contpte", "tiny-storage-swap"})
    void everyStoreAgreesInEveryState(String name) throws IOException {
        TableRow row = TableRow.of(name);
        for (Design design : List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED)) {
            ExplorationSettings question = ExplorationSettings.wholePreset(
                    Objects.requireNonNull(Presets.named(name)), design, /* symmetry= */ true);
            CountsTest.check(
                    Exploration.run(question, Options.defaults()), row.states(), row.transitions(), row.depth());
        }
    }
}
