package dev.pagetwin.checker.linux.spark;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.linux.guest.setup.FakeCache;
import dev.pagetwin.checker.linux.guest.vm.FakeVmServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands of {@code pagetwin linux} print the same output on a cluster as locally. */
class KernelsOnSparkTest {
    @TempDir
    private Path temp;

    @Test
    void aKernelGivesTheSameFailure() throws IOException {
        FakeCache.fill(temp);
        Path caught = Files.createDirectory(temp.resolve("caught"));
        CliRun.committed(caught, "adi-zap-leaks-tags");
        List<String> check = List.of(
                "linux",
                "check",
                "--kernel=6.12",
                "--no-sandbox",
                "--append=warn",
                "--strategy=random",
                "--steps=4",
                "--seed=1",
                "--cache=" + temp,
                "--out=" + temp,
                "--counterexamples=" + caught);
        CliRun local =
                CliRun.of(Stream.concat(check.stream(), Stream.of("--threads=2", "--resume=" + temp.resolve("local")))
                        .toArray());
        assertThat(local.out()).contains("FAIL: WARNING in made_up");
        assertThat(CliRun.of(
                        Stream.concat(check.stream(), Stream.of("--engine=spark", "--resume=" + temp.resolve("saved")))
                                .toArray()))
                .isEqualTo(local);
    }

    @Test
    void aKernelHasTheSameStates() throws IOException {
        FakeCache.fill(temp, "lost-data on fork, exit, read");
        List<String> explore = List.of(
                "linux",
                "explore",
                "--kernel=6.12",
                "--no-sandbox",
                "--state=default",
                "--cache=" + temp,
                "--out=" + temp);
        FakeVmServer server = new FakeVmServer(temp);
        try (server) {
            CliRun local = CliRun.of(explore.toArray());
            assertThat(local.out()).contains("directed", "FAIL: lost data");
            assertThat(CliRun.of(Stream.concat(explore.stream(), Stream.of("--engine=spark"))
                            .toArray()))
                    .isEqualTo(local);
        }
    }
}
