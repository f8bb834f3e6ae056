package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** clang's line table has no row for a line that only calls an inlined function. */
@Needs({"aarch64-linux-gnu-gcc", "clang-19", "ld.lld-19"})
class ClangCoverageTest {
    private static final Map<String, String> FILES = Map.of("mm/a.h", """
        static inline void often(void)
        {
            asm volatile("nop"); // hot
        }
        static inline void seldom(void)
        {
            asm volatile("yield");
        }
        """, "mm/a.c", """
        #include "a.h"
        void entry(volatile int *p)
        {
            if (*p) // hot
                often(); // +
            if (*p) // hot
                seldom(); // +
        }
        """);

    @Test
    void anInlinedCallHasRunIfItsCalleeHas(@TempDir Path tree) throws IOException {
        ToyKernel kernel = ToyKernel.compile(ToyKernel.clang(), tree, FILES, "mm/a.c", "mm/a.h");
        assertThat(kernel.coverage(kernel.additions())
                        .measure(kernel.ran("hot"))
                        .hunks())
                .extracting(HunkCoverage::text)
                .containsExactly("1 of 1 line ran", "never ran");
    }
}
