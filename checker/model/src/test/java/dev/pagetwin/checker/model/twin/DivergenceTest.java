package dev.pagetwin.checker.model.twin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DivergenceTest {
    @ParameterizedTest
    @CsvSource({"0, 1, true", "0, d, true", "d, 1, true", "d, 0, false", "ok, failed EBUSY, false"})
    void aWrongReadLeaksInformationUnlessItReturnsZero(String expected, String read, boolean leaks) {
        Divergence divergence = new Divergence(
                FailureClass.DIVERGENCE, 1, List.of(new Difference("result", expected, read)), List.of());

        assertThat(divergence.leaksInformation()).isEqualTo(leaks);
    }
}
