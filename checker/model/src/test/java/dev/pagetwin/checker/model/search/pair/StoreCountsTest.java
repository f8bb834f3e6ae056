package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.checker.model.design.StoreDesign;
import dev.pagetwin.checker.model.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every data structure for saved tags yields the same states as the reference design. */
@Tag("slow")
class StoreCountsTest {
    @ParameterizedTest
    @CsvSource({
        "swap+migration+shmem, 11804, 82174, 31",
        "swap+contpte, 16805, 156951, 32",
        "tiny-storage-swap, 20263, 126464, 43"
    })
    void everyStoreAgreesInEveryState(String name, long states, long transitions, int depth) throws IOException {
        for (Design design : List.of(StoreDesign.SLAB, StoreDesign.COMPRESSED, StoreDesign.SPILLED)) {
            Question question = Question.all(Objects.requireNonNull(Presets.named(name)), design, true);
            CountsTest.check(Exploration.of(question, Options.defaults()), states, transitions, depth);
        }
    }
}
