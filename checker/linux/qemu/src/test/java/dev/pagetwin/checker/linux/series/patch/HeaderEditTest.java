package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeaderEditTest {
    private static final String HEADER = """
            #include <a.h>
            #define LIMIT 4
            struct box {
            \tint width;
            };
            int used(char letter);
            static inline int unused(long number)
            {
            \treturn 7;
            }
            """;

    @ParameterizedTest
    @CsvSource({
        "7, 8, false",
        "long, short, false",
        "char, short, true",
        "unused, local, true",
        "width, height, true",
        "LIMIT, MAX, true",
        "a.h, b.h, true"
    })
    void aFileIsTestedOnlyIfTheEditConcernsIt(String from, String to, boolean concerned) {
        HeaderEdit edit = HeaderEdit.of("own.h", HEADER, HEADER.replace(from, to));
        assertThat(edit.mayBreak("int local(void) { return used(0); }")).isEqualTo(concerned);
    }
}
