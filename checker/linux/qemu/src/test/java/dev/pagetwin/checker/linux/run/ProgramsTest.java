package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.report.AddressSpaceNote;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.ProgramReport;
import dev.pagetwin.checker.linux.series.kbuild.program.UserProgram;
import dev.pagetwin.checker.linux.series.patch.Overlay;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.triage.ProgramJudgement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProgramsTest {
    private static final Path TREE = Path.of("linux");

    /** Runs are separated by slashes, and the last one repeats. Each is a wait status and its lines. */
    private static ProgramJudgement.Kernel kernel(String script) {
        String[] runs = script.split("/");
        return (start, leaks) -> {
            String run = runs[Math.min(start, runs.length - 1)];
            List<Failure> failures = new ArrayList<>();
            if (run.contains("warn")) {
                failures.add(new Failure(Failure.Kind.WARNING, "f", 0, "secret", "secret", null, 0));
            } else if (run.contains("leak") && leaks) {
                failures.add(
                        new Failure(Failure.Kind.LEAK, "pages", 0, "secret", "", null, run.endsWith("more") ? 2 : 1));
            }
            return new Execution(
                    run.replace(',', '\n'),
                    "",
                    Long.parseLong(run.split(",")[0]),
                    failures,
                    run.equals("-1") ? "time" : "",
                    "",
                    List.of());
        };
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        0                        |                  | false | PASS: exited with code 0
        1024                     |                  | false | SKIP: skipped itself
        0,1..0 # SKIP            |                  | false | SKIP: skipped itself
        4                        |                  | false | FAIL: the program was killed by SIGILL
        2816                     |                  | false | FAIL: the program exited with code 11
        0,ok 1,Bail out!         |                  | false | FAIL: the program bailed out
        0,1..2,ok 1              |                  | false | FAIL: the program ended after 1 of 2 cases
        256,1..1,not ok 1,Bail out! |               | false | FAIL: not ok 1
        0,not ok - a             |                  | false | FAIL: not ok - a
        0,1..2,ok a,ok           |                  | false | PASS: 2 passed, 0 failed, 0 skipped
        0,not ok 1,ok 1          |                  | false | FAIL: not ok 1
        256,not ok 1             |                  | true  | INCONCLUSIVE: not ok 1; without a base, this guest may be the cause
        -1                       | 0                | false | INCONCLUSIVE: the program has used up its time
        0,ok 1                   | 256,not ok 1     | false | PASS: 1 passed, 0 failed, 0 skipped
        0,ok 1                   | 1024             | false | PASS: 1 passed, 0 failed, 0 skipped
        256,not ok 1             | 1024             | false | FAIL: not ok 1
        256,not ok 1             | 256,not ok 1     | false | INCONCLUSIVE: not ok 1; the base fails too
        256,not ok 1,not ok 2    | 256,not ok 1,ok 2 | true | FAIL: not ok 2
        256,not ok 1,ok 2        | 0/0/0/0/0,not ok 1 | true | PASS: 1 passed, 1 failed, 0 skipped
        11                       | 2816             | true  | FAIL: the program was killed by SIGSEGV
        0,ok 1 # SKIP            | 0,ok 1           | true  | FAIL: ok 1 # SKIP
        1024                     | 0,ok 1           | true  | FAIL: the program skips itself
        256/256/256/256/0        | 0                | true  | INCONCLUSIVE: the program exited with code 1; it depends on the start time
        -1,warn/0                |                  | true  | FAIL: WARNING in f
        -1,warn/0/0/0/-1,warn    | 0                | true  | FAIL: WARNING in f: secret
        -1,warn/0                | 0                | true  | INCONCLUSIVE: WARNING in f; it depends on the start time
        -1,warn                  | 0/-1,warn        | true  | INCONCLUSIVE: WARNING in f; the base fails too
        -1,warn                  | -1               | true  | INCONCLUSIVE: WARNING in f; the program does not finish on the base
        0,leak                   | 0,leak           | false | PASS: exited with code 0; leaked pages
        0,leak more              | 0,leak           | false | FAIL: leaked pages: secret
        """)
    void givesEachProgramItsVerdict(String patched, String base, boolean old, String expected) {
        List<TestResult> results = new CompiledProgram("a.c", new byte[0], old)
                .results(
                        ProgramJudgement.of(kernel(patched), base == null ? null : kernel(base)),
                        Set.of(),
                        Baseline.NONE);
        assertThat(results).extracting(TestResult::text).containsExactly(expected);
        assertThat(results.toString().contains("secret")).isEqualTo(expected.contains("secret"));
    }

    private static List<CompiledProgram> selftests(String file, String before, String... errors) {
        Series.FileChange change = new Series.FileChange(
                UserProgram.SELFTESTS + file, before, "int main(void)", /* onDisk= */ before, List.of());
        Deque<String> left = new ArrayDeque<>(List.of(errors));
        return Selftests.of(
                TREE,
                new Series("", Overlay.NONE, List.of(), List.of(change)),
                List.of(),
                (_, _) -> {
                    if (!left.isEmpty()) {
                        throw new BadInput(left.pop());
                    }
                    return new byte[0];
                },
                new KernelSummary());
    }

    @Test
    void blamesTheSeriesOnlyForItsOwnCompileErrors() {
        assertThat(selftests("mm/a.c", ""))
                .extracting(CompiledProgram::isSelftestOfBase)
                .containsExactly(false);
        assertThat(selftests("mm/a.c", "old"))
                .extracting(CompiledProgram::isSelftestOfBase)
                .containsExactly(true);
        assertThat(selftests("x86/a.c", "")).isEmpty();
        assertThat(selftests("mm/a.h", "")).isEmpty();
        assertThat(selftests("mm/a.c", "", "fuse.h: No such file or directory")).isEmpty();
        assertThat(selftests("mm/a.c", "old", "error", "error on the base")).isEmpty();
        assertThatThrownBy(() -> selftests("mm/a.c", "old", "error")).hasMessage("error");
        assertThatThrownBy(() -> selftests("mm/a.c", "", "error", "no file")).hasMessage("error");
    }

    @Test
    void tellsTheKindsOfFileApart(@TempDir Path directory) throws IOException {
        assertThat(UserProgram.parse(UserProgram.SELFTESTS + "mm/a -n 1", TREE))
                .contains(new UserProgram(Path.of(UserProgram.SELFTESTS + "mm/a.c"), List.of("-n", "1"), TREE));
        assertThat(UserProgram.parse("a.litmus", TREE)).isEmpty();
        UserProgram tuned = UserProgram.parse("A=b.c=1 B= " + UserProgram.SELFTESTS + "mm/a n=1", TREE)
                .orElseThrow();
        assertThat(tuned.environment()).containsExactly("A=b.c=1", "B=");
        assertThat(tuned.name()).isEqualTo("A=b.c=1 B= selftests/mm/a.c n=1");
        assertThat(UserProgram.filesIn("A=1 a.c n=1")).containsExactly(Path.of("a.c"));
        assertThatThrownBy(() -> UserProgram.parse("missing.c", null)).hasMessageContaining("is no readable C file");
        Path binary = Files.writeString(directory.resolve("a b"), "\177ELF" + " ".repeat(14) + ">");
        assertThatThrownBy(() -> UserProgram.parse(binary.toString(), null)).hasMessageContaining("another machine");
    }

    private static List<String> describeBase(String patched, String base) {
        return new ProgramReport("a.c", ProgramJudgement.of(kernel(patched), kernel(base))).describeBase();
    }

    @Test
    void showsTheOutputOfASoundBaseIfItDiffers() {
        assertThat(describeBase("0,1 fault", "0,16 faults")).contains("  | 16 faults");
        assertThat(describeBase("0,1 fault", "0,1 fault")).containsExactly("  base: exited with code 0");
        assertThat(describeBase("0,1 fault", "0,warn"))
                .singleElement()
                .asString()
                .endsWith("its output differs");
    }

    @Test
    void namesTheOptionForMoreAddressSpace() {
        assertThat(AddressSpaceNote.forConfig("CONFIG_ARM64_VA_BITS_39=y\nCONFIG_ARM64_VA_BITS=39\n")
                        .orElseThrow())
                .contains("512 GiB", "CONFIG_ARM64_VA_BITS_48=y");
        assertThat(AddressSpaceNote.forConfig("CONFIG_ARM64_VA_BITS=48\n")).isEmpty();
    }
}
