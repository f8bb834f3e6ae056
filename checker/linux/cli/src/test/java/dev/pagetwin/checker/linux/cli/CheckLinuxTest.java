package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.linux.cli.FakeLinux.patch;
import static dev.pagetwin.checker.linux.cli.FakeLinux.seed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.fixture.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * {@code linux check --tree} and {@code linux explore --tree} from the patch to the exit code, on a tree that has a bug
 * of its own.
 */
@Tag("slow")
@Needs("patch")
class CheckLinuxTest {
    private static final String HARMLESS = "count(mm);";

    private static FakeLinux linux;

    @TempDir
    private Path directory;

    @BeforeAll
    static void createTree(@TempDir Path root) throws IOException {
        linux = new FakeLinux(root, "warning old_bug on mlock, mremap");
    }

    @AfterAll
    static void stop() throws IOException {
        linux.close();
    }

    /** Writes a regression test that triggers no bug, so the search has to find each bug itself. */
    @BeforeEach
    void writeRegressionTest() {
        Finding fixed = new Finding(
                Program.parse("setup; mmap; load"), new Failure(Failure.Kind.LOST_TAGS, "", 2, "none", "", null, 0));
        Output.write(directory.resolve("old/a.cex"), new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", fixed).print());
    }

    private CliRun check(String... patches) {
        Output.write(directory.resolve("series.mbox"), String.join("", patches));
        return checkAgain("--seed=1", "--threads=1");
    }

    private CliRun checkAgain(Object... options) {
        return linux.run(directory, "check", withUsual(options));
    }

    private static Object[] withUsual(Object... options) {
        Stream<String> usual = Stream.of("--patch=series.mbox", "--counterexamples=old", "--out=new", "--steps=4000");
        return Stream.concat(usual, Stream.of(options)).toArray();
    }

    @Test
    @Tag("nightly")
    void theReportIsTheSameWithAColdAWarmAndADamagedIndex() throws IOException {
        List<Path> others = linux.indexes();
        Output.write(
                directory.resolve("series.mbox"), patch("mm: count unmaps", "munmap", seed("count unmaps on munmap")));

        CliRun first = checkAgain("--threads=1", "--no-functional-change", "--append=new");
        assertThat(first.code()).as("%s", first).isEqualTo(ExitCode.FAIL);
        assertThat(first.words()).contains("unmaps in vmstat is +1, was 0");
        List<Path> added =
                linux.indexes().stream().filter(file -> !others.contains(file)).toList();
        assertThat(added).hasSize(1);
        assertThat(Files.readString(directory.resolve("new/pagetwin-report.txt"))
                        .replaceAll("\\s+", " "))
                .contains(
                        "rerun pagetwin linux check --tree",
                        "--append new",
                        "--steps 4000 --no-functional-change",
                        "seed 0")
                .doesNotContain("--cache", "files compiled");
        Path index = added.get(0);
        FileTime built = Files.getLastModifiedTime(index);

        assertThat(linux.spawn(directory, "check", withUsual("--threads=3", "--no-functional-change", "--append=new")))
                .isEqualTo(first);
        assertThat(Files.getLastModifiedTime(index)).isEqualTo(built);

        long size = Files.size(index);
        Files.writeString(index, "damaged");
        assertThat(checkAgain("--no-functional-change", "--append=new")).isEqualTo(first);
        assertThat(index).hasSize(size);
    }

    @Test
    void anEarlyFailureBuildsNoIndexAndIgnoresACachedOne() throws IOException {
        Path series = directory.resolve("series.mbox");
        String wrong = patch("mm: warn", "fork", seed("warning new_bug on fork"));
        List<Path> others = linux.indexes();
        Output.write(series, wrong);
        CliRun first = checkAgain("--append=early", "--verbose");
        assertThat(first.code()).as("%s", first).isEqualTo(ExitCode.FAIL);
        assertThat(first.words()).contains("without the base's index").doesNotContain("the rest, after a failure");
        assertThat(linux.indexes()).isEqualTo(others);

        Output.write(series, patch("mm: count forks", "fork", HARMLESS));
        assertThat(checkAgain("--append=early", "--verbose").words()).contains("with the base's index", "PASS: ");
        assertThat(linux.indexes()).hasSize(others.size() + 1);

        Output.write(series, wrong);
        assertThat(checkAgain("--append=early", "--verbose").out()).isEqualTo(first.out());
    }

    @Test
    void theReportDoesNotDependOnThePathOfTheCache(@TempDir Path root) throws IOException {
        Output.write(directory.resolve("series.mbox"), patch("mm: warn", "fork", seed("warning new_bug on fork")));
        Path report = directory.resolve("new/pagetwin-report.txt");
        try (FakeLinux moving = new FakeLinux(root, "")) {
            CliRun first = moving.run(directory, "check", withUsual("--fail-fast"));
            assertThat(first.code()).as("%s", first).isEqualTo(ExitCode.FAIL);
            String firstReport = Files.readString(report);

            moving.startNewCache("another/cache");
            assertThat(moving.run(directory, "check", withUsual("--fail-fast")).out())
                    .isEqualTo(first.out());
            assertThat(report).hasContent(firstReport);
        }
    }

    @Test
    void oneIndexServesEverySeedAndTheSeedDecidesTheStartStates() throws IOException {
        Output.write(directory.resolve("series.mbox"), patch("mm: count forks", "fork", HARMLESS));
        String byDefault = checkAgain("--verbose").words();
        List<Path> indexes = linux.indexes();
        String seeded = checkAgain("--verbose", "--seed=2").words();
        assertThat(byDefault).contains("seed 0");
        assertThat(linux.indexes()).isEqualTo(indexes);
        String covering = Pattern.compile("covering start states, of \\d+")
                .matcher(byDefault)
                .results()
                .findFirst()
                .orElseThrow()
                .group();
        assertThat(seeded).contains("seed 2", "covering start states").doesNotContain(covering);
    }

    @Test
    void theIndexSurvivesAMoveOfTheCounterexamples() throws IOException {
        Path file = Path.of(
                System.getProperty("pagetwin.root"),
                "checker/linux/counterexamples/syscalls/swapoff-restores-no-tags.cex");
        Output.write(directory.resolve("series.mbox"), patch("mm: count forks", "fork", HARMLESS));
        List<Integer> indexes = new ArrayList<>();
        for (String place : List.of("here", "there")) {
            Files.copy(file, Files.createDirectory(directory.resolve(place)).resolve("a.cex"));
            CliRun result = linux.run(
                    directory,
                    "check",
                    "--patch=series.mbox",
                    "--counterexamples=" + place,
                    "--out=new",
                    "--steps=2000");
            assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
            indexes.add(linux.indexes().size());
        }
        assertThat(indexes).containsOnly(indexes.get(0));
    }

    @Test
    void onlyTheChosenStrategyRunsAndItsFailureNamesIt() {
        Output.write(directory.resolve("series.mbox"), patch("mm: warn", "mmap", seed("warning new_bug on mlock")));
        CliRun result = checkAgain("--strategy=random", "--fail-fast", "--verbose");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words())
                .contains("Found by: random", "races, because of --strategy")
                .contains("It runs as init of a VM. A short one could not be tried: reproducer.c: does not compile")
                .containsPattern("random [\\d,]+ calls")
                .doesNotContainPattern("(directed|races) \\d");
    }

