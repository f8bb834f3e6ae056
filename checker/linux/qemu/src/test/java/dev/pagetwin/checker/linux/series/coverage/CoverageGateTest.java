package dev.pagetwin.checker.linux.series.coverage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.LineCoverage;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the coverage gate from C source to verdict. A "+" marks what the series adds, and "hot" what ran. */
@Needs("aarch64-linux-gnu-gcc")
class CoverageGateTest {
    private static final CoverageGate GATE = new CoverageGate(75);
    private static final String HEADER = """
            #define __exit
            #define __ATTR_RW(name) { name##_show, name##_store }
            #define __ATTR_RO(name) { name##_show }
            #define DEFINE_STATIC_KEY_FALSE(name) volatile int name
            #define module_param(name, type, mode) void *param_##name = &name
            #define module_param_named(name, value, type, mode) void *param_##name = &value
            #define __setup(text, function) void *setup_##function = function
            typedef _Bool bool;
            struct attribute { void *show, *store; };
            struct ctl_table { char *procname; void *data; int mode; };
            void out(int value);
            void debugfs_create_bool(char *name, int mode, void *parent, bool *value);
            """;
    private static final String SYSFS_KNOB = """
            static DEFINE_STATIC_KEY_FALSE(eager_key); // {+
            static bool eager(void)
            { // hot
                return eager_key; // hot
            }
            static void print(void)
            { // hot
                out(1); // hot
            }
            static int eager_show(void)
            { // hot
                print(); // hot
                return 2; // hot
            }
            static int eager_store(int value)
            { // set
                eager_key = value; // set
                return 3; // set
            }
            struct attribute eager_attr = __ATTR_RW(eager);
            static void hurry(void)
            { // set
                out(4); // set
            } // +}
            void entry(void)
            { // hot
                bool on = eager(); // + hot
                out(5); // hot
                if (on) // + hot
                    hurry(); // + set
                out(6); // hot
            }
            """;

    @TempDir
    Path tree;

    private ToyKernel kernel(String code) throws IOException {
        return kernel(Map.of("mm/a.c", code));
    }

    /** Only {@code mm} is built. */
    private ToyKernel kernel(Map<String, String> code) throws IOException {
        Map<String, String> files = new HashMap<>(code);
        files.replaceAll((path, text) -> path.equals("mm/a.c") ? "#include \"lib.h\"\n" + text : text);
        files.put("mm/lib.h", HEADER);
        files.put("mm/lib.S", ".globl out, debugfs_create_bool\nout:\ndebugfs_create_bool:\n ret\n");
        return ToyKernel.compile(
                tree,
                files,
                files.keySet().stream().filter(path -> path.startsWith("mm/")).toArray(String[]::new));
    }

    private static CoverageReport measure(ToyKernel kernel) {
        return kernel.coverage(kernel.additions()).measure(kernel.ran("hot"));
    }

    @Test
    void oneOfFourLinesIsNoPassAndTheLastConditionIsNamed() throws IOException {
        CoverageReport report = measure(kernel("""
                void entry(int x)
                { // hot
                    int a; // +
                    long b, *c; // +
                    out(0); // hot
                    if (x > 7) { // + hot
                        out(1); // +
                        out(2); // +
                        out(3); // +
                    } // +
                    out(4); // hot
                }
                """));
        TestResult result = judge(GATE, report);
        assertThat(result.text()).isEqualTo("INCONCLUSIVE: only 1 of 4 changed lines ran, less than 75%");
        assertThat(result.detail())
                .contains(
                        "mm/a.c:8-10 in entry()",
                        "last condition that ran: mm/a.c:7: if (x > 7)\n",
                        "--set PATH=VALUE",
                        "--fail-under 0");
        assertThat(GATE.wantsMoreSearch(report)).isTrue();
        assertThat(Stream.of(0, 25, 26)
                        .map(percent -> judge(new CoverageGate(percent), report).verdict()))
                .containsExactly(Verdict.PASS, Verdict.PASS, Verdict.INCONCLUSIVE);
    }

