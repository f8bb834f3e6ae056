package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A sample of {@link DetectionLargeTest}: every tenth seeded bug. */
class DetectionTest {
    @Test
    @Tag("slow")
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
