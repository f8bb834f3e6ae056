package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Load;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands on valid input. */
@Tag("slow")
class CommandsTest {
    private static final List<String> FAST =
            List.of("unuse-forgets-restore", "free-keeps-flag", "save-fails-on-old-tags");

    @TempDir
    private static Path smallCorpus;

    @TempDir
    private Path temp;

    @BeforeAll
    static void copy() throws IOException {
        CliRun.committed(smallCorpus, FAST.toArray(String[]::new));
    }

    private static JsonObject json(CliRun result) {
        return JsonParser.parseString(result.out()).getAsJsonObject();
    }

    /** The JSON output without its timings. */
    private static JsonObject timeless(CliRun result) {
        JsonObject json = json(result);
        assertThat(List.copyOf(json.keySet())).endsWith("timing");
        json.remove("timing");
        return json;
    }

    @Test
    void checkOfTheReferencePassesWithADirectoryOfPassingFiles() {
        CliRun result = CliRun.of(
                "check", "--steps", 3000, "--preset", "tiny-swap", "--counterexamples", smallCorpus, "--out", temp);
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        assertThat(result.err()).isEmpty();
        assertThat(result.out()).containsPattern("self-test   caught \\d+ of ");
        assertThat(result.out().replaceAll("\\s+", " "))
                .contains("PASS: ")
                .doesNotContain("fork.copy-pte", "bugs without a counterexample");
        assertThat(temp).isEmptyDirectory();
    }

    @Test
    @Tag("slow")
    void checkOfTheReferenceTestsTheOptimisedCode() {
        CliRun result =
                CliRun.of("check", "--steps", 100, "--counterexamples", smallCorpus, "--verbose", "--out", temp);

        assertThat(result.words())
                .containsPattern("calls on many pages \\([1-9]")
                .contains("other stores of tags");
    }

    @Test
    void checkIsDeterministic() {
        Object[] args = {"check", "--steps", 4000, "--seed", 7, "--counterexamples", smallCorpus, "--json"};
        JsonObject json = timeless(CliRun.of(args));
        assertThat(timeless(CliRun.of(
                        Stream.concat(Stream.of(args), Stream.of("--threads=2")).toArray())))
                .isEqualTo(json);
        assertThat(json.get("steps").getAsLong()).isEqualTo(4000);
        assertThat(json.getAsJsonArray("presets"))
                .hasSizeGreaterThanOrEqualTo(Presets.forRandomTests().size());
        assertThat(json.getAsJsonArray("operations")).hasSize(Ops.KINDS.size());
    }

    @Test
    void checkLeavesTheBulkCallsToExplore() {
        CliRun refused = CliRun.of("check", "--preset", "bulk-large", "--out", temp);
        CliRun searched = CliRun.of("explore", "--preset", "bulk-large", "--out", temp);

        assertThat(refused.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(refused.err()).contains("use pagetwin explore");
        assertThat(searched.code()).isEqualTo(ExitCode.PASS);
        assertThat(searched.words()).contains("each bulk call on each range");
    }

    @Test
    void checkStopsAtItsTimeLimit() {
        CliRun result =
                CliRun.of("check", "--for", "300ms", "--preset", "small", "--counterexamples", smallCorpus, "--json");
        assertThat(json(result).getAsJsonArray("presets"))
                .anyMatch(preset -> preset.getAsJsonObject().get("steps").getAsLong() > 0);
    }

    @Test
    void aFailingRegressionFileEndsTheCheck() throws IOException {
        Path files = Files.createDirectory(temp.resolve("files"));
        Files.writeString(files.resolve("a.steps"), "mmap mte=yes\nfault\nstg tag=7\nldg = 3\n");
        CliRun result = CliRun.of("check", "--counterexamples", files, "--out", temp);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.words())
                .contains("FAIL: 1 replayed file fails")
                .containsPattern("specification: \\d{1,2},\\d{3} random steps")
                .doesNotContain("seeded", "INCONCLUSIVE");
    }

