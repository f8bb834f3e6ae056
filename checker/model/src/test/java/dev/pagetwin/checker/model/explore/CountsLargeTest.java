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
class CountsLargeTest extends CountsTest {

    @ParameterizedTest
    @CsvSource({
        "tiny-unmap, 92712, 983740, 30",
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
    @CsvSource({"tiny-pmd-migrate, 103364, 1116048, 39", "tiny-large-protect, 134380, 1317346, 42"})
    void contpteAgreesInLargerPresets(String name, long states, long transitions, int depth) throws IOException {
        check(
                explored(name, ContpteDesign.MERGED, /* symmetry= */ false, Options.defaults()),
                states,
                transitions,
                depth);
    }

    @ParameterizedTest
    @CsvSource({"tiny-adi-shmem, 99680, 1143052, 32", "tiny-adi, 244112, 2602648, 44"})
    void repairedAdiAgreesInLargerPresets(String name, long states, long transitions, int depth) throws IOException {
        Design repaired = AdiDesign.REPAIRED;
        check(explored(name, repaired, repaired.addsOnlyTagsPerSlot(), Options.defaults()), states, transitions, depth);
    }

    @ParameterizedTest
    @CsvSource({
        "tiny-sync, 37449, 312166, 36",
        "tiny-pair, 43160, 410574, 36",
        "tiny-adi, 54028, 587226, 44",
        "tiny-shmem-mremap, 50664, 564727, 22",
        "tiny-three, 277104, 4065470, 36",
        "tiny-mremap, 90234, 1053895, 29",
        "tiny-shmem-beside, 97294, 1002098, 28",
        "tiny-large-migrate, 61870, 372401, 36",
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
