package dev.pagetwin.checker.spark;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.result.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands print the same output on a cluster as locally, or a one-line error. */
class SparkCommandsTest {
    @TempDir
    private Path temp;

    private static void assertBadInput(String line, Object... args) {
        CliRun result = CliRun.of(args);
        assertThat(result.err()).isEqualTo("pagetwin: " + line + System.lineSeparator());
        assertThat(result.out()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
    }

    private static Object[] explore(Object... more) {
        Object[] args = new Object[5 + more.length];
        System.arraycopy(new Object[] {"explore", "--preset", "mprotect+adi", "--engine", "spark"}, 0, args, 0, 5);
        System.arraycopy(more, 0, args, 5, more.length);
        return args;
    }

    /** The output without timings. */
    private static String withoutTimings(String out) {
        return out.replaceAll("\"(seconds|\\w+PerSecond|bytes\\w*|subject|nanos)\": .*", "");
    }

    @Test
    void mastersThatCannotBeUsedAreRefusedInOneLine() throws IOException {
        String saved = temp.resolve("saved").toString();
        assertBadInput(
                "--master mesos: cannot be used, Could not parse Master URL: 'mesos'",
                explore("--master", "mesos", "--checkpoint", saved));
        assertBadInput(
                "--master spark://127.0.0.1:1: no master answers (Connection refused)",
                explore("--master", "spark://127.0.0.1:1", "--checkpoint", saved));
        assertBadInput(
                "--master spark://127.0.0.1:1: needs --checkpoint, with a directory that all of its nodes share, to "
                        + "recover from executor failures",
                explore("--master", "spark://127.0.0.1:1"));
    }

    @Test
    void aCheckpointThatCannotBeMadeIsRefusedInOneLine() throws IOException {
        Path file = Files.writeString(temp.resolve("file"), "not a directory");
        CliRun result = CliRun.of(explore("--checkpoint", file.resolve("below")));
        assertThat(result.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).startsWith("pagetwin: --checkpoint " + file).hasLineCount(1);
        assertBadInput(
                "--checkpoint nowhere://there: cannot be used, No FileSystem for scheme \"nowhere\"",
                explore("--checkpoint", "nowhere://there"));
    }

    @Test
    void optionsThatSparkCannotUseAreRefused() {
        assertBadInput("--threads: cannot be used with --engine spark", explore("--threads", "3"));
        assertBadInput("--shards: found 5000, expected at most 4096", explore("--shards", "5000"));
        assertBadInput("--conf x: expected KEY=VALUE", explore("--conf", "x"));

        assertBadInput(
                "--engine flink: no such engine; use local or spark",
                "explore",
                "--preset",
                "mprotect+adi",
                "--engine",
                "flink");
    }

    @Test
    void exploreGivesTheSameResultForAnyShardCount() {
        CliRun local = CliRun.of("explore", "--preset", "mprotect+adi", "--json");
        for (int shards : new int[] {1, 3, 64}) {
            CliRun sharded = CliRun.of(explore("--json", "--shards", shards));
            assertThat(sharded.err()).isEmpty();
            assertThat(withoutTimings(sharded.out())).isEqualTo(withoutTimings(local.out()));
            assertThat(sharded.code()).isEqualTo(local.code());
        }
    }

    @Test
    void aCheckHasTheSameCoverageAsLocally() throws IOException {
        Path caught = Files.createDirectory(temp.resolve("caught"));
        CliRun.committed(caught, "unuse-forgets-restore");
        Object[] args = {
            "check",
            "--preset",
            "tiny-swap",
            "--preset",
            "swap+fork",
            "--steps",
            "50001",
            "--json",
            "--out",
            temp,
            "--counterexamples",
            caught
        };
        Object[] spark = new Object[args.length + 4];
        System.arraycopy(args, 0, spark, 0, args.length);
        System.arraycopy(new Object[] {"--engine", "spark", "--shards", 3}, 0, spark, args.length, 4);
        assertThat(withoutTimings(CliRun.of(spark).out()))
                .isEqualTo(withoutTimings(CliRun.of(args).out()))
                .contains("50001");
    }
}
