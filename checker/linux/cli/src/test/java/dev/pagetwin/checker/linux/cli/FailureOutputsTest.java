package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.linux.cli.FakeLinux.patch;
import static dev.pagetwin.checker.linux.cli.FakeLinux.seed;
import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the outputs of {@code linux check --tree} show of one failure, and what they keep private. */
@Tag("slow")
@Needs("patch")
class FailureOutputsTest {
    private static FakeLinux linux;
    private static Path tree;

    @TempDir
    private Path directory;

    @BeforeAll
    static void createTree(@TempDir Path root) throws IOException {
        linux = new FakeLinux(root, "frames 256 on mmap; warning old_bug on madvise.cold race=1");
        tree = root.resolve("linux");
    }

    @AfterAll
    static void stop() throws IOException {
        linux.close();
    }

    /** Checks a series with one program, and returns every output by its name. */
    private Map<String, String> outputs(String series, String program, String format) throws IOException {
        return outputs(series, List.of(), program, format);
    }

    private Map<String, String> outputs(String series, List<Program> earlier, String program, String format)
            throws IOException {
        Finding recorded = new Finding(earlier, Program.parse(program), Failure.of(Failure.Kind.WRONG_DATA, 1, "none"));
        Output.write(directory.resolve("old/a.cex"), new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", recorded).print());
        Output.write(directory.resolve("series.mbox"), series);
        Path out = Files.createDirectories(directory.resolve("new"));
        CliRun result = linux.run(
                directory,
                "check",
                "--patch=series.mbox",
                "--counterexamples=old",
                "--strategy=replay",
                "--fail-fast",
                "--out=new",
                "--html=new/html",
                "--sarif=" + out.resolve("sarif"),
                "--junit-xml=" + out.resolve("junit"),
                "--ktap=" + out.resolve("ktap"),
                format);
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        Map<String, String> outputs = new TreeMap<>(Map.of("terminal", result.out() + result.err()));
        for (Path file : Directories.filesBelow(out)) {
            // The HTML report has the diff, and a fake bug spells out its calls.
            outputs.put(
                    out.relativize(file).toString().replaceFirst("[\\w-]+-\\p{XDigit}{8}", "failure"),
                    Files.readString(file).replaceAll("seed\\(.*?\\);", ""));
        }
        return outputs;
    }

    /** The known bugs of releases have the title of this race. */
    private Map<String, String> outputsOfRace(String effect, String call, String format) throws IOException {
        return outputs(
                patch("mm: race", "mmap", seed(effect + " on " + call + " delay=777, read")),
                "setup; mmap; store data=1; " + call + " race=1 delay=777; load; read",
                format);
    }

    @ParameterizedTest
    @CsvSource({"wrong-data, --verbose", "wrong-data, --json", "lost-data, --verbose"})
    void aRaceThatHasNotClearedTheBaseIsInNoOutput(String effect, String format) throws IOException {
        assertThat(outputsOfRace(effect, "madvise.cold", format))
                .containsOnlyKeys("terminal", "pagetwin-report.txt", "html/index.html", "sarif", "junit", "ktap")
                .allSatisfy((name, text) -> assertThat(text)
                        .as(name)
                        .contains(effect.replace('-', ' '))
                        .doesNotContain("madvise.cold", "delay", "shrinking:", "Found by", "at call"));
    }

    @Test
    void aFailureAcrossTwoProgramsSaysWhichDidWhat() throws IOException {
        Map<String, String> outputs = outputs(
                patch("mm: corrupt", "munmap", seed("warning f on fork after munmap")),
                List.of(Program.parse("setup; mmap; munmap")),
                "setup; fork child=B",
                "--threads=1");
        assertThat(outputs.get("terminal").replaceAll("\\s+", " "))
                .containsSubsequence(
                        "Program 1 shows no failure",
                        "munmap",
                        "Program 2 follows in the same boot, and fails:",
                        "fork")
                .containsPattern("Changed code that ran before the last program: mm/\\S+")
                .contains("Changed code that ran in the last program: none recorded");
        assertThat(outputs.get("failure.txt")).contains("Only the last one fails");
    }

    @Test
    void aRaceThatHasClearedTheBaseIsShownWithItsTriage() throws IOException {
        Map<String, String> outputs = outputsOfRace("wrong-data", "munlock", "--threads=1");
        assertThat(outputs.get("terminal")).contains("delay=777").doesNotContain("shrinking:");
        assertThat(outputs.get("failure.txt")).contains("delay=777");
        assertThat(outputs.get("pagetwin-report.txt")).contains("- shrinking:", "- base, nearby programs, retimed");
    }

    @Test
    void theMailSaysEachThingOnceAndNamesADeletedLine() throws IOException {
        String deletion = patch("mm: return less", "munmap", "")
                .replaceFirst("(?s)@@.*", "@@ -5,3 +5,2 @@\n \tunlock(mm);\n-\treturn 0;\n }\n");
        String bug = seed("lost-data on munlock, read; warning new_bug on mmap, store, munlock, munmap");
        String mail = outputs(
                        patch("mm: warn", "mmap", bug) + deletion,
                        "setup; mmap; store data=1; munlock; munmap",
                        "--threads=1")
                .get("failure.txt");
        assertThat(mail.replaceAll("\\s+", " "))
                .containsOnlyOnce("munlock mm=A")
                .containsOnlyOnce("First difference: after call 3")
                .containsOnlyOnce("patch: data=0")
                .contains("deleted mm/munmap.c:6 in do_munmap()", "with series.mbox applied")
                .doesNotContain(tree.toString(), directory.toString());
        assertThat(mail.lines().filter(line -> line.contains("new_bug+0x") && !line.startsWith("message")))
                .hasSize(1);
        Path saved = Files.writeString(directory.resolve("mail"), mail);
        assertThat(LinuxCli.of("show", saved).words()).contains("FAIL: WARNING in new_bug");
    }
}
