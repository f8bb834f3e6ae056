package dev.pagetwin.checker.model.design;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link ConsideredDesignsTest} in the presets that take longest. */
@Tag("nightly")
class ConsideredDesignsLargeTest {
    @ParameterizedTest
    @ValueSource(strings = {"tiny-swap", "tiny-pair", "fork+swapoff"})
    void tagsMayGoBackToThePageInTheSwapCacheIfTheyAreSavedAgain(String preset) throws IOException {
        ConsideredDesignsTest.check(preset);
    }
}
