package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.design.hooks.EagerBlockHooks;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code pagetwin explore}, and {@code shrink --exhaustive}. */
class ExploreCommandTest {
    @TempDir
    private Path temp;

    @Test
    @Tag("slow")
    void exhaustsAPassingPreset() {
        CliRun result = CliRun.of("explore", "--preset", "tiny-unmap", "--verbose", "--out", temp);
        assertThat(result.err()).isEmpty();
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        assertThat(result.out())
                .contains("design mte, symmetry on, 2 threads")
                .containsPattern("tiny-unmap +exhausted +23,750 +252,294 +30 +- +0 ")
                .contains("never reached  ")
                .endsWith("PASS: all of 23,750 states in 1 preset, no divergence, deadlock or leak\n");
    }

    @Test
    @Tag("slow")
    void theSpecificationCanBeExploredAlone() {
        CliRun result = CliRun.of("explore", "--preset", "tiny-unmap", "--spec-only", "--symmetry", "off", "--json");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(json.get("verdict").getAsString()).isEqualTo("pass");
        assertThat(json.get("subject").getAsString()).isEqualTo("the specification alone, symmetry off, 2 threads");
        assertThat(json.get("divergence").isJsonNull()).isTrue();
        assertThat(json.getAsJsonObject("coverageCounts").has("rejected exit last-mm"))
                .isTrue();
    }

    @Test
    @Tag("slow")
    void aBugIsFoundWrittenAndReplayed() throws Exception {
        CliRun result = CliRun.of("explore", "--bug", "fork-keeps-write", "--out", temp);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        Path file = temp.resolve("fork-keeps-write.cex");
        assertThat(Counterexamples.load(file).minimal().text()).isEqualTo("4 steps, shortest possible");
        assertThat(result.out()).containsOnlyOnce("> 4  ").contains("FAIL: swap+fork in 4 steps");
        assertThat(CliRun.of("replay", file).code()).isEqualTo(ExitCode.PASS);
        String text = Files.readString(file);
        CliRun proven = CliRun.of("shrink", "--exhaustive", file);
        assertThat(proven.code()).isEqualTo(ExitCode.PASS);
        assertThat(proven.words()).isEqualTo("PASS: " + file + ": 4 steps, shortest possible");
        assertThat(Files.readString(file)).isEqualTo(text);
    }

    @Test
    void aCommittedFileIsProvenShortest() throws Exception {
        CliRun.committed(temp, "free-keeps-flag");
        Path file = temp.resolve("free-keeps-flag.cex");
        CliRun proven = CliRun.of("shrink", "--exhaustive", file);
        assertThat(proven.code()).isEqualTo(ExitCode.PASS);
        assertThat(Counterexamples.load(file).minimal().text()).matches("4 of \\d+ steps, shortest possible");
    }

