package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.calls.Promise;
import dev.pagetwin.checker.linux.oracle.RuleRow;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.input.CexFiles;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.op.Load;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.syscall.CallType;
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

/** What the commands do when all is well with their input. */
@Tag("slow")
class CommandsTest {
    private static final List<String> FAST =
            List.of("unuse-forgets-restore", "free-keeps-flag", "save-fails-on-old-tags");

    @TempDir
    private static Path few;

    @TempDir
    private Path temp;

    @BeforeAll
    static void copy() throws IOException {
        Ran.committed(few, FAST.toArray(String[]::new));
    }

    private static JsonObject json(Ran ran) {
        return JsonParser.parseString(ran.out()).getAsJsonObject();
    }

    /** The document without what the clock decides. */
    private static JsonObject timeless(Ran ran) {
        JsonObject json = json(ran);
        assertThat(List.copyOf(json.keySet())).endsWith("timing");
        json.remove("timing");
        return json;
    }

    @Test
    void checkOfTheReferenceNeverDivergesAndReportsCoverageGaps() {
        Ran ran = Ran.of("check", "--steps", 3000, "--preset", "tiny-swap", "--counterexamples", few, "--out", temp);
        assertThat(ran.code()).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(ran.err()).isEmpty();
        assertThat(ran.out()).contains("bugs caught   3 of " + SeededBugs.ALL.size() + ", by 3 of 3 counterexamples");
        assertThat(ran.out().replaceAll("\\s+", " "))
                .contains("INCONCLUSIVE: ", "bugs without a counterexample: ")
                .doesNotContain("fork.copy-pte");
        assertThat(temp).isEmptyDirectory();
    }

    @Test
    void checkIsTheSameTwice() {
        Object[] args = {"check", "--steps", 4000, "--seed", 7, "--counterexamples", few, "--json"};
        JsonObject json = timeless(Ran.of(args));
        assertThat(timeless(Ran.of(args))).isEqualTo(json);
        assertThat(json.get("steps").getAsLong()).isEqualTo(4000);
        assertThat(json.getAsJsonArray("presets")).hasSize(Presets.DEFAULT.size());
        assertThat(json.getAsJsonArray("operations")).hasSize(Ops.KINDS.size());
    }

    @Test
    void checkFollowsTheClock() {
        Ran ran = Ran.of("check", "--for", "300ms", "--preset", "small", "--counterexamples", few, "--json");
        assertThat(json(ran).getAsJsonArray("presets"))
                .isNotEmpty()
                .allMatch(preset -> preset.getAsJsonObject().get("steps").getAsLong() > 0);
    }

    @Test
    void checkFailsIfACounterexampleDoesNotHold() throws IOException {
        String text = Files.readString(few.resolve("free-keeps-flag.cex"));
        Path file = Files.writeString(
                temp.resolve("other.cex"),
                text.replace("bug      free-keeps-flag", "bug      zero-page-keeps-old-tags"));
        Ran ran = Ran.of("check", "--steps", 100, "--counterexamples", temp, "--quiet");
        assertThat(ran.code()).isEqualTo(ExitCode.FAIL);
        assertThat(ran.out()).isEqualTo("FAIL: 1 counterexample does not reproduce" + System.lineSeparator());
        assertThat(Ran.of("replay", temp).words())
                .startsWith(file + ": FAIL: on mte, all steps agree; the file says: diverges");
    }

    @Test
    void writesADescribedCounterexampleForAWrongUserDesign() throws IOException {
        String design = ForgetfulDesign.class.getName();
        Object[] args = {
            "check", "--design", design, "--preset", "fork+swapoff", "--seed", 1, "--steps", 50_000, "--out", temp
        };
        Ran ran = Ran.of(args);
        assertThat(ran.code()).isEqualTo(ExitCode.FAIL);
        assertThat(ran.out()).contains(" counterexamples replayed, ", "State changes by step", "[spec ");
        Path file = onlyFile(temp);
        String name = String.valueOf(file.getFileName());
        assertThat(name).matches("forgetful-design-[a-z]+-[a-z]+-seed1\\.cex");
        assertThat(ran.out().strip().replaceAll("\\s+", " ")).endsWith("; see " + name);
        String text = Files.readString(file);
        Ran.of(args);
        assertThat(onlyFile(temp)).hasContent(text);
        assertThat(Ran.of("replay", file, "--design", design).code()).isEqualTo(ExitCode.FAIL);
        assertThat(Ran.of("show", file).out())
                .contains("It diverges at step ", "Shown as recorded, not replayed: found design forgetful-design")
                .doesNotContain("On replay, ");
    }

