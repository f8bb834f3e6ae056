package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.linux.oracle.LinuxCounterexamples;
import dev.pagetwin.checker.linux.run.KernelInputs;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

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
    @Timeout(30)
    void severalAnyLinesAreRefusedBeforeTheyAreExpanded() throws IOException {
        CliRun run = LinuxCli.of("run", Files.writeString(temp.resolve("a.litmus"), "mmap\nany 2\nany 2\n"));
        assertThat(run.err()).contains("at most 1,000,000 cases");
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