    @Test
    void anUnknownStrategyOrStateIsBadInput() {
        Output.write(directory.resolve("series.mbox"), patch("mm: count mappings", "mmap", HARMLESS));
        assertBadInput(checkAgain("--strategy=luck"), "--strategy: found luck, expected one of directed");
        assertBadInput(explore("--state=folio=round"), "--state:", "round", "expected");
        assertBadInput(explore("--state=folio=small,limit=empty-pool"), "do not go together");
    }

    private static void assertBadInput(CliRun result, String... message) {
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(result.err()).hasLineCount(1).contains(message);
    }

    private List<Path> written() {
        return Directories.filesBelow(directory.resolve("new")).stream()
                .filter(file -> file.toString().endsWith(".cex"))
                .toList();
    }

    @Test
    void harmlessPatchPassesAndTheBugOfTheBaseIsKnown() {
        Finding old = new Finding(
                Program.parse("setup pages=4; mmap; mlock; mremap to=2"),
                Failure.of(Failure.Kind.LOST_TAGS, 3, "none"));
        Output.write(directory.resolve("old/b.cex"), new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", old).print());
        CliRun result = check(patch("mm: count mappings", "mmap", HARMLESS));

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words())
                .containsPattern("known \\d failures? not blamed on the series")
                .doesNotContain("old_bug", "skipped")
                .containsPattern("raced in [1-9]\\d* states");
        assertThat(directory.resolve("new/pagetwin-report.txt"))
                .content()
                .containsIgnoringWhitespaces("WARNING in old_bug (same-on-base: the base fails in the same way)");
        assertThat(result.out()).endsWith("\nPASS: no new failure; 1 of 1 changed line ran; no behaviour change\n");
        assertThat(directory.resolve("new/pagetwin-report.txt"))
                .content()
                .contains("directed", "fault-injection", "races", "random", "start states", "left out")
                .containsPattern("(?s)\ntools +kernel:.*executor:.*plugin:.*QEMU 10")
                .containsPattern("transitions whose reads only the base can judge: \\d")
                .doesNotContainPattern("(?m)^(left out|searched) +\\d")
                .doesNotContain("changed branches");
    }

