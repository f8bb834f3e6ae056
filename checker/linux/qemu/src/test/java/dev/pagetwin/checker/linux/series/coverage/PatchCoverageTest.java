package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Uses the line table of a real compiler. The lines marked "hot" are taken to have run. */
@Needs("aarch64-linux-gnu-gcc")
class PatchCoverageTest {
    private static final Map<String, String> FILES = Map.of(
            "a.h",
            """
            #define INNER 11
            #define OUTER (INNER + 1)
            #define RARE 12
            #ifdef CONFIG_OFF
            #define MODE 13
            #else
            #define MODE 14
            #endif
            void out(int a, int b);
            static inline void empty(void) {}
            static inline void inlined(void)
            {
                out(15, MODE); // hot
            }
            static inline void unused(void)
            {
                out(16, 0);
            }
            """,
            "a.c",
            """
            #include "a.h"
            static int table[] = {
                21, 1, 5,
            };
            static void rare(void)
            {
                out(22, RARE);
            }
            void entry(int x)
            { // hot
                int local;
                out(table[x], // hot
                    23);
                if (x) { // hot
                    rare();
                    out(24, 0);
                }
                if (0)
                    out(25, 0);
            #ifdef CONFIG_OFF
                out(26, 0);
            #endif
                inlined(); // hot
                out(27, OUTER); // hot
            }
            int jumps(volatile int *p)
            {
                if (*p) // hot
                    goto done;
                out(0, 0);
                if (sizeof(*p) == 1) // hot
                    return 51;
                out(0, 1);
                if (*p)
                    return 52;
                out(0, 2);
            done:
                out(0, 3);
                if (*p) // hot
                    return 53;
                return 54;
            }
            void selects(volatile int *p, int *q)
            {
                if (*p) // hot
                    *q = 61;
                else
                    *q = 62;
            end:
            }
            void placeholders(volatile int *p)
            { // hot
                out(71, 0); // hot
                (void)0;
                if (p)
                    (void)1;
                out(72, 0); // hot
                if (*p) { // hot
                    (void)2;
                    out(73, 0);
                    out(74, 0);
                }
            }
            """,
            "b.S",
            """
            .globl out
            out:
                mov x0, #31 // hot
                ret // hot
            other:
                mov x0, #32
            """,
            "off.c",
            "int off = 41; // remark\n",
            "Makefile",
            "obj-y += a.o\nobj-$(CONFIG_OFF) += other.o \\\n\toff.o\n",
            "Kconfig",
            "config A\n\tbool\n\thelp\n\t  Prose.\n");

    private static ToyKernel kernel;
    private static BitSet executed;

    @BeforeAll
    static void compile(@TempDir Path tree) throws IOException {
        kernel = ToyKernel.compile(tree, FILES, "a.c", "a.h", "b.S");
        executed = kernel.ran("hot");
    }