    @Test
    void checkFailsIfACounterexampleDoesNotReproduce() throws IOException {
        String text = Files.readString(smallCorpus.resolve("free-keeps-flag.cex"));
        Path file = Files.writeString(
                temp.resolve("other.cex"),
                text.replace("bug      free-keeps-flag", "bug      zero-page-keeps-old-tags"));
        CliRun result = CliRun.of("check", "--steps", 100, "--counterexamples", temp, "--quiet");
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).startsWith("FAIL: 1 replayed file fails (" + file + ");");
        assertThat(CliRun.of("replay", temp).words())
                .startsWith(file + ": FAIL: on mte, all steps agree; the file says: diverges");
    }

    @Test
    void writesADescribedCounterexampleForAWrongUserDesign() throws IOException {
        String design = ForgetfulDesign.class.getName();
        Object[] args = {
            "check", "--design", design, "--preset", "fork+swapoff", "--seed", 1, "--steps", 50_000, "--out", temp
        };
        CliRun result = CliRun.of(args);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.out()).contains("against the specification", "FAIL: process A reads tag 0", "to replay: ");
        Path file = onlyFile(temp);
        String name = String.valueOf(file.getFileName());
        assertThat(name).matches("forgetful-design-[a-z-]+-\\p{XDigit}{8}\\.cex");
        assertThat(result.out().strip().replaceAll("\\s+", " ")).endsWith("; see " + name);
        String text = Files.readString(file);
        CliRun.of(args);
        assertThat(onlyFile(temp)).hasContent(text);
        assertThat(CliRun.of("replay", file, "--design", design).code()).isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("show", file).out())
                .contains(" breaks ProgramReadsItsTags", "Shown as recorded, not replayed: the design forgetful-design")
                .doesNotContain("On replay, ");
    }

    private static Path onlyFile(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            List<Path> listed = files.toList();
            assertThat(listed).hasSize(1);
            return listed.get(0);
        }
    }

    @Test
    void correctUserDesignPasses() {
        CliRun result = CliRun.of("check", "--design", OwnDesign.class.getName(), "--steps", 20_000, "--verbose");
        assertThat(result.code()).isIn(ExitCode.PASS, ExitCode.INCONCLUSIVE);
        assertThat(result.words()).contains("ran with the design's own times");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "help",
                "list designs",
                "replay counterexamples/adi",
                "review tag-storage",
                "explore --preset adi+pin",
                "review tag-storage --policies --pages 32 --ratio 4 --ticks 5",
            })
    void outputFitsATerminal(String command) {
        CliRun result = CliRun.of((Object[]) command.split(" "));
        assertThat(result.out().lines()).isNotEmpty().allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @Test
    void replayReproducesCommittedCounterexamples() {
        assertThat(CliRun.of("replay", smallCorpus).out())
                .doesNotContain(".cex")
                .endsWith("PASS: 3 seeded (deliberately planted) bugs reproduced\n");
        CliRun result = CliRun.of("replay", smallCorpus, "--verbose");
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        assertThat(result.err()).isEmpty();
        assertThat(result.out().lines().filter(line -> line.startsWith("  REPRODUCED: ")))
                .hasSameSizeAs(FAST);
        assertThat(json(CliRun.of("replay", smallCorpus, "--json")).getAsJsonArray("tests"))
                .hasSize(FAST.size());
    }

    @Test
    void acceptsABugNameInPlaceOfItsFile() {
        CliRun result = CliRun.of("show", FAST.get(0));
        assertThat(result)
                .isEqualTo(CliRun.of("show", SeededBugs.named(FAST.get(0)).file()));
        assertThat(result.out()).contains("A is a process; v0 is a virtual page; p0 is a page frame");
    }

    @Test
    void checkOfAllPresetsFitsAScreen() {
        CliRun result = CliRun.of("check", "--steps", 5000, "--counterexamples", smallCorpus);
        assertThat(result.out().lines().count()).isLessThanOrEqualTo(15);
        CliRun verbose = CliRun.of("check", "--steps", 5000, "--counterexamples", smallCorpus, "--verbose");
        assertThat(verbose.out()).contains("tiny-swap", "reclaim.unmap", "ProgramReadsItsTags");
        assertThat(verbose.out().lines()).allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @Test
    void reportsTheLocationOfACrash() {
        CliRun result = CliRun.of(
                "check", "--design", "example.BeyondTags", "--preset", "tiny-swap", "--steps", 20_000, "--out", temp);
        assertThat(result.code()).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("BeyondTags.java:11, in swapRestore: Index 5 out of bounds for length 1");
    }

    @Test
    void shrinkKeepsAMinimalCounterexample() throws IOException {
        CliRun.committed(temp, FAST.get(0));
        Path file = temp.resolve("first").resolve(FAST.get(0) + ".cex");
        CliRun.of("shrink", temp.resolve(file.getFileName()), "--out", file.getParent());
        String text = Files.readString(file);
        CliRun result = CliRun.of("shrink", file);
        assertThat(result.code()).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("cannot be shrunk further");
        assertThat(file).hasContent(text);
        Path copy = temp.resolve("copy");
        assertThat(CliRun.of("shrink", file, "--out", copy).code()).isEqualTo(ExitCode.PASS);
        assertThat(copy.resolve(file.getFileName())).hasContent(text);
    }

    @Test
    void shrinkingKeepsTheUserVisibleEffect() throws Exception {
        Counterexample cex =
                Counterexamples.load(Counterexamples.directory().resolve("mte/swap/unuse-restore-skips-prot-none.cex"));
        Design design = Objects.requireNonNull(SeededBugs.named("unuse-restore-skips-prot-none"))
                .design();
        List<Op> ops = new ArrayList<>(cex.ops());
        ops.add(2, new Load(MmId.of(0), Va.of(0)));
        Run run = Run.of(cex.bounds(), design, Compare.STATE, ops);
        Counterexample longer = cex.withRun(run, new Minimal(ops.size(), null, Minimal.Claim.UNFINISHED));
        Path file = temp.resolve("unuse-restore-skips-prot-none.cex");
        Files.writeString(file, Counterexamples.print(longer.withImpact(cex.impact())));
        assertThat(CliRun.of("shrink", file).code()).isEqualTo(ExitCode.PASS);
        Counterexample shrunk = Counterexamples.load(temp.resolve("unuse-restore-skips-prot-none-shrunk.cex"));
        assertThat(shrunk.steps()).hasSameSizeAs(cex.steps());
        assertThat(shrunk.impact()).isEqualTo(cex.impact());
    }

    @Test
    void showFitsItsWidth() throws IOException {
        for (Path file : CexFiles.expandToFiles(List.of(Counterexamples.directory()))) {
            CliRun result = CliRun.of("show", file);
            assertThat(result.code()).as("%s", file).isEqualTo(ExitCode.PASS);

            assertThat(result.out().lines()).as("%s", file).allMatch(line -> line.length() <= Wrap.WIDTH);
            assertThat(result.out()).contains("\n> ", "State changes").doesNotContain("\u001b");
            assertThat(result.out().contains("On replay, "))
                    .isEqualTo(file.getParent().endsWith("fixed"));
            assertThat(JsonParser.parseString(CliRun.of("show", file, "--json").out())
                            .isJsonObject())
                    .isTrue();
        }
    }

    @Test
    void listsAreComplete() {
        assertThat(list("bugs")).hasSize(SeededBugs.ALL.size());
        assertThat(list("ops")).hasSize(Ops.KINDS.size());
        assertThat(CliRun.of("list", "ops", "unuse").words())
                .contains("see unuse_pte()", "swapoff replaces one swap entry", "va=v0|v1")
                .doesNotContain("mremap");
        assertThat(list("invariants")).hasSizeGreaterThan(Invariants.ALL.size() + Monitors.ALL.size());
        assertThat(CliRun.of("list", "invariants").words())
                .contains("NoLostDirtyBit (monitor)")
                .doesNotContain("checked by", "on kernels");
        assertThat(list("presets"))
                .hasSize(Stream.concat(Presets.modelChecked().stream(), Presets.forRandomTests().stream())
                        .distinct()
                        .toList()
                        .size());
        assertThat(list("features")).hasSize(Features.ALL.size());
        assertThat(CliRun.of("list", "bugs").out())
                .contains(SeededBugs.ALL.stream().map(SeededBug::id).toList());
    }

    private static JsonArray list(String command) {
        CliRun text = CliRun.of("list", command);
        assertThat(text.code()).isZero();
        assertThat(text.out().lines()).isNotEmpty().allMatch(line -> line.length() <= Wrap.WIDTH);
        return JsonParser.parseString(CliRun.of("list", command, "--json").out())
                .getAsJsonArray();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "check",
                "replay",
                "shrink",
                "show",
                "list",
                "spec",
                "completion",
            })
    void helpShowsAnExampleAndTheExitCodes(String command) {
        CliRun result = CliRun.of((Object[]) (command + " --help").split(" "));
        assertThat(result.code()).isZero();
        assertThat(result.out()).contains("Example", "  pagetwin " + command, "Exit codes:");
        assertThat(result.out().lines()).allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @Test
    void helpHasTheOptionsOfADesignOnlyWhereOneIsTested() {
        assertThat(CliRun.of("review", "--help").out()).doesNotContain("--design=", "--source");
        assertThat(CliRun.of("list", "--help").out()).doesNotContain("--design=");
        assertThat(CliRun.of("check", "--help").out()).contains("--design=");
    }

    @Test
    void versionNamesTheProgram() {
        assertThat(CliRun.of("--version").out()).startsWith("pagetwin ").contains("Java ");
    }

    @Test
    void topLevelHelpListsEveryCommand() {
        String help = CliRun.of("help").out();
        assertThat(help.lines()
                        .filter(line -> line.matches("  [a-z]+  .*"))
                        .map(line -> line.strip().split(" ")[0]))
                .containsExactly(
                        "check",
                        "explore",
                        "memory",
                        "replay",
                        "shrink",
                        "show",
                        "review",
                        "list",
                        "spec",
                        "completion",
                        "help");
    }

    @Test
    void listsEveryInvariantFromItsDeclarationAlone() {
        String listed = CliRun.of("list", "invariants").words();

        for (Invariant invariant : Invariants.ALL) {
            assertThat(listed).contains(invariant.name() + " (invariant) " + invariant.sentence());
        }
    }

    @Test
    void replayWritesTheCounterexampleOfAStepFileToOut() throws IOException {
        Path steps = Path.of(System.getProperty("pagetwin.root"), "checker/example/swapoff.steps");
        String design = "--design=" + ForgetfulDesign.class.getName();

        CliRun result = CliRun.of("replay", steps, design, "--out", temp.resolve("found"));

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        Path file = onlyFile(temp.resolve("found"));
        assertThat(result.out()).contains(file.toString());
        assertThat(CliRun.of("replay", file, design).code()).isEqualTo(ExitCode.FAIL);
    }
}
