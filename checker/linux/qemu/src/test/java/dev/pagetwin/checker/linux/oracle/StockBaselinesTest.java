package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Baseline;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StockBaselinesTest {
    @ParameterizedTest
    @CsvSource({
        "7.3, 7.3.0-rc2, true",
        "7.3, 7.3.8+deb13-cloud-arm64, true",
        "7.3, 7.3.9, false",
        "7.3-16k, 7.3.11+deb13-arm64-16k, false",
        "7.2, 7.2.4, false"
    })
    void aBugIsKnownUntilTheReleaseThatFixedIt(String kernel, String release, boolean isKnown) {
        boolean isListed = StockBaselines.unfixedIn(release, StockBaselines.ofSeries(kernel)).stream()
                .map(Baseline::read)
                .anyMatch(known -> known.accepts("unmapped page not reclaimed with reclaim, zswap"));

        assertThat(isListed).isEqualTo(isKnown);
    }

    @Test
    void theBaselineOfASeriesServesEachOfItsReleasesAndNoOther() {
        assertThat(StockBaselines.unfixedIn("6.1.150", StockBaselines.ofSeries("6.1.150")))
                .extracting(file -> file.getFileName().toString())
                .containsExactly("6.1.txt");
        assertThat(StockBaselines.ofSeries("6.13")).isEmpty();
    }

    @Test
    void eachBaselineNamesASeriesOrAFix() {
        assertThat(StockBaselines.all())
                .extracting(file -> file.getFileName().toString())
                .allMatch(name -> name.matches("(\\d+\\.\\d+|before-\\d+\\.\\d+\\.\\d+)\\.txt"));
    }
}