    @ParameterizedTest
    @CsvSource({"+ hot, PASS", "hot, INCONCLUSIVE"})
    void aHelperBehindAChangedConditionCountsByItsLines(String condition, Verdict verdict) throws IOException {
        CoverageReport report = measure(kernel("""
                static void undo(void)
                {
                    out(0); // +
                }
                void entry(int x)
                { // hot
                    out(1); // + hot
                    out(2); // + hot
                    out(3); // + hot
                    if (x > 7) // %s
                        undo();
                    out(4); // + hot
                }
                """.formatted(condition)));
        assertThat(judge(GATE, report).verdict()).isEqualTo(verdict);
        assertThat(judge(new CoverageGate(90), report).verdict()).isEqualTo(Verdict.INCONCLUSIVE);
    }

    @Test
    void aHelperThatNoValueOfAKnobHasReachedGates() throws IOException {
        ToyKernel kernel = kernel(SYSFS_KNOB);
        PatchCoverage coverage = kernel.coverage(kernel.additions(), "/sys/eager=1");
        TestResult result = judge(new CoverageGate(1), coverage.measure(kernel.ran("hot")));
        assertThat(result.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(result.detail()).contains("all of hurry()", "--set /sys/.../eager=VALUE");
    }

    @Test
    void aDeletionAtTheStartOfABlockIsNotPlacedOnItsCondition() throws IOException {
        String code = """
                void entry(int x)
                { // hot
                    if (x > 7) { // hot
                        out(1);
                    }
                    out(2); // hot
                }
                """;
        ToyKernel kernel = kernel(code);
        String after = "#include \"lib.h\"\n" + code;
        var change = new Series.FileChange(
                "mm/a.c",
                after.replace("out(1);", "out(0);\nout(1);"),
                after,
                /* onDisk= */ after,
                List.of(new Series.Hunk(5, 1, 4, 0)));
        assertThat(judge(GATE, kernel.coverage(List.of(change)).measure(kernel.ran("hot")))
                        .detail())
                .contains("never ran: mm/a.c:5 in entry()", "last condition that ran: mm/a.c:4: if (x > 7)");
    }

    @Test
    void anOrdinaryPatchPassesDespiteAnErrorPathAFoldedJumpAndAnExitFunction() throws IOException {
        CoverageReport report = measure(kernel("""
                void entry(volatile int *p)
                { // hot
                    out(0); // + hot
                    if (*p == 1) // + hot
                        goto done; // +
                    if (*p == 2) // + hot
                        out(1); // +
                    out(2); // hot
                done: // +
                    out(3); // hot
                }
                void __exit leave(void) // {+
                {
                    out(4);
                } // +}
                """).withImage());
        assertThat(judge(GATE, report).text()).isEqualTo("PASS: 3 of 4 changed lines ran");
        assertThat(report.places(Status.FOLDED)).containsExactly("folded: mm/a.c:6");
        assertThat(report.places(Status.EXEMPT)).containsExactly("nothing in this kernel calls leave(): mm/a.c:13,15");
        assertThat(GATE.wantsMoreSearch(report)).isFalse();
    }

    @Test
    void anUnusedFunctionAndItsStubAreUncoveredButAnotherArchitectureIsNotCounted() throws IOException {
        CoverageReport report = measure(kernel(Map.of(
                "mm/a.c", """
                void used(void) // {+
                { // hot
                    out(1); // hot
                    out(2); // hot
                    out(3); // hot
                    out(4); // hot
                    out(5); // hot
                    out(6); // hot
                }
                #ifdef CONFIG_A
                void unused(void)
                {
                    out(7);
                }
                #else
                static int unused(void)
                {
                    return 0;
                }
                #endif
                """,
                "arch/x86/mm/b.c", "void other(void) // {+\n{\n\tout(8);\n}\n")));
        assertThat(report.summary())
                .isEqualTo("7 of 11 changed lines ran, in 1 of 2 functions; 2 more cannot run in this guest");
        assertThat(judge(GATE, report).text()).isEqualTo("INCONCLUSIVE: the changed function unused() never ran");
        assertThat(report.gaps()).extracting(Gap::text).containsExactly("mm/a.c:12,14, all of unused()");
        assertThat(report.places(Status.EXEMPT)).containsExactly("other architecture: arch/x86/mm/b.c:1,3");
        assertThat(report.places(Status.NOT_BUILT)).containsExactly("inactive #else: mm/a.c:17,19");
        assertThat(report.lcov()).contains("DA:14,0", "DA:19,0").doesNotContain("x86");
        assertThat(judge(new CoverageGate(0), report).verdict()).isEqualTo(Verdict.PASS);
    }

    @ParameterizedTest
    @CsvSource({"drivers/b.c, is built", "arch/x86/mm/b.c, can run in this kernel"})
    void aSeriesOfWhichNothingIsBuiltIsNoPass(String path, String ending) throws IOException {
        CoverageReport report = measure(kernel(Map.of("mm/a.c", "", path, "void f(void)\n{\n\tout(1); // +\n}\n")));
        assertThat(judge(GATE, report).text()).isEqualTo("INCONCLUSIVE: none of the changed code " + ending);
        assertThat(judge(new CoverageGate(0), report).verdict()).isEqualTo(Verdict.PASS);
    }

    @Test
    void codeThatTheConfigLeavesOutCountsAsNotRun() throws IOException {
        CoverageReport report = measure(kernel("""
                void entry(void)
                { // hot
                    out(0); // + hot
                #ifdef CONFIG_OFF
                    out(1); // +
                #endif
                #ifdef CONFIG_X86_64
                    out(2); // +
                #endif
                }
                """));
        assertThat(judge(GATE, report).message()).startsWith("only 1 of 3 changed lines ran");
        assertThat(judge(GATE, report).detail()).contains("--config FILE with CONFIG_OFF=y");
    }

    @Test
    void aFileThatTheConfigLeavesOutCountsAsNotRun() throws IOException {
        CoverageReport report = measure(kernel(Map.of(
                "mm/a.c", "void entry(void)\n{ // hot\n\tout(0); // + hot\n}\n",
                "drivers/b.c", "void f(void)\n{\n\tout(1); // +\n}\n")));
        TestResult result = judge(GATE, report);
        assertThat(result.text()).startsWith("INCONCLUSIVE: only 1 of 2 changed lines ran");
        assertThat(result.detail()).contains("--config FILE").doesNotContain("--set");
    }

    @Test
    void foldedLinesAloneAreNoPass() throws IOException {
        CoverageReport report = measure(kernel("""
                void entry(volatile int *p)
                { // hot
                    if (*p) // hot
                        goto done; // +
                    out(1); // hot
                done:
                    out(2); // hot
                }
                """));
        assertThat(judge(GATE, report).text()).startsWith("INCONCLUSIVE: cannot tell whether");
    }

    @Test
    void aNewKnobIsNamedAndSettingItLeadsToAPass() throws IOException {
        ToyKernel kernel = kernel(SYSFS_KNOB);
        PatchCoverage coverage = kernel.coverage(kernel.additions());
        CoverageReport unset = coverage.measure(kernel.ran("hot"));
        TestResult result = judge(GATE, unset);
        assertThat(result.text()).matches("INCONCLUSIVE: the new knob eager guards \\d lines that never ran");
        assertThat(result.detail())
                .containsSubsequence("all of hurry()", "mm/a.c:30: if (on)", "--set /sys/.../eager=VALUE");
        assertThat(judge(new CoverageGate(1), unset).verdict()).isEqualTo(Verdict.INCONCLUSIVE);
        assertThat(judge(new CoverageGate(0), unset).verdict()).isEqualTo(Verdict.PASS);
        assertThat(GATE.wantsMoreSearch(unset)).isFalse();

        CoverageReport set =
                kernel.coverage(kernel.additions(), "/sys/kernel/mm/eager=1").measure(kernel.ran("hot", "set"));
        assertThat(judge(new CoverageGate(100), set).verdict()).isEqualTo(Verdict.PASS);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            struct ctl_table table[] = { { .procname = "go", .data = &on, .mode = 0644 } }; | --set /proc/sys/.../go=VALUE | vm.go=1
            void init(void) { debugfs_create_bool("go", 0600, 0, &on); } | --set /sys/kernel/debug/.../go=VALUE | /sys/kernel/debug/go=1
            struct cftype { void *name, *write; } files[] = { { .name = "go", .write = &on } }; | --set /cgroup/programs/CONTROLLER.go=VALUE | /cgroup/programs/memory.go=1
            module_param(on, bool, 0444); | --append a.on=VALUE | /sys/module/a/parameters/on=1
            module_param_named(go_on, on, bool, 0644); | --append a.go_on=VALUE | a.go-on=1
            int parse(char *text) { on = *text; return 1; } __setup("go=", parse); | --append go=VALUE | go
            """)
    void everyKindOfKnobGuardsItsLinesUntilItIsSet(String declaration, String option, String setting)
            throws IOException {
        ToyKernel kernel = kernel("""
                static bool on; // +
                %s // + hot
                void entry(void)
                { // hot
                    out(0); // hot
                    if (!on) // + hot
                        return; // +
                    out(1); // +
                    out(2);
                }
                """.formatted(declaration.replace("} __", "} // + hot\n__")));
        CoverageGate lenient = new CoverageGate(1);
        assertThat(judge(lenient, measure(kernel)).detail()).contains("if (!on)", option);
        CoverageReport set = kernel.coverage(kernel.additions(), setting).measure(kernel.ran("hot"));
        assertThat(judge(lenient, set).verdict()).isEqualTo(Verdict.PASS);
    }

    @Test
    void aKnobThatIsOnDoesNotGuardTheRareCodeBelowIt() throws IOException {
        CoverageReport report = measure(kernel("""
                static bool on = 1; // {+
                module_param(on, bool, 0644);
                static int hits_show(void)
                {
                    return 9; // hot
                }
                struct attribute hits_attr = __ATTR_RO(hits); // +}
                void entry(volatile int *p)
                { // hot
                    if (on) { // + hot
                        out(0); // + hot
                        if (*p) // + hot
                            out(1); // +
                        out(2); // + hot
                    } // +
                }
                """));
        assertThat(report.knobs())
                .extracting(Knob::name, Knob::writable)
                .hasToString("[(\"a.on\", true), (\"hits\", false)]");
        assertThat(judge(GATE, report).verdict()).isEqualTo(Verdict.PASS);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            p[0] || (on &&;   hot;  INCONCLUSIVE: the new knob a.on guards 1 line that never ran
            p[0] && (on &&;   cold; INCONCLUSIVE: the new knob a.on guards 1 line that never ran
            p[0] && (on &&;   hot;  PASS: 3 of 3 changed lines ran
            on + p[0] + (1 +; cold; PASS: 3 of 3 changed lines ran
            """)
    void aKnobGuardsTheOperandsAfterIt(String start, String body, String expected) throws IOException {
        ToyKernel kernel = kernel("""
                static bool on; // +
                module_param(on, bool, 0644); // +
                void entry(volatile int *p)
                { // hot
                    if (%s // + hot
                        p[1])) // + hot
                        out(0); // %s
                    out(1); // hot
                }
                """.formatted(start, body));
        assertThat(judge(GATE, measure(kernel)).text()).isEqualTo(expected);
        assertThat(judge(GATE, kernel.coverage(kernel.additions(), "a.on=1").measure(kernel.ran("hot")))
                        .verdict())
                .isEqualTo(Verdict.PASS);
    }

    /** The line directive stands in for a compiler that gives all of the condition to inlined functions. */
    @Test
    void aKnobGuardsOperandsInAConditionWithoutInstructions() throws IOException {
        ToyKernel kernel = kernel("""
                static bool on; // +
                module_param(on, bool, 0644); // +
                void entry(volatile int *p)
                { // hot
                    out(0); // hot
                #line 100
                    if (p[0] || (on && // +
                        p[1])) // +
                #line 11
                        out(1); // hot
                    out(2); // hot
                }
                """);
        assertThat(judge(GATE, measure(kernel)).message()).startsWith("the new knob a.on guards");
    }

    @Test
    void aLineWithoutInstructionsThatWasOnlyIndentedIsNotCounted() throws IOException {
        String code = """
                #define nothing() (void)0
                int entry(volatile int *p)
                { // hot
                    if (*p) { // hot
                        nothing();
                        return 0;
                    }
                    out(1);
                    return 0;
                }
                """;
        ToyKernel kernel = kernel(code);
        String after = "#include \"lib.h\"\n" + code;
        for (String old : List.of("nothing();", "other();")) {
            String before = after.replace("(*p)", "(!*p)").replace("    nothing();", old);
            var change = new Series.FileChange(
                    "mm/a.c", before, after, /* onDisk= */ after, List.of(new Series.Hunk(5, 2, 5, 2)));
            TestResult result = judge(GATE, kernel.coverage(List.of(change)).measure(kernel.ran("hot")));
            assertThat(result.verdict()).isEqualTo(old.equals("other();") ? Verdict.INCONCLUSIVE : Verdict.PASS);
        }
    }

    @Test
    void aKnobInAFieldGuardsOnlyWhatTestsThatField() throws IOException {
        CoverageReport report = measure(kernel("""
                struct device { int limit, count; } device; // {+
                static void set_limit(int value)
                {
                    device.limit = value;
                }
                static int limit_show(void)
                {
                    return device.count;
                }
                static int limit_store(int count)
                {
                    set_limit(count);
                    return count;
                }
                struct attribute limit_attr = __ATTR_RW(limit); // +}
                void entry(int limit)
                { // hot
                    if (device.limit) // + hot
                        out(1); // +
                    out(2); // hot
                    if (limit || device.count) // + hot
                        out(3); // +
                    out(4); // hot
                }
                """));
        assertThat(report.gaps())
                .filteredOn(gap -> gap.function().equals("entry"))
                .extracting(gap -> gap.condition().text() + " " + gap.knobs().size())
                .containsExactly("if (device.limit) 1", "if (limit || device.count) 0");
    }

    @Test
    void theLastConditionIsFoundThroughElseSwitchAndGoto() throws IOException {
        CoverageReport report = measure(kernel("""
                void entry(volatile int *p)
                { // hot
                    if (p[0]) { // hot
                        if (p[1]) // hot
                            return;
                        out(0); // hot
                    } else {
                        out(1); // +
                        out(9);
                    }
                    switch (p[2]) { // hot
                    case 1:
                        if (p[3]) // hot
                            break;
                        out(2); // hot
                        out(7); // hot
                        break;
                    case 2:
                        p[6] = 3; // +
                    }
                    if (p[4] && // hot
                        p[5])
                        goto fail;
                    out(4); // hot
                    return;
                fail:
                    p[7] = 5; // +
                }
                """));
        assertThat(report.gaps())
                .extracting(gap -> gap.condition().text())
                .containsExactly("if (p[0])", "switch (p[2])", "if (p[4] && p[5])");
    }

    @Test
    @Tag("slow")
    void summarisesALargeSeriesByFunction() throws IOException {
        ToyKernel kernel = kernel(IntStream.range(0, 110)
                .mapToObj(i -> "void f" + i + "(volatile int *p) // {+\n{\n"
                        + ("*p = " + i + (i < 100 ? "; // hot\n" : ";\n")).repeat(97) + "}\n")
                .collect(Collectors.joining()));
        CoverageReport report = measure(kernel);
        assertThat(report.whereChangedCodeRan()).startsWith("f0(), f1(), ").endsWith(", f99()");
        assertThat(judge(GATE, report).message()).isEqualTo("10 changed functions never ran");
        assertThat(judge(GATE, report).detail()).hasLineCount(13).contains("check --run FILE");
    }

    static TestResult judge(CoverageGate gate, CoverageReport report) {
        return VerdictTable.judge(new LineCoverage(gate, report));
    }
}