    @Test
    void aFileWithABulkStepIsNotProvenShortest() throws Exception {
        CliRun.committed(temp, "fork-keeps-write");
        Path file = temp.resolve("fork-keeps-write.cex");
        Counterexample plain = Counterexamples.load(file);
        List<Op> ops = new ArrayList<>(plain.ops());
        ops.add(0, new Bulk.Snapshot());
        Run run = Run.of(plain.bounds(), SeededBugs.named(plain.id()).design(), plain.compare(), ops);
        Files.writeString(
                file,
                Counterexamples.print(plain.withRun(run, new Minimal(ops.size(), null, Minimal.Claim.UNFINISHED))));

        CliRun refused = CliRun.of("shrink", "--exhaustive", file);
        assertThat(refused.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(refused.err()).contains("has a bulk step");
    }

    @Test
    void reportsALimit() {
        CliRun result = CliRun.of("explore", "--preset", "tiny-swap", "--depth", "6", "--quiet");
        assertThat(result.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.out()).isEqualTo("INCONCLUSIVE: tiny-swap, the depth of 6 steps was reached\n");
    }

    @Test
    void exploresAUserDesignWithoutSymmetry() {
        CliRun own = CliRun.of(
                "explore",
                "--preset",
                "tiny-unmap",
                "--depth",
                "4",
                "--verbose",
                "--design",
                "dev.pagetwin.impl.arch.mte.MteSwapTags");
        assertThat(own.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(own.out())
                .contains("symmetry off")
                .contains("symmetry is off: the design does not declare @Symmetric");
    }

    @Test
    @Tag("slow")
    void writesACounterexampleForABuggyUserDesign() {
        String design = ForgetfulDesign.class.getName();
        CliRun result = CliRun.of("explore", "--design", design, "--preset", "fork+swapoff", "--out", temp, "--quiet");
        assertThat(result.code()).as(result.toString()).isEqualTo(ExitCode.FAIL);
        Path file = CexFiles.listFilesBelow(temp).get(0);
        assertThat(file.getFileName().toString()).matches("forgetful-design-[a-z-]+-\\p{XDigit}{8}\\.cex");
        assertThat(CliRun.of("replay", file, "--design", design).code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void badInputIsOneLine() {
        assertBadInput("--spec-only: cannot be used with --bug", "--spec-only", "--bug", "fork-keeps-write");
        assertBadInput("--bug: cannot be used with --design", "--bug", "fork-keeps-write", "--design", "mte");
        assertBadInput("--bug: found 'nix', expected a seeded bug; ", "--bug", "nix");
        assertBadInput("'maybe' is not one of on, off", "--symmetry", "maybe");
        assertBadInput("'0' is not a number", "--threads", "0");
        assertBadInput("--preset medium: medium has ", "--preset", "medium");

        assertBadInput("--checkpoint: needs --engine spark", "--checkpoint", temp);
    }

    private static void assertBadInput(String message, Object... arguments) {
        Object[] commandLine = new Object[arguments.length + 1];
        commandLine[0] = "explore";
        System.arraycopy(arguments, 0, commandLine, 1, arguments.length);
        CliRun result = CliRun.of(commandLine);
        assertThat(result.code()).as(message).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).contains(message);
        assertThat(result.err().lines()).hasSize(1);
    }

    @Test
    void contpteWithMremapAlsoMovesAFolioOfTwoBlocks() {
        assertThat(CliRun.of("explore", "--features=mremap,contpte", "--max-states=50")
                        .out())
                .contains("contpte+mremap", "tiny-contpte-blocks");
    }

    @Test
    void aStateLimitGivesTheSameDepthOnAnyNumberOfThreads() throws IOException {
        List<List<String>> tables = new ArrayList<>();
        for (int threads : new int[] {1, 3}) {
            Path table = temp.resolve(threads + ".tsv");
            CliRun result = CliRun.of(
                    "explore",
                    "--features=swapoff,fork",
                    "--features=zap,mlock",
                    "--max-states=500",
                    "--threads",
                    threads,
                    "--table",
                    table);
            assertThat(result.out()).contains("INCONCLUSIVE: fork+swapoff, stopped at depth");
            tables.add(Files.readAllLines(table));
        }
        assertThat(tables.get(0)).hasSize(3).isEqualTo(tables.get(1));
        assertThat(tables.get(0).get(1)).startsWith("fork+swapoff\tmms=2 ").endsWith("more than 500 states");
        assertThat(tables.get(0).get(2)).startsWith("zap+mlock\t").endsWith("\texhausted");
    }

    @Test
    @Tag("slow")
    void aTableKeepsItsRowsThroughAKillAndContinuesFromThem() throws Exception {
        Path table = temp.resolve("results.tsv");
        killAfterTheFirstRow(table);
        assertThat(Files.readAllLines(table))
                .satisfiesExactly(
                        heading -> assertThat(heading).startsWith("features"),
                        first -> assertThat(first).startsWith("zap+mlock\t").endsWith("exhausted"),
                        second -> assertThat(second).startsWith("tiny-three\t").endsWith("interrupted"));

        Object[] again = {"explore", "--preset=zap+mlock", "--preset=zap+aging", "--verbose", "--table", table};
        assertThat(CliRun.interrupted("explore", "--preset=zap+mlock", "--design=mte-slab", "--table", table)
                        .out())
                .as("another design")
                .doesNotContain("kept");
        CliRun continued = CliRun.of(again);
        String continuedTable = Files.readString(table);
        assertThat(continued.words()).contains("kept 1 row of");

        CliRun repeated = CliRun.of(again);
        assertThat(repeated.words()).as("a complete table is searched again").doesNotContain("kept 1 row");
        assertThat(table).hasContent(continuedTable);
        assertThat(continued.out())
                .endsWith(repeated.out().substring(repeated.out().indexOf("progress:")));
        assertThat(temp.toFile().list()).containsExactly("results.tsv");
    }

    private static void killAfterTheFirstRow(Path table) throws Exception {
        Process search = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "explore",
                        "--preset=zap+mlock",
                        "--preset=tiny-three",
                        "--table=" + table)
                .start();
        while (!Files.exists(table) && search.isAlive()) {
            Thread.sleep(20);
        }
        search.destroyForcibly().waitFor();
    }

    @Test
    void onlyBuiltInTagStorageIsSymmetric() {
        String off = "symmetry is off";
        assertThat(CliRun.of("explore", "--preset=tag-storage+zap", "--depth=3", "--verbose")
                        .out())
                .doesNotContain(off);
        for (String design : List.of("tagstorage-v3", EagerBlockHooks.class.getName())) {
            assertThat(CliRun.of("explore", "--preset=tag-storage+zap", "--depth=3", "--verbose", "--design", design)
                            .out())
                    .contains(off);
        }
        assertThat(CliRun.of("explore", "--preset=tiny-storage-migrate", "--depth=3", "--verbose")
                        .out())
                .as("a preset that names frames")
                .contains(off);
    }

    @Test
    void explainsUnknownAndIncompatibleFeatures() {
        assertThat(CliRun.of("explore", "--features=swapof,fork").err()).contains("did you mean swapoff?");
        assertThat(CliRun.of("check", "--features=shmem,thp").err()).contains("no large folios in shmem");
    }

    @Test
    void aWiderTwinSaysWhatItHasReached() {
        assertThat(CliRun.of("explore", "--preset=wide-2slots-zap+adi").words())
                .contains("it reached two pages in swap at once");
        assertThat(CliRun.of("explore", "--preset=wide-3mms-swap+zap").err()).contains("expected wide-2slots- before");
    }

    @Test
    void featuresAndPresetsEachFitOnAScreen() {
        for (String list : List.of("features", "presets")) {
            assertThat(CliRun.of("list", list).out().lines())
                    .hasSizeBetween(5, 24)
                    .allMatch(line -> line.length() <= 80);
        }
    }

    @Test
    void aTableNeverReplacesADevice(@TempDir Path directory) throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("null"), Path.of("/dev/null"));

        assertThat(CliRun.of("explore", "--features", "zap", "--table", link).code())
                .isEqualTo(ExitCode.BAD_INPUT);
        assertThatThrownBy(() -> Output.write(link, "")).hasMessageContaining("not a regular file");
        assertThat(link).isSymbolicLink();
        // JUnit would warn of a link that leaves the directory.
        Files.delete(link);
    }
}
