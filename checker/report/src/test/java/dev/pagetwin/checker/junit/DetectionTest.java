package dev.pagetwin.checker.junit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.bug.SeededBugs;
import dev.pagetwin.checker.catalogue.SeededBug;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A sample of {@link DetectionLarge}: every tenth seeded bug. */
class DetectionTest {
    @Test
    void chainsFindWhatTheCommandLineFinds() {
        List<SeededBug> sample = IntStream.iterate(0, i -> i < SeededBugs.ALL.size(), i -> i + 10)
                .mapToObj(SeededBugs.ALL::get)
                .toList();
        assertThat(sample)
                .filteredOn(bug -> Detection.byChains(bug, 1).isEmpty()
                        && Detection.byCommandLine(bug, 1).isPresent())
                .extracting(SeededBug::id)
                .as("missed by chains alone")
                .hasSizeLessThanOrEqualTo(sample.size() / 20);
    }
}
