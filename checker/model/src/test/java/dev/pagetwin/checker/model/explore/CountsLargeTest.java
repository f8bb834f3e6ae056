package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.design.AdiDesign;
import dev.pagetwin.checker.model.design.ContpteDesign;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.twin.Design;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** {@link CountsTest}, and the presets that take longest. */
@Tag("nightly")
public class CountsLargeTest extends CountsTest {

    @ParameterizedTest
    @CsvSource({
        "tiny-unmap, 81352, 862668, 29",
    })
    void theReferenceAgreesInLargerPresetsWithoutSymmetry(String name, long states, long transitions, int depth)
            throws IOException {
        check(
                explored(name, Designs.reference(), /* symmetry= */ false, Options.defaults()),
                states,
                transitions,
                depth);
    }

    @ParameterizedTest
    @CsvSource({"tiny-pmd-migrate, 54780, 584920, 38", "tiny-large-protect, 134380, 1317046, 42"})
    void contpteAgreesInLargerPresets(String name, long states, long transitions, int depth) throws IOException {
        check(
                explored(name, ContpteDesign.MERGED, /* symmetry= */ false, Options.defaults()),
                states,
                transitions,
                depth);
    }

    @ParameterizedTest
    @CsvSource({"tiny-adi-shmem, 99680, 1139476, 32", "tiny-adi, 221304, 2355104, 44"})
    void repairedAdiAgreesInLargerPresets(String name, long states, long transitions, int depth) throws IOException {
        Design repaired = AdiDesign.REPAIRED;
        check(explored(name, repaired, repaired.savesTagsBySlot(), Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-sync, 31605, 261750, 35",
        "tiny-pair, 39456, 377650, 36",
        "tiny-adi, 48276, 524258, 44",
        "tiny-shmem-mremap, 49303, 552460, 22",
        "tiny-three, 235095, 3474604, 36",
        "tiny-mremap, 87930, 1027979, 29",
        "tiny-shmem-beside, 90882, 926702, 28",
        "tiny-large-migrate, 61870, 372389, 36",
    })
    void theSpecificationAloneHoldsInLargerPresets(String name, long states, long transitions, int depth)
            throws IOException {
        check(explored(name, null, /* symmetry= */ true, Options.defaults()), states, transitions, depth);
    }

    static Stream<TableRow> largerRows() throws IOException {
        return TableRow.read().stream().filter(row -> !row.runsInCi());
    }

    @ParameterizedTest
    @MethodSource("largerRows")
    void theReferenceAgreesInLargerPresets(TableRow row) throws IOException {
        check(row);
    }
}
