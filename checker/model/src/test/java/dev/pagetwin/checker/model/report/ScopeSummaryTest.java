package dev.pagetwin.checker.model.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ScopeSummaryTest {
    private static ScopeSummary withGaps(int count) {
        List<String> gaps =
                IntStream.range(0, count).mapToObj(number -> "gap " + number).toList();
        return new ScopeSummary("a design").add(Heading.NOT_TESTED, gaps);
    }

    @Test
    void allThatFitsIsShown() {
        assertThat(withGaps(7).linesAboveVerdict("fine", 1, "--verbose"))
                .hasSize(8)
                .startsWith("tested      a design", "not tested  gap 0")
                .endsWith("            gap 6");
    }

    @Test
    void whatDoesNotFitAboveALongVerdictIsCounted() {
        assertThat(withGaps(7).linesAboveVerdict("fine ".repeat(20), 1, "--verbose"))
                .hasSize(7)
                .endsWith("            gap 4", "not shown   2 more items; see --verbose");
    }

    @Test
    void whatNeedsReviewIsShownBeforeAnyGap() {
        assertThat(withGaps(9).add(Heading.REVIEW, List.of("a hook")).linesAboveVerdict("fine", 1, "--verbose"))
                .startsWith("tested      a design", "review      a hook", "not tested  gap 0");
    }

    @Test
    void aNoteGivesWayToAGap() {
        assertThat(withGaps(6)
                        .add(Heading.NOTE, List.of("first note", "second note"))
                        .linesAboveVerdict("fine", 1, "--verbose"))
                .endsWith("            gap 5", "not shown   2 more items; see --verbose");
    }
}
