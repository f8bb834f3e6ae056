package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.run.SearchDriver.SearchExtension;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.litmus.syscall.CallType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SearchExtensionTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                            | 1000 | false | false |
            ''                            | 1000 | true  | false | a difference from the base
            ''                            | 1000 | false | true  | lines that had not run
            ''                            | 0    | false | false | new paths through the patch
            branch on madvise.cold race=1 | 1000 | false | false | changed code that only races reach
            """)
    @Tag("slow")
    void extendsASearchOnlyForAReason(
            String kernel, long steps, boolean unconfirmed, boolean linesLeft, String reason) {
        FakeSearch search = FakeSearch.of(kernel, "", CallType.COLD)
                .make(TransitionChecks.READ_BACK_IF_PATCH_RAN, "default; madvise.cold")
                .check(steps, Strategy.RACES);
        SearchExtension extension = new SearchExtension();
        search.results.forEach(extension::add);
        assertThat(extension.reasonToExtend(search.corpus, unconfirmed, linesLeft))
                .isEqualTo(reason);
    }
}