    private static Path onlyFile(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            List<Path> all = files.toList();
            assertThat(all).hasSize(1);
            return all.get(0);
        }
    }

    @Test
    void foreignDesignThatIsRightAgrees() {
        Ran ran = Ran.of("check", "--design", OwnDesign.class.getName(), "--steps", 20_000);
        assertThat(ran.code()).isIn(ExitCode.PASS, ExitCode.INCONCLUSIVE);
        assertThat(ran.out()).contains("tags are saved and zeroed where the design");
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
        Ran ran = Ran.of((Object[]) command.split(" "));
        assertThat(ran.out().lines()).isNotEmpty().allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @Test
    void replayHolds() {
        Ran ran = Ran.of("replay", few);
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.err()).isEmpty();
        assertThat(ran.out().lines().filter(line -> line.startsWith("  REPRODUCED: at step ")))
                .hasSameSizeAs(FAST);
        assertThat(json(Ran.of("replay", few, "--json")).getAsJsonArray("tests"))
                .hasSize(FAST.size());
    }

    @Test
    void aBugIsAsGoodAsItsFile() {
        Ran ran = Ran.of("show", FAST.get(0));
        assertThat(ran)
                .isEqualTo(Ran.of(
                        "show", Counterexamples.directory().resolve("mte").resolve(FAST.get(0) + ".cex")));
        assertThat(ran.out()).contains("A a process; v0 a virtual page; p0 a page frame; s0 a swap slot");
    }

    @Test
    void checkOfAllPresetsFitsAScreen() {
        Ran ran = Ran.of("check", "--steps", 5000, "--counterexamples", few);
        assertThat(ran.out().lines().count()).isLessThanOrEqualTo(25);
        Ran verbose = Ran.of("check", "--steps", 5000, "--counterexamples", few, "--verbose");
        assertThat(verbose.out()).contains("tiny-swap", "reclaim.unmap", "ProgramReadsItsTags");
        assertThat(verbose.out().lines()).allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @Test
    void aCrashHasAPlace() {
        Ran ran = Ran.of(
                "check", "--design", "example.BeyondTags", "--preset", "tiny-swap", "--steps", 20_000, "--out", temp);
        assertThat(ran.code()).isEqualTo(ExitCode.FAIL);
        assertThat(ran.out()).contains("BeyondTags.java:11, in swapRestore: Index 5 out of bounds for length 1");
    }

    @Test
    void shrinkKeepsAMinimalCounterexample() throws IOException {
        Ran.committed(temp, FAST.get(0));
        Path file = temp.resolve(FAST.get(0) + ".cex");
        Ran.of("shrink", file);
        String text = Files.readString(file);
        Ran ran = Ran.of("shrink", file);
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(ran.words()).contains("cannot be shrunk further");
        assertThat(file).hasContent(text);
        Path copy = temp.resolve("copy");
        assertThat(Ran.of("shrink", file, "--out", copy).code()).isEqualTo(ExitCode.PASS);
        assertThat(copy.resolve(file.getFileName())).hasContent(text);
    }

    @Test
    void shrinkingKeepsTheUserVisibleEffect() throws Exception {
        Counterexample cex =
                Counterexamples.load(Counterexamples.directory().resolve("mte/unuse-restore-skips-prot-none.cex"));
        Design design = Objects.requireNonNull(SeededBugs.named("unuse-restore-skips-prot-none"))
                .design();
        List<Op> ops = new ArrayList<>(cex.ops());
        ops.add(2, new Load(MmId.of(0), Va.of(0)));
        Run run = Twin.run(cex.bounds(), design, Compare.STATE, ops);
        Counterexample longer = cex.withRun(run, new Minimal(ops.size(), null, Minimal.Claim.UNFINISHED));
        Path file = temp.resolve("unuse-restore-skips-prot-none.cex");
        Files.writeString(file, Counterexamples.print(longer.withEnd(cex.end())));
        assertThat(Ran.of("shrink", file).code()).isEqualTo(ExitCode.PASS);
        Counterexample shrunk = Counterexamples.load(file);
        assertThat(shrunk.steps()).hasSameSizeAs(cex.steps());
        assertThat(shrunk.end()).isEqualTo(cex.end());
    }

    @Test
    void replayOnTheModelSkipsProgramsOfSystemCalls() {
        Ran ran = Ran.of("replay", "counterexamples/syscalls", "unuse-forgets-restore");
        assertThat(ran.out()).contains("SKIP: a program of system calls needs --kernel or --linux", "1 REPRODUCED");
        assertThat(ran.code()).isEqualTo(ExitCode.PASS);
        assertThat(Ran.of("replay", "counterexamples/syscalls").code()).isEqualTo(ExitCode.INCONCLUSIVE);
    }

    @Test
    void showFitsItsWidth() throws IOException {
        for (Path file : CexFiles.files(List.of(Counterexamples.directory()))) {
            Ran ran = Ran.of("show", file);
            assertThat(ran.code()).as("%s", file).isEqualTo(ExitCode.PASS);
            // The replay command is not wrapped, as it has to survive copying.
            assertThat(ran.out().lines())
                    .as("%s", file)
                    .allMatch(line ->
                            line.length() <= Wrap.WIDTH || line.matches("  pagetwin replay --(kernel|linux) .*"));
            assertThat(ran.out())
                    .contains(
                            file.getParent().endsWith("syscalls")
                                    ? List.of("Legend:")
                                    : List.of("Steps", "State changes"))
                    .doesNotContain("\u001b", "On replay, ");
            assertThat(JsonParser.parseString(Ran.of("show", file, "--json").out())
                            .isJsonObject())
                    .isTrue();
        }
    }

    @Test
    void listsHaveEverything() {
        assertThat(list("bugs")).hasSize(SeededBugs.ALL.size());
        assertThat(list("calls")).hasSize(CallType.values().length);
        assertThat(Ran.of("list", "calls").out())
                .contains("prot=rw|ro|none", "tag=0..15: the MTE tag", "munlock, see munlock(2)\n  unlocks pages");
        assertThat(list("promises")).hasSize(Promise.ALL.size() + RuleRow.ALL.size());
        assertThat(Ran.of("list", "promises").words())
                .contains(
                        "exec ThreadAbi.STATE abi.exec",
                        "store-only ThreadAbi.ACCESS abi.store-only",
                        "lacks FEAT_MTE_STORE_ONLY");
        assertThat(list("ops")).hasSize(Ops.KINDS.size());
        assertThat(list("invariants")).hasSizeGreaterThan(Invariants.ALL.size() + Monitors.ALL.size());
        assertThat(Ran.of("list", "invariants").words())
                .contains(
                        "checked by --design, --source, --linux; on kernels on the state after each call",
                        "not on kernels: no kernel has dynamic tag storage",
                        "NoLostDirtyBit (monitor)");
        assertThat(list("presets"))
                .hasSize(Stream.concat(Presets.exhaustible().stream(), Presets.DEFAULT.stream())
                        .distinct()
                        .toList()
                        .size());
        assertThat(list("features")).hasSize(Features.ALL.size());
        assertThat(Ran.of("list", "bugs").out())
                .contains(SeededBugs.ALL.stream().map(SeededBug::id).toList());
    }

    private static JsonArray list(String command) {
        Ran text = Ran.of("list", command);
        assertThat(text.code()).isZero();
        assertThat(text.out().lines()).isNotEmpty().allMatch(line -> line.length() <= Wrap.WIDTH);
        return JsonParser.parseString(Ran.of("list", command, "--json").out()).getAsJsonArray();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "check",
                "replay",
                "shrink",
                "show",
                "list",
                "setup",
                "completion",
            })
    void helpShowsAnExampleAndTheExitCodes(String command) {
        Ran ran = Ran.of((Object[]) (command + " --help").split(" "));
        assertThat(ran.code()).isZero();
        assertThat(ran.out()).contains("Example", "  pagetwin " + command, "Exit codes:");
        assertThat(ran.out().lines()).allMatch(line -> line.length() <= Wrap.WIDTH);
    }

    @Test
    void helpLeavesOutTheTargetOptionsThatACommandRejects() {
        assertThat(Ran.of("run", "--help").out())
                .contains("--patch=", "--design=")
                .doesNotContain("--strategy");
        assertThat(Ran.of("review", "--help").out()).doesNotContain("--design=", "--source");
        assertThat(Ran.of("list", "--help").out()).doesNotContain("--strategy", "--fail-fast");
        assertThat(Ran.of("check", "--help").out()).contains("--strategy", "--design=");
    }

    @Test
    void versionNamesTheProgram() {
        assertThat(Ran.of("--version").out()).startsWith("pagetwin ").contains("Java ");
    }

    @Test
    void topLevelHelpListsEveryCommand() {
        String help = Ran.of("help").out();
        assertThat(help.lines()
                        .filter(line -> line.matches("  [a-z]+  .*"))
                        .map(line -> line.strip().split(" ")[0]))
                .containsExactly(
                        "check",
                        "run",
                        "explore",
                        "replay",
                        "shrink",
                        "show",
                        "review",
                        "list",
                        "setup",
                        "completion",
                        "help");
    }

    @Test
    void eachRuleIsListedWithBugsThatExist() throws IOException {
        String cases = Files.readString(Path.of("../bench/kernel/cases.toml"));
        String listed = Ran.of("list", "promises").words();
        for (RuleRow rule : RuleRow.ALL) {
            assertThat(listed).contains(rule.name() + " " + rule.bug(), rule.inModel());
            assertThat(cases).containsPattern("\\[" + rule.bug() + "]\n(.+\n)*says = 'FAIL: .*" + rule.name());
            assertThat(rule.modelBug()).matches(bug -> bug.isEmpty() || SeededBugs.named(bug) != null);
        }
    }

    @Test
    void aWordSelectsCallsAndKeepsTheCommonArguments() {
        assertThat(Ran.of("list", "calls", "mte.").out())
                .containsSubsequence("mte.state", "|\n  preferred|", "every call", "fail-nth=")
                .doesNotContain("munlock");
    }
}
