package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which code that did not run keeps a series from passing, in code from a real compiler. */
@Needs("aarch64-linux-gnu-gcc")
class UncountedCodeTest {
    private static final CoverageGate GATE = new CoverageGate(75);
    private static final String SOURCE = """
            #define __ATTR_RO(name) { name##_show }
            #define PASTE(name) name##ged
            #define IS_ENABLED(option) 0
            struct attribute { void *show; };
            struct ctl_table { char *procname; void *proc_handler; };
            volatile long a;
            __attribute__((noinline)) void changed(void)
            {
                a = 1; // +
            }
            %s
            void entry(void)
            { // hot
                a = 2; // + hot
            %s
            }
            """;

    @TempDir
    Path tree;

    private CoverageReport measure(String source) throws IOException {
        ToyKernel kernel = ToyKernel.compile(tree, Map.of("mm/a.c", source.replace('~', '\n')), "mm/a.c")
                .withImage();
        return kernel.coverage(kernel.additions()).measure(kernel.ran("hot"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            nothing in this kernel calls changed() | '' | #ifdef CONFIG_MEMORY_HOTPLUG~changed();~#endif
            nothing in this kernel calls offline() | void offline(void) { changed(); } | ''
            the guest never uses the system call acct | void sys_acct(void) { changed(); }~void *sys_call_table[] = { [89] = sys_acct }; | ''
            the guest never uses sysfs file rare | static void rare_show(void) { changed(); }~struct attribute b = __ATTR_RO(rare); | ''
            the guest never uses sysctl rare | struct ctl_table t[] = { { .procname = "rare", .proc_handler = changed } }; | ''
            '' | '' | if (a) changed();
            '' | '' | if (a) PASTE(chan)();
            '' | '' | a = (long)changed;
            '' | '' | a = (long)PASTE(chan);
            '' | void *operations[] = { changed }; | a = (long)operations;
            '' | void sys_mmap(void) { changed(); }~void *sys_call_table[] = { [222] = sys_mmap }; | ''
            '' | static void defrag_show(void) { changed(); }~struct attribute b = __ATTR_RO(defrag); | ''
            """)
    @Tag("slow")
    void aFunctionGatesUnlessItIsUnreachable(String reason, String outside, String inside) throws IOException {
        CoverageReport report = measure(SOURCE.formatted(outside, inside));

        assertThat(report.lines().get(0).reason().text()).isEqualTo(reason);
        assertThat(CoverageGateTest.judge(GATE, report).verdict())
                .isEqualTo(reason.isEmpty() ? Verdict.INCONCLUSIVE : Verdict.PASS);
    }

    @ParameterizedTest
    @CsvSource({"'', NEVER_RAN", "#ifdef CONFIG_MEMORY_HOTPLUG~added(); // +~#endif, EXEMPT"})
    void aNewFunctionMustHaveACallerInSomeConfig(String caller, ChangedLine.Status status) throws IOException {
        CoverageReport report = measure(SOURCE.formatted("void added(void) { a = 3; } // +", caller));
        assertThat(report.lines())
                .filteredOn(line -> line.function().equals("added"))
                .extracting(ChangedLine::status)
                .containsExactly(status);
    }

    @Test
    void aSeriesOfWhichNothingCanRunIsNoPass() throws IOException {
        assertThat(CoverageGateTest.judge(GATE, measure(SOURCE.formatted("", "").replace("+ hot", "hot")))
                        .text())
                .isEqualTo("INCONCLUSIVE: none of the changed code can run in this kernel");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            OPTION | #ifdef CONFIG_HAVE_PUD~%s~#endif
            OPTIMISED | if (IS_ENABLED(CONFIG_HAVE_PUD))~%s
            ELSE | #ifndef CONFIG_A~%s~#endif
            OPTION | #ifndef CONFIG_OFF~#else~%s~#endif
            IFDEF | #if 0~%s~#endif
            """)
    void codeThatIsNotCompiledIsUncovered(Reason.Kind kind, String code) throws IOException {
        CoverageReport report = measure(SOURCE.formatted("", code.formatted("changed(); // +")));

        assertThat(report.lines().get(2).reason().kind()).isEqualTo(kind);
        assertThat(CoverageGateTest.judge(GATE, report).verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(CoverageGateTest.judge(GATE, report).detail()).contains("--config");
    }
}