    /** The series that put {@code now} in place of {@code was}; a tilde inserts a deleted line before it instead. */
    private static PatchCoverage coverage(String path, String now, String was) {
        List<String> lines = new ArrayList<>(FILES.get(path).lines().toList());
        List<Series.Hunk> hunks = new ArrayList<>();
        for (int line = 1; line <= lines.size(); line++) {
            String text = lines.get(line - 1);
            if (text.contains(now)) {
                boolean deletion = was.startsWith("~");
                lines.set(line - 1, deletion ? was.substring(1) + "\n" + text : text.replace(now, was));
                hunks.add(deletion ? new Series.Hunk(line, 1, line - 1, 0) : new Series.Hunk(line, 1, line, 1));
            }
        }
        var change = new Series.FileChange(
                path, String.join("\n", lines), FILES.get(path), /* onDisk= */ FILES.get(path), hunks);
        return kernel.coverage(List.of(change));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.h | 11 | 0 | 1 of 1 line ran
            a.h | 12 | 0 | never ran
            a.h | 13 | 0 | not built (needs CONFIG_OFF)
            a.h | 14 | 0 | 1 of 1 line ran
            a.h | 15 | 0 | 1 of 1 line ran
            a.h | 16 | 0 | exempt (nothing in this kernel calls unused())
            a.h | int b | long b | no executable code
            a.h | empty(void) | empty(int x) | no executable code
            a.c | 21 | 0 | 1 of 1 line ran
            a.c | 22 | 0 | never ran
            a.c | 23 | 0 | 1 of 1 line ran
            a.c | 24 | 0 | never ran
            a.c | 25 | 0 | not built (optimised away or merged)
            a.c | 26 | 0 | not built (needs CONFIG_OFF)
            a.c | int x | long x | 1 of 1 line ran
            a.c | int local | long local | 1 of 1 line ran
            a.c | rare | seldom | no executable code
            a.c | 24 | ~gone(); | surrounding code never ran
            a.c | 27 | ~gone(); | surrounding code ran
            a.c | endif | ~gone(); | not built (needs CONFIG_OFF)
            a.c | entry | ~void gone(void) { out(0, 0); } | no executable code
            a.c | goto done | return 0 | folded: cannot tell whether it ran
            a.c | 51 | 0 | not built (optimised away or merged)
            a.c | 52 | 0 | never ran
            a.c | 53 | 0 | folded: cannot tell whether it ran
            a.c | 54 | 0 | folded: cannot tell whether it ran
            a.c | 62 | 0 | folded: cannot tell whether it ran
            a.c | end: | '' | surrounding code ran
            a.c | (void)0 | out(0, 0) | surrounding code ran
            a.c | (void)1 | out(0, 0) | surrounding code ran
            a.c | (void)2 | out(0, 0) | surrounding code never ran
            b.S | 31 | 0 | 1 of 1 line ran
            b.S | 32 | 0 | never ran
            b.S | other | ~nop | surrounding code ran
            off.c | 41 | 0 | not built (file)
            Makefile | a.o | '' | 1 of 1 line ran
            Makefile | off.o | '' | not built (file)
            Kconfig | bool | tristate | no executable code
            """)
    void classifiesChangedLines(String path, String now, String was, String expected) {
        PatchCoverage coverage = coverage(path, now, was);
        assertThat(coverage.measure(executed).hunks())
                .extracting(HunkCoverage::text)
                .containsOnly(expected);
        assertThat(coverage.changesCode()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"off.c,remark,note", "a.c,if (,if(", "Kconfig,Prose,Text"})
    void commentsAndSpacesAreNoCode(String path, String now, String was) {
        PatchCoverage coverage = coverage(path, now, was);
        assertThat(coverage.changesCode()).isFalse();
        assertThat(coverage.measure(new BitSet()).lines()).isEmpty();
    }

    @Test
    void aHunkWithoutInstructionsDirectsTheSearchAtItsFunction() {
        PatchCoverage coverage = coverage("a.c", "51", "0");
        assertThat(coverage.instructionsToAimAt().cardinality()).isPositive();
        assertThat(coverage.measure(coverage.instructionsToAimAt()).hasNoRunnableLine())
                .isTrue();
        assertThat(coverage("off.c", "41", "0").instructionsToAimAt().cardinality())
                .isZero();
    }

    @Test
    void codeThatTheCompilerRemovedIsNotCalledUnbuilt() {
        CoverageReport removed = coverage("a.c", "51", "0").measureLinesOnly(new BitSet());
        assertThat(removed.hasLineOptimisedAway()).isTrue();
        assertThat(CoverageGateTest.judge(new CoverageGate(75), removed).message())
                .contains("the compiler removed or merged them");
        assertThat(coverage("off.c", "41", "0").measureLinesOnly(new BitSet()).hasLineOptimisedAway())
                .isFalse();
    }

    @Test
    void rendersTheCoverageReport() {
        PatchCoverage coverage = coverage("b.S", "x0", "x1");
        CoverageReport report = coverage.measure(executed);
        assertThat(report.lcov()).isEqualTo("SF:b.S\nDA:3,1\nDA:6,0\nend_of_record\n");
        assertThat(Json.of(report.json()).getAsJsonObject().get("linesRan").getAsInt())
                .isEqualTo(1);
        assertThat(coverage.measure(coverage.instructionsToAimAt()).whereChangedCodeRan())
                .isEqualTo("b.S:3,6");
    }
}
