package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.design.Designs;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link SymmetryTest} to the end, or further. */
@Tag("nightly")
class SymmetryLargeTest {
    private final SymmetryTest symmetry = new SymmetryTest();

    @ParameterizedTest
    @CsvSource({
        "tiny-unmap, 100",
        "fork+swapoff, 13",
        "tiny-shmem-beside, 9",
        "swap+migration+shmem, 100",
        "tag-storage+fork+migration, 100",
        "tag-storage+mprotect, 100",
        "test-blocks, 5",
        "test-large, 4",
        "test-wide, 5"
    })
    void aStateForEachOrbitOfThePair(String name, int depth) {
        symmetry.check(
                ExplorationSettings.wholePreset(SymmetryTest.preset(name), Designs.reference(), /* symmetry= */ false)
                        .withDepthLimit(depth));
    }

    @ParameterizedTest
    @CsvSource({"tiny-unmap, 100", "fork+swapoff, 13", "swap+mprotect+migration, 100", "test-wide, 5"})
    void aStateForEachOrbitOfTheSpecification(String name, int depth) {
        symmetry.check(ExplorationSettings.wholePreset(SymmetryTest.preset(name), null, /* symmetry= */ false)
                .withDepthLimit(depth));
    }
}
