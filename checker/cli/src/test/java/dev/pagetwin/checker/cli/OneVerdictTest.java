package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

import dev.pagetwin.checker.cli.serve.LivePage;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.checker.linux.cli.serve.WholeCalls;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.cex.Printer;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.check.FileCheck;
import dev.pagetwin.checker.litmus.check.LitmusDesigns;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.random.BatchWorkers;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;

/** The same steps on the same design get the same verdict from every front end that can express them. */
class OneVerdictTest {
    /**
     * The files of these seeded bugs end at a choice that is legal there: all but the last leave out the zeroing or saving of tags that are
     * zero anyway, and the last reserves tag storage late. {@code BugsByRefinementTest} shows the steps on which each does harm.
     */
    private static final Set<String> LEGAL_ON_THEIR_OWN_STEPS = Set.of(
            "adi-save-does-nothing",
            "collapse-flags-a-hole",
            "copy-flags-untagged-page",
            "mprotect-only-sets-flag",
            "new-page-keeps-tags",
            "tag-init-does-not-zero",
            "tagstorage-v2-past-the-end");

    @TempDir
    private static Path classes;

    private static URLClassLoader examples;

    @TempDir
    private Path temp;

    @BeforeAll
    static void compileTheExamples() throws IOException {
        Map<String, String> sources = new HashMap<>();
        for (String name : List.of("ByAddress", "BySlot", "FoldOnMap", "CountedBlocks")) {
            sources.put(name, CompiledDesigns.example(name));
        }
        CompiledDesigns.compile(classes, sources);
        examples = new URLClassLoader(new URL[] {classes.toUri().toURL()}, OneVerdictTest.class.getClassLoader());
    }

    @AfterAll
    static void closeTheExamples() throws IOException {
        examples.close();
    }

    static Stream<String> seededBugs() {
        return SeededBugs.ALL.stream().map(SeededBug::id);
    }

    @ParameterizedTest
    @MethodSource("seededBugs")
    @Tag("slow")
    void aSeededBugOnItsOwnSteps(String id) throws Exception {
        SeededBug bug = SeededBugs.named(id);
        assertAll(
                verdictsOfCounterexample(bug.file(), bug.design()),
                LEGAL_ON_THEIR_OWN_STEPS.contains(id) ? Verdict.PASS : Verdict.FAIL);
        assertAll(verdictsOfCounterexample(bug.file(), Designs.reference()), Verdict.PASS);
    }

    @ParameterizedTest
    @CsvSource({
        "example.ByAddress, adi-zap-leaks-tags, FAIL",
        "example.BySlot, unuse-forgets-restore, PASS",
        "outside.TagDesigns$NeverFrees, unuse-forgets-restore, FAIL",
        "outside.TagDesigns$Pooled, unuse-forgets-restore, PASS",
        "example.FoldOnMap, set-keeps-cont, PASS",
        "example.CountedBlocks, tagstorage-v2-past-the-end, PASS",
        "outside.CacheDesigns$NeverCleansTags, tagstorage-v2-past-the-end, FAIL"
    })
    @Tag("slow")
    void aUsersDesignOnACounterexample(String name, String bug, Verdict expected) throws Exception {
        CliRun.committed(temp, bug);
        Verdict ofContract = ofJunit(contract(name)::fixedCounterexamplesPass);
        Map<String, Verdict> verdicts =
                verdictsOfCounterexample(SeededBugs.named(bug).file(), UserDesign.of(examples.loadClass(name)));
        verdicts.put("LockstepContract", ofContract);
        assertAll(verdicts, expected);
    }

