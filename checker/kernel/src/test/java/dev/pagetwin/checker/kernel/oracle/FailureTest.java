package dev.pagetwin.checker.kernel.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.kernel.oracle.Failure.Source;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            OBSERVATION, lost tags, OBSERVATION, wrong tags, 9, true
            OBSERVATION, lost data, OBSERVATION, wrong tags, 9, false
            OBSERVATION, lost data, OBSERVATION, wrong tags, 5, true
            OBSERVATION, lost data, LEAK, leaked pages, 0, false
            LEAK, leaked swap slots, LEAK, leaked pins, 0, false
            LEAK, leaked kmalloc-64 objects, LEAK, leaked kmalloc-2k objects, 0, true
            LEAK, leaked pages, CRASH, WARNING in demo, 0, true
            CRASH, WARNING in renamed, CRASH, WARNING in demo, 9, true
            CRASH, WARNING in demo, OBSERVATION, lost tags, 1, false
            """)
    void onlyARelatedFailureOfTheBaseExcusesAPatch(
            Source source, String title, Source baseSource, String baseTitle, int baseCall, boolean excused) {
        assertThat(Failure.of(source, title, 5, "").excusedBy(Failure.of(baseSource, baseTitle, baseCall, "")))
                .isEqualTo(excused);
    }
}