    @Test
    void theLastLineNamesAChangedBarrier() {
        Output.write(directory.resolve("series.mbox"), patch("mm: order", "mmap", "smp_rmb();"));
        CliRun result = linux.run(directory, "replay", "--patch=series.mbox", directory.resolve("old/a.cex"));
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.out()).endsWith("; memory ordering was not tested (smp_rmb)\n");
    }

    @Test
    void aCampaignResumesWithItsOwnSeed() {
        Output.write(directory.resolve("series.mbox"), patch("mm: count mappings", "mmap", HARMLESS));
        for (int run = 0; run < 2; run++) {
            CliRun result = checkAgain("--resume=campaign");
            assertThat(result.words()).containsPattern((run == 0 ? " 0" : " [1-9][\\d,]*") + " steps were saved");
            assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        }
    }

    @Test
    void aMissingFlushFailsAndShowsTheTlb() throws IOException {
        Output.write(directory.resolve("series.mbox"), patch("mm: flush less", "munmap", seed("no-flush on munmap")));
        CliRun result = checkAgain("--fail-fast", "--html=html");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words())
                .contains(
                        "FAIL: NoStaleTranslation in zap_one at call",
                        "1. a store clears the PTE of 0x7000 in ASID 4 page table: nothing; was frame 0x43201 dirty",
                        "2. no TLBI follows",
                        "3. the thread returns to user space");
        KernelCex cex = KernelCex.parse("", Files.readString(written().get(0)));
        assertThat(KernelCexPage.html(cex))
                .contains("<td>no TLBI follows</td><td>nothing</td>", "<b>stale</b> frame 0x43201 dirty");
        assertThat(directory.resolve("html/index.html")).content().contains("mm: flush less</span> FAIL");
        assertThat(directory.resolve(
                        "html/" + written().get(0).getFileName().toString().replace(".cex", ".html")))
                .content()
                .contains("mm: flush less: NoStaleTranslation", "Base and patch do not differ");
    }

    @Test
    void aBrokenInvariantFailsAtItsCall() {
        Output.write(directory.resolve("series.mbox"), patch("mm: keep tags", "munmap", seed("leaked-tags on munmap")));
        CliRun result = checkAgain("--fail-fast");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).containsPattern("FAIL: NoLeakedTagStorage at call \\d: swap slot 0:12");
    }

    @Test
    void bugOfOnePatchIsBlamedShrunkAndReplayed() throws IOException {
        String first = patch("mm: count mappings", "mmap", HARMLESS);
        Output.write(
                directory.resolve("series.mbox"),
                first
                        + patch("mm: uncharge less", "munmap", seed("leak 4 committed memory on fork, munmap"))
                        + patch("mm: count forks", "fork", HARMLESS));
        // A tenth of the default budget finds a leak after two calls only by chance.
        CliRun result = linux.run(
                directory, "check", "--patch=series.mbox", "--counterexamples=old", "--out=new", "--fail-fast");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words()).contains("leaked committed memory", "First failing patch: 2/3 mm: uncharge less");
        assertThat(written()).hasSize(1);
        Path cex = written().get(0);
        Program shrunk = KernelCex.parse("", Files.readString(cex)).finding().program();
        assertThat(shrunk.calls()).extracting(Call::type).containsExactly(CallType.FORK, CallType.MUNMAP);

        CliRun again = linux.run(directory, "replay", "--patch=series.mbox", cex);
        assertThat(again.code()).as("%s", again).isEqualTo(ExitCode.FAIL);
        assertThat(again.words()).contains("leaked committed memory");

        assertThat(replay(cex.toString().replace(".cex", ".txt")).words()).contains("FAIL: leaked committed memory");
        assertThat(linux.run(directory, "run", cex.toString().replace(".cex", ".c"))
                        .err())
                .hasLineCount(1)
                .contains("use pagetwin linux replay");

        Output.write(directory.resolve("first.patch"), first);
        CliRun without = linux.run(directory, "replay", "--patch=first.patch", cex);
        assertThat(without.code()).as("%s", without).isEqualTo(ExitCode.PASS);
    }

    private CliRun replay(Object... more) {
        return linux.run(
                directory,
                "replay",
                Stream.concat(Stream.of("--patch=series.mbox"), Stream.of(more)).toArray());
    }

    @Test
    void aSignalThatOnlyUncheckedProgramsGetFailsUnlessItIsIntended() {
        Output.write(
                directory.resolve("series.mbox"),
                patch("mm: reserve less", "fork", seed("sigbus on setup pool=tight, fork, store"))
                        + patch("mm: count", "mmap", HARMLESS));
        String options = "--patch=series.mbox --state=limit=empty-pool,sharing=forked --depth=1 --out=new";
        CliRun result = linux.run(directory, "explore", (Object[]) options.split(" "));
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words())
                .contains("First failing patch: 1/2")
                .endsWith("FAIL: found 1 new failure: spurious SIGBUS");

        Path cex = written().get(0);
        assertThat(replay(cex).code()).isEqualTo(ExitCode.FAIL);
        assertThat(linux.run(directory, "replay", cex).code()).isEqualTo(ExitCode.PASS);
        for (String baseline : List.of(" --record-baseline=intended", " --baseline=intended")) {
            CliRun accepted = linux.run(directory, "explore", (Object[]) (options + baseline).split(" "));
            assertThat(accepted.code()).as("%s", accepted).isEqualTo(ExitCode.PASS);
            assertThat(accepted.words()).endsWith("1 accepted by --baseline");
        }
    }

    @Test
    void theLogOfAPossibleSecurityBugOfTheBaseIsWithheld() {
        Finding old = new Finding(
                Program.parse("setup pages=4; mmap; mlock; mremap to=2"),
                Failure.of(Failure.Kind.LOST_TAGS, 3, "none"));
        Path cex = directory.resolve("base.cex");
        Output.write(cex, new KernelCex("0.0", FakeVm.PAGE_SIZE, "none", old).print());
        Output.write(directory.resolve("series.mbox"), patch("mm: count", "mmap", HARMLESS));
        assertThat(replay(cex, directory.resolve("old/a.cex")).words())
                .contains("the kernel log of a possible security bug")
                .doesNotContain("mremap");
        assertThat(replay("--gdb", "--before=4", cex).err()).contains("--before: found 4, expected a call from 1 to 3");
    }

    @Test
    void replayCountsAFailureThatTheFileDoesNotName() {
        Program race = Program.parse("setup; mmap; store data=1; madvise.pageout race=1 delay=10; madvise.cold; load");
        Path cex = directory.resolve("race.cex");
        Output.write(
                cex,
                new KernelCex(
                                "0.0",
                                FakeVm.PAGE_SIZE,
                                "none",
                                new Finding(race, Failure.of(Failure.Kind.LOST_TAGS, 5, "none")))
                        .print());
        Output.write(
                directory.resolve("series.mbox"),
                patch("mm: race", "mmap", seed("lost-data on madvise.pageout race=1, load")));
        assertThat(replay(cex).words()).contains("With another delay").endsWith("FAIL: found 1 new failure: lost data");
        assertThat(linux.run(directory, "replay", cex).words())
                .containsPattern("PASS: .*tried \\d+ other values of delay");
    }

    @Test
    void aKernelThatCannotForkFailsBeforeAnySearch() {
        CliRun result = check(
                patch("mm: refuse", "fork", seed("executor-error 12 fork on setup")),
                patch("mm: count", "mmap", HARMLESS));

        assertThat(result.words())
                .contains("First failing patch: 1/2")
                .contains("unknown, since the run ended at boot")
                .doesNotContain("fixed", "works only", "searched")
                .endsWith("FAIL: found 1 new failure: ENOMEM from the executor's fork");
    }

    @Test
    void aProgramThatEndsEarlyHasNoBehaviourChangeAndNoCost() {
        Output.write(
                directory.resolve("series.mbox"),
                patch("mm: decline", "fork", seed("executor-error 22 kill on fork, madvise.pageout")));

        assertThat(explore().words())
                .endsWith("FAIL: found 1 new failure: EINVAL from the executor's kill")
                .doesNotContain("end of the program");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            warning-in-read show on mmap       | while reading /.*FAIL: found 1 new failure: WARNING in show
            unreadable 5 /proc/meminfo on mmap | EIO from the executor's read of /proc/meminfo.*PASS: .*had 1 error
            late-error 12 swapoff on mmap      | ENOMEM from the executor's swapoff.*PASS: .*had 1 error
            """)
    void aLeakCheckDropsNoErrorAndNoWarning(String bug, String report) {
        Output.write(directory.resolve("series.mbox"), patch("mm: count", "mmap", seed(bug)));

        assertThat(replay(directory.resolve("old/a.cex")).words()).containsPattern(report);
    }

    @Test
    void aCounterThatIsUnreadableFromTheStartFails() {
        assertThat(check(patch("mm: count", "mmap", seed("refuses /proc/slabinfo")))
                        .words())
                .endsWith("FAIL: found 1 new failure: EINVAL from the executor's read of /proc/slabinfo");
    }

    @Test
    void aRemovedKnobIsNamedAndDoesNotFail() {
        Output.write(directory.resolve("series.mbox"), patch("mm: drop a knob", "mmap", seed("lacks /sys/knob")));

        CliRun result = replay(directory.resolve("old/a.cex"));

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("write to /sys/knob: only the base has that file");
    }

    private CliRun explore(Object... options) {
        return linux.run(
                directory,
                "explore",
                Stream.concat(
                                Stream.of("--patch=series.mbox", "--state=default", "--depth=1", "--out=new"),
                                Stream.of(options))
                        .toArray());
    }

    @Test
    void behaviourChangeInformsUnlessNoneIsClaimed() throws IOException {
        Output.write(
                directory.resolve("series.mbox"),
                patch("mm: count forks", "fork", seed("count forks on fork"))
                        + patch("mm: unmap slowly", "munmap", seed("slow 20000 on munmap")));

        CliRun informed = explore("--html=report");
        assertThat(informed.code()).as("%s", informed).isEqualTo(ExitCode.PASS);
        assertThat(informed.words())
                .contains("changed after fork in state default, forks in vmstat is +1, was 0; 1 transition")
                .contains("their lines that ran in the last call are from 1/2 mm: count forks")
                .endsWith("2 of 2 changed lines ran; 1 behaviour change");
        assertThat(written()).hasSize(1);
        Path cex = written().get(0);
        assertThat(replay(cex).words())
                .contains("forks in vmstat is +1, and 0 on the base")
                .endsWith("1 behaviour change");
        assertThat(replay(cex, "--no-functional-change").code()).isEqualTo(ExitCode.FAIL);
        assertThat(linux.run(directory, "replay", cex).words())
                .contains("PASS: forks in vmstat is 0; the file says: is +1, was 0");
        assertThat(LinuxCli.of("show", cex).words())
                .contains("changed forks in vmstat")
                .doesNotContain("FAIL");
        assertThat(Files.readString(directory.resolve("report/index.html")))
                .contains("States and calls", "munmap mm\\u003dA va\\u003d3");

        CliRun strict = explore("--no-functional-change", "--json");
        assertThat(strict.code()).as("%s", strict).isEqualTo(ExitCode.FAIL);
        assertThat(strict.out()).contains("behaviourChanges", "behaviour change: forks in vmstat");

        Output.write(directory.resolve("intended"), "behaviour change: forks in vmstat\n");
        assertThat(explore("--no-functional-change", "--baseline=intended").code())
                .isEqualTo(ExitCode.PASS);
    }

    @Test
    void aFailureThatTheBaselineAcceptsDoesNotEndTheSearch() {
        Output.write(
                directory.resolve("series.mbox"),
                patch("mm: warn", "mmap", seed("warning intended on mmap map=shared")));
        CliRun failed = explore("--json");
        assertThat(failed.code()).as("%s", failed).isEqualTo(ExitCode.FAIL);
        Output.write(
                directory.resolve("intended"),
                failed.out().replaceFirst("(?s).*\"signature\": \"(WARNING[^\"]*).*", "$1\n"));
        CliRun accepted = explore("--baseline=intended", "--json");
        assertThat(accepted.code()).as("%s", accepted).isEqualTo(ExitCode.PASS);
        assertThat(accepted.words()).contains("every call, to depth 1");
    }

    @Test
    void reportOfASearchLeavesOutACrashOfTheBase() throws IOException {
        Output.write(directory.resolve("series.mbox"), patch("mm: count forks", "fork", HARMLESS));
        CliRun result =
                linux.run(directory, "explore", "--patch=series.mbox", "--state=default", "--out=new", "--html=report");

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).endsWith("no behaviour change");

        assertThat(directory.resolve("new/pagetwin-report.txt"))
                .content()
                .containsPattern("bugs of the base ended \\d+ transitions")
                .contains("no file is written for a known failure", "failed transitions in the HTML");
        String page = Files.readString(directory.resolve("report/index.html"));
        JsonObject data =
                JsonParser.parseString(page.split("id=\"data\">|</script>")[1]).getAsJsonObject();
        Map<Boolean, Set<String>> callsByLocked = new HashMap<>();
        for (JsonElement state :
                data.getAsJsonArray("tables").get(0).getAsJsonObject().getAsJsonArray("states")) {
            JsonArray cells = state.getAsJsonObject().getAsJsonArray("transitions");
            boolean locked = state.getAsJsonObject().get("steps").toString().contains("mlock");
            for (int i = 0; i < cells.size(); i += 3) {
                String call = data.getAsJsonArray("texts")
                        .get(cells.get(i).getAsInt())
                        .getAsString();
                callsByLocked.computeIfAbsent(locked, _ -> new HashSet<>()).add(call.split(" ")[0]);
            }
        }
        assertThat(callsByLocked.get(false)).contains("mremap");
        assertThat(callsByLocked.get(true)).contains("munlock").doesNotContain("mremap");
    }

    @Test
    void patchThatNeverRanIsInconclusive() {
        CliRun result = check(patch("mm: count nothing", "unused", HARMLESS));

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words())
                .contains("never ran: mm/unused.c:5")
                .endsWith("INCONCLUSIVE: the changed function do_unused() never ran");
    }

    @Test
    void aCounterexamplePassesWithACorrectedSeriesThatItDoesNotCover() {
        Output.write(directory.resolve("series.mbox"), patch("mm: count nothing", "unused", HARMLESS));
        CliRun result = replay(directory.resolve("old/a.cex"));
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("0 of 1 changed line ran");
        assertThat(replay("--fail-under=75", directory.resolve("old/a.cex")).code())
                .isEqualTo(ExitCode.INCONCLUSIVE);
    }

    @Test
    void aBugOfTheBaseThatNeedsOneCallFewerIsInNoOutput() {
        Output.write(
                directory.resolve("series.mbox"), patch("mm: lock early", "mmap", seed("warning old_bug on mremap")));
        CliRun result = explore("--html=new/html", "--sarif=" + directory.resolve("sarif"), "--verbose");
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(result.words())
                .contains("with one call added, dropped or moved", "may be a security bug")
                .doesNotContain("mremap mm", "reproducer");
        assertThat(directory.resolve("sarif")).content().doesNotContain("mremap mm");
        assertThat(Directories.filesBelow(directory.resolve("new")))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(file).content().doesNotContain("mremap mm"));
    }

    @Test
    void aNewBugWithTheTitleOfAnOldOneFails() {
        Output.write(directory.resolve("series.mbox"), patch("mm: warn", "fork", seed("warning old_bug on fork")));
        CliRun result = checkAgain("--fail-fast");
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(written()).hasSize(1);
    }

    @Test
    void aPatchThatChangesLockingAlsoRunsWithLockdep() throws IOException {
        CliRun result = check(patch(
                "mm: invert", "fork", "spin_lock(ptl); splat(\"warning inversion on fork after soft-offline\");"));
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.FAIL);
        assertThat(result.words())
                .contains("WARNING in inversion", "Found by: lockdep", "because of spin_lock() in mm/fork.c");
        Path cex = written().get(0);
        assertThat(Files.readString(cex)).contains("--lockdep", "soft-offline");
        assertThat(replay("--lockdep", cex).code()).isEqualTo(ExitCode.FAIL);
        for (CliRun unchecked : List.of(replay(cex), checkAgain("--no-lockdep"))) {
            assertThat(unchecked.code()).as("%s", unchecked).isEqualTo(ExitCode.PASS);
            assertThat(unchecked.words()).endsWith("lock order was not checked");
        }
        assertBadInput(checkAgain("--no-lockdep", "--debug"), "cannot be used with --debug");
    }

    @Test
    void correctLockingPassesWithLockdepAndNeedsNoSecondIndex() throws IOException {
        CliRun result = check(patch("mm: lock", "fork", "spin_lock(ptl);"));
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.words()).contains("with it, 1 of 1 changed line ran").doesNotContain("lockdep, although");
        assertThat(linux.indexes())
                .allSatisfy(index -> assertThat(index.getParent().resolveSibling("config"))
                        .content()
                        .doesNotContain("PROVE_LOCKING"));
    }

    @Test
    void aReportOfLockdepOnTheBaseIsNamedInThePass(@TempDir Path root) throws IOException {
        Output.write(directory.resolve("series.mbox"), patch("mm: lock", "fork", "spin_lock(ptl);"));
        try (FakeLinux warning = new FakeLinux(root, "")) {
            Output.write(root.resolve("linux/mm/old.c"), "splat(\"warning old_inversion on soft-offline\");\n");
            // The search with lockdep gets a third of the steps, and shrinking the base's report takes 600 of them.
            CliRun result = warning.run(
                    directory, "check", "--patch=series.mbox", "--counterexamples=old", "--out=new", "--steps=6000");
            assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
            assertThat(result.words()).contains("WARNING in old_inversion", "lock order was not checked in programs");
        }
    }
}
