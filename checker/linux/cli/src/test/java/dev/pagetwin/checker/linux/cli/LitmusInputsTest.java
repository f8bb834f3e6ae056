package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.run.KernelInputs;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.cex.KernelMail;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test that {@code pagetwin linux} is given is run, or refused by name. */
class LitmusInputsTest {
    private static final String TEST = "mmap\nstore data=1\nr: load\nrequire r:data=1\n";

    @TempDir
    Path temp;

    @Test
    void aRefusedTestDoesNotStopTheOthers() throws IOException {
        Files.writeString(temp.resolve("a.litmus"), TEST, StandardCharsets.UTF_16);
        Files.writeString(temp.resolve("b.litmus"), TEST.replace(' ', '\u00a0'));
        Files.writeString(temp.resolve("C.LITMUS"), "\ufeff" + TEST.replace("\n", "\r\n"));
        Files.writeString(temp.resolve("d.steps"), "mmap\n");
        CliRun run = LinuxCli.of("run", temp);
        assertThat(run.err()).contains("a.litmus:1:1: found UTF-16", "b.litmus:2:6: found U+00A0 NO-BREAK SPACE");
        assertThat(run.words()).contains("C.LITMUS: PASS", "d.steps: SKIP", "INCONCLUSIVE");
        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    @Test
    void aMistypedSuffixDropsNoTest() throws IOException {
        Files.writeString(temp.resolve("a.litmus"), TEST);
        Files.writeString(temp.resolve("b.litmsu"), TEST + "forbid r:data=1\n");
        assertThat(LinuxCli.of("run", temp).code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void aMailAmongLitmusTestsIsNamed() throws IOException {
        Files.writeString(temp.resolve("a.litmus"), TEST);
        Files.writeString(temp.resolve("mail.txt"), "Subject: a bug\n\ncex syscalls 1\n");
        assertThat(LinuxCli.of("run", temp).words()).contains("a.litmus: PASS", "mail.txt: SKIP");
    }

    @Test
    void setupRefusesATreeThatExists() {
        CliRun run = LinuxCli.of("setup", "--tree", temp);
        assertThat(run.err()).contains("exists, expected the name of a new directory");
        assertThat(run.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "check --tree @ --lcov @/a.c",
                "show unuse-forgets-restore --source b.c --include @/a.c --c @/a.c",
                "show unuse-forgets-restore --tree @ --source b.c,a.c --c @/a.c"
            })
    void aSourceIsRefusedAsAnOutput(String line) throws IOException {
        Path source = Files.writeString(temp.resolve("a.c"), "int a;");
        CliRun run = LinuxCli.of((Object[]) line.replace("@", temp.toString()).split(" ", -1));
        assertThat(run.err()).contains("a.c: is ", "name another file");
        assertThat(source).hasContent("int a;");
    }

    @Test
    @Timeout(30)
    void severalAnyLinesAreRefusedBeforeTheyAreExpanded() throws IOException {
        CliRun run = LinuxCli.of("run", Files.writeString(temp.resolve("a.litmus"), "mmap\nany 2\nany 2\n"));
        assertThat(run.err()).contains("at most 1,000,000 cases");
    }

    @Test
    void pastedStepsAreRefusedButNotTheCallsOfAReport() throws IOException {
        for (Path file :
                CexFiles.listFilesBelow(LinuxCounterexamples.directory().resolve("syscalls"))) {
            KernelCex cex = KernelMail.find("a.cex", Files.readAllBytes(file));
            String report = String.join("\n", KernelCexText.forMail(cex, List.of("  1  mmap mm=A va=0")));
            new CexFiles.Input("a.txt", report.getBytes(StandardCharsets.UTF_8)).rejectPastedSteps();
        }
        Path mail = Files.writeString(temp.resolve("a.eml"), "Subject: a\n\nmmap mte=yes\n");
        assertThatThrownBy(() -> KernelInputs.readAll(List.of(mail), new UnrunFiles()))
                .hasMessageContaining("a.eml:3:1: these steps are outside a counterexample");
    }

    @Test
    void everyCounterexampleOfAFileIsReadForAKernel() throws IOException {
        StringBuilder text = new StringBuilder("\ufeffcex syscalls 1\ncut short\n");
        List<Path> committed = LinuxCounterexamples.withThoseOfModel();
        for (Path file : committed) {
            text.append(Files.readString(file)).append('\n');
        }
        UnrunFiles unrun = new UnrunFiles();
        Path file = Files.writeString(temp.resolve("all.cex"), text);
        assertThat(KernelInputs.readAll(List.of(file), unrun)).hasSameSizeAs(committed);
        assertThat(unrun.results())
                .singleElement()
                .matches(result -> result.name().equals(file + "#1"));
    }
}
