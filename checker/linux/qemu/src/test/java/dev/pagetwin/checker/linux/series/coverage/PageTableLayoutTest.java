package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.series.coverage.PatchCoverage.PageTableLayout;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageTableLayoutTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            pud_none, CONFIG_ARM64_VA_BITS_39, [FOUR_LEVELS]
            P4D_SIZE, CONFIG_ARM64_VA_BITS_39, [FOUR_LEVELS]
            pud_none, CONFIG_ARM64_VA_BITS_48, []
            CONT_PTES, CONFIG_ARM64_4K_PAGES, [LARGER_PAGES]
            CONT_PTES, CONFIG_ARM64_16K_PAGES, []
            cpudata, CONFIG_ARM64_VA_BITS_39, []
            PAGE_SIZE, CONFIG_ARM64_4K_PAGES, []
            """)
    void onlyALayoutThatIsNotBuiltIsNamed(String word, String option, String layouts) {
        assertThat(Stream.of(PageTableLayout.values())
                        .filter(layout -> layout.mattersTo(List.of(word), Set.of(option)))
                        .toList())
                .hasToString(layouts);
    }
}
