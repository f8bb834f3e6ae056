package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.linux.cli.FakeLinux.seed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.options.Interrupt;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The kernels that are built to name a patch, and what the report then claims. */
@Tag("slow")
@Needs("patch")
class AttributionTest {
    private static final String COUNTS_FORKS = seed("count forks on fork");
    private static final String COUNTS_UNMAPS = seed("count unmaps on munmap");

    private static FakeLinux linux;
    private static Path root;

    private final StringBuilder series = new StringBuilder();
    private boolean interruptsAtVerdict;
    private int kernelsAtVerdict;

    @BeforeAll
    static void createTree(@TempDir Path directory) throws IOException {
        root = directory;
        linux = new FakeLinux(root, "warning old_bug on mlock, mremap");
    }

    @AfterAll
    static void stop() throws IOException {
        linux.close();
    }

    private void add(String file, String statement) {
        series.append(FakeLinux.patch("edit " + file, file, statement));
    }

    private void replace(String file, String old, String statement) {
        series.append(FakeLinux.replacing("rewrite " + file, file, old, statement));
    }

    private static int kernels() {
        return root.resolve("cache/builds/kernels").toFile().list().length;
    }

    private CliRun explore(String... options) {
        Output.write(root.resolve("series.mbox"), series.toString());
        List<String> line =
                linux.line(root, "explore", "--patch=series.mbox", "--state=default", "--depth=1", "--out=new");
        line.addAll(List.of("--fail-under=0", "--threads=1", "--progress=none", "--verbose"));
        line.addAll(List.of(options));
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Interrupt interrupt = new Interrupt(new PrintWriter(err));
        PrintWriter watched = new PrintWriter(err) {
            @Override
            public void println(String verdict) {
                super.println(verdict);
                kernelsAtVerdict = kernels();
                if (interruptsAtVerdict) {
                    interrupt.request();
                }
            }
        };
        System.setProperty(FakeLinux.PATH_PROPERTY, linux.path());
        try {
            int code = CliRun.exitCode(new PrintWriter(out), watched, interrupt, LinuxCli.line(line));
            return new CliRun(code, out.toString(), err.toString());
        } finally {
            System.clearProperty(FakeLinux.PATH_PROPERTY);
        }
    }

    private void assertBuiltAfterVerdict(int builds, CliRun result) {
        assertThat(result.err()).as("%s", result).hasLineCount(1);
        assertThat(result.out()).endsWith(result.err());
        assertThat(kernels() - kernelsAtVerdict).isEqualTo(builds);
    }

    @Test
    void changesWithOneSuspectEachNeedNoBuild() {
        add("mmap", COUNTS_FORKS);
        replace("mmap", COUNTS_FORKS, "reverted();");
        add("fork", COUNTS_FORKS);
        add("munmap", COUNTS_UNMAPS);
        assertThat(explore().words())
                .contains("one of 1 to 4 (not bisected); their lines that ran in the last call are from 3/4 edit fork")
                .contains("are from 4/4 edit munmap")
                .doesNotContain("bisected at");
    }

    @Test
    void failuresShareTheirBuildsAndOverruleWrongHints() {
        add("mmap", "shared();");
        add("munmap", COUNTS_FORKS);
        add("fork", COUNTS_UNMAPS);
        CliRun result = explore("--no-functional-change");
        assertThat(result.words())
                .containsPattern("forks in vmstat is((?!patch:).)*patch: 2/3")
                .contains("patch: 3/3")
                .containsOnlyOnce("bisected at patch 2/3");
        assertBuiltAfterVerdict(2, result);
    }

    @Test
    void aRevertedChangeIsNotBlamedAndABrokenPatchWidensTheAnswer() {
        add("unused", seed("count 5 forks on fork"));
        replace("unused", seed("count 5 forks on fork"), "error();");
        replace("unused", "error();", COUNTS_FORKS);
        add("fork", "last();");
        assertThat(explore("--no-functional-change").words())
                .contains("patch: one of 2 to 3 (the kernels between them could not be built or run)")
                .contains("cannot test patch 2:");
    }

    @Test
    void aPassGetsOneBuildAndSurvivesAnInterrupt() {
        add("unused", "first();");
        replace("unused", "first();", "second();");
        replace("unused", "second();", COUNTS_FORKS);
        add("fork", "one();");
        replace("fork", "one();", "one();\n+\ttwo();");
        interruptsAtVerdict = true;
        CliRun interrupted = explore();
        assertThat(interrupted.code()).as("%s", interrupted).isEqualTo(ExitCode.PASS);
        assertThat(interrupted.words()).contains("one of 1 to 5 (not bisected)", "are from 4 or 5");
        assertBuiltAfterVerdict(0, interrupted);

        interruptsAtVerdict = false;
        CliRun whole = explore("--json");
        assertThat(whole.words()).containsPattern("\"patch\": ?\"one of 1 to 4 \\(not bisected\\)");
        assertThat(kernels() - kernelsAtVerdict).isOne();
    }
}