    /** No line reads a page back or frees all, so each failure is the cleanup's. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            example.ByAddress                    | mmap len=2 mte=yes; store len=2 data=1; stg len=2 tag=7; madvise.pageout len=2; munmap | FAIL
            example.BySlot                       | mmap len=2 mte=yes; store len=2 data=1; stg len=2 tag=7; madvise.pageout len=2; munmap | PASS
            outside.TagDesigns$NeverFrees        | mmap map=shared mte=yes; store data=1; stg tag=7; madvise.pageout; munmap              | FAIL
            outside.TagDesigns$SkipsZero         | mmap map=shared mte=yes; store data=1; stg tag=7; madvise.pageout; munmap              | PASS
            outside.CacheDesigns$NeverCleansTags | mmap mte=yes; stg tag=7                                                                | FAIL
            outside.SizeDesigns$ReservesLate     | mmap mte=yes; stg tag=7                                                                | PASS
            """)
    @Tag("slow")
    void aUsersDesignOnALitmusTest(String name, String calls, Verdict expected) throws Exception {
        Design design = UserDesign.of(examples.loadClass(name));
        Path file = Files.writeString(temp.resolve("test.litmus"), calls.replace("; ", "\n"));
        Litmus test = LitmusFiles.read(file);
        SizedRun run = new CaseRunner(design, Compare.REFINEMENT)
                .example(test, test.cases().get(0));
        List<Op> beforeTheFailure = run.ops().subList(0, run.ops().size() - (expected == Verdict.FAIL ? 1 : 0));

        Map<String, Verdict> verdicts = verdictsOfSteps(run.bounds(), beforeTheFailure, design);
        LitmusDesigns.Judged judged = new LitmusDesigns.Judged(name, design, Compare.REFINEMENT);
        verdicts.put(
                "litmus test",
                new LitmusDesigns(List.of(judged), context(Progress.NONE, Stop.NEVER))
                        .run(List.of(test))
                        .verdict());
        verdicts.put("live page", failsIf(LivePage.showsFailure(WholeCalls.opening(file, design, Compare.REFINEMENT))));
        verdicts.put("LockstepContract", ofJunit(contract(name)::litmusTestsPass));
        assertAll(verdicts, expected);
    }

    @Test
    void aFailureInTheCleanupShowsItsSteps() {
        CliRun replay = CliRun.of("replay", "adi-zap-leaks-tags", "--design=example.ByAddress", "--classpath", classes);
        assertThat(replay.code()).isEqualTo(ExitCode.FAIL);
        assertThat(replay.words()).contains("NoLeakedTagStorage", "The others are from the cleanup", "reclaim.putback");
    }

    @Test
    void aFileThatDoesNotTestTheDesignIsAReportedSkip() throws Exception {
        CliRun.committed(temp, "unuse-forgets-restore");
        String[] report = {"INCONCLUSIVE: no test ran", "SKIP: there are no contpte blocks"};
        assertThat(CliRun.of("replay", temp, "--design=example.FoldOnMap", "--classpath", classes)
                        .words())
                .contains(report);
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream original = System.out;
        System.setOut(new PrintStream(printed, /* autoFlush= */ true));
        try {
            assertThatThrownBy(contract("example.FoldOnMap")::fixedCounterexamplesPass)
                    .isInstanceOf(TestAbortedException.class)
                    .hasMessageContainingAll(report);
        } finally {
            System.setOut(original);
        }
        assertThat(printed.toString())
                .as("Maven does not print the reason for a skip")
                .contains(report);
    }

    @Test
    void aUsersFileWithoutItsDesignIsBadInput() throws IOException {
        Path test = Files.writeString(temp.resolve("zap.litmus"), "mmap mte=yes\nstg tag=7\nmadvise.pageout\nmunmap\n");
        CliRun.of("run", test, "--design=example.ByAddress", "--classpath", classes, "--out", temp);
        CliRun replay = CliRun.of("replay", temp);
        assertThat(replay.code()).isEqualTo(ExitCode.BAD_INPUT);
        assertThat(replay.err()).hasLineCount(1).contains("the design by-address is not built in", "--design");
        assertThat(replay.out()).isEmpty();
    }

    /** A class with the name of a built-in design. */
    public static final class MteSlab extends MteSwapTags {}

    @Test
    void aUsersFileNeverNamesABuiltInDesign() throws DesignException {
        assertThat(DesignField.of(UserDesign.of(MteSlab.class))).isEqualTo("my-mte-slab");
    }

    private static void assertAll(Map<String, Verdict> byFrontEnd, Verdict expected) {
        assertThat(byFrontEnd.values()).as("%s", byFrontEnd).containsOnly(expected);
    }

    private Map<String, Verdict> verdictsOfCounterexample(Path file, Design design) throws Exception {
        Counterexample cex = Counterexamples.load(file);
        Map<String, Verdict> verdicts = new TreeMap<>();
        verdicts.put("replay", ofFile(file, design));
        verdicts.put("live page", failsIf(LivePage.showsFailure(file, design, Compare.REFINEMENT)));
        // The other front ends cannot ask for a search of all ways to finish.
        if (cex.compare() != Compare.PROGRESS) {
            verdicts.putAll(verdictsOfSteps(
                    cex.bounds().withProfile(design.profile(cex.bounds().profile())), cex.allOps(), design));
        }
        return verdicts;
    }

    private Map<String, Verdict> verdictsOfSteps(Bounds bounds, List<Op> ops, Design design) throws Exception {
        Map<String, Verdict> verdicts = new TreeMap<>();
        verdicts.put("step file", ofFile(stepFile(bounds, ops, design), design));
        Preset preset = new Preset("steps", "given steps", bounds, Preset.MORE, Set.of());
        RunSchedule schedule =
                new RunSchedule(design, Compare.REFINEMENT, List.of(preset), List.of(new SeededBugRun(preset, ops)));
        verdicts.put(
                "random search",
                failsIf(new RandomSearch(schedule, BatchWorkers.threads(1)).run(1, Limit.ofSteps(0), Progress.NONE)
                        != null));
        verdicts.put("jqwik chain", failsIf(Jqwik.chainFails(design, DesignPresets.fitting(preset, design), ops)));
        return verdicts;
    }

    private Path stepFile(Bounds bounds, List<Op> ops, Design design) throws IOException {
        List<String> lines = new ArrayList<>(
                List.of("bounds " + Printer.bounds(bounds), "profile " + Printer.profile(bounds.profile())));
        for (Counterexample.Step step : Counterexample.steps(Run.of(bounds, design, Compare.REFINEMENT, ops))) {
            lines.add(lines.size() - 1 + " " + OpText.of(step.op()) + " = "
                    + step.result().text());
        }
        return Files.write(temp.resolve("test.steps"), lines);
    }

    /** An interrupt once the file has begun saves the time for shrinking. */
    private Verdict ofFile(Path file, Design design) {
        AtomicBoolean hasBegun = new AtomicBoolean();
        RunContext context = context((activity, done, total) -> hasBegun.set(true), hasBegun::get);
        return new FileCheck(design, Compare.REFINEMENT, context)
                .run(List.of(file))
                .tests()
                .get(0)
                .verdict();
    }

    private RunContext context(Progress progress, Stop stop) {
        return new RunContext(
                Budget.DEFAULT, 0, null, temp, /* html= */ false, progress, stop, Baseline.NONE, error -> fail(error));
    }

    private static Verdict ofJunit(ThrowingCallable test) {
        Throwable thrown = catchThrowable(test);
        return thrown == null
                ? Verdict.PASS
                : Verdict.valueOf(thrown.getMessage().split(":")[0]);
    }

    private static Verdict failsIf(boolean failed) {
        return failed ? Verdict.FAIL : Verdict.PASS;
    }

    private LockstepContract contract(String name) throws ClassNotFoundException {
        Class<? extends DesignHooks> design = examples.loadClass(name).asSubclass(DesignHooks.class);
        return new LockstepContract() {
            @Override
            protected Class<? extends DesignHooks> design() {
                return design;
            }

            @Override
            protected Path counterexamples() {
                return temp;
            }

            @Override
            protected Path litmusTests() {
                return temp;
            }

            @Override
            protected Path reports() {
                return temp;
            }
        };
    }
}
