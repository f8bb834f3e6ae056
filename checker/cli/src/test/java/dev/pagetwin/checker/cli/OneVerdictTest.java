package dev.pagetwin.checker.cli;

import static dev.pagetwin.checker.cli.FrontEnds.assertAll;
import static dev.pagetwin.checker.cli.FrontEnds.ofJunit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.design.UserDesign;
import dev.pagetwin.checker.jqwik.DiscardOutput;
import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;

/** The same steps on the same design get the same verdict from every front end that can express them. */
@ExtendWith(DiscardOutput.class)
class OneVerdictTest {
    /**
     * The files of these seeded bugs end at a choice that is legal there: all but the last leave out the zeroing or
     * saving of tags that are zero anyway, and the last reserves tag storage late. {@code BugsByRefinementTest} shows
     * the steps on which each does harm.
     */
    private static final Set<String> LEGAL_ON_THEIR_OWN_STEPS = Set.of(
            "adi-save-does-nothing",
            "collapse-flags-a-hole",
            "copy-flags-untagged-page",
            "mprotect-only-sets-flag",
            "new-page-keeps-tags",
            "tag-init-does-not-zero",
            "tagstorage-v2-past-the-end");

    private static final String[] UNJUDGED = {"leaks in groups cannot be judged", "public void leakedTags("};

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
                new FrontEnds(temp).verdictsOfCounterexample(bug.file(), bug.design()),
                LEGAL_ON_THEIR_OWN_STEPS.contains(id) ? Verdict.PASS : Verdict.FAIL);
        assertAll(new FrontEnds(temp).verdictsOfCounterexample(bug.file(), Designs.reference()), Verdict.PASS);
    }

    @ParameterizedTest
    @CsvSource({
        "example.ByAddress, adi-zap-leaks-tags, FAIL",
        "outside.StoreDesigns$KeepsAfterZap, unuse-forgets-restore, FAIL",
        "outside.StoreDesigns$CheckedSlab, adi-zap-leaks-tags, PASS",
        "example.BySlot, unuse-forgets-restore, PASS",
        "outside.TagDesigns$NeverFrees, unuse-forgets-restore, FAIL",
        "outside.StoreDesigns$ShuffledFreeList, unuse-forgets-restore, PASS",
        "example.FoldOnMap, set-keeps-cont, PASS",
        "example.CountedBlocks, tagstorage-v2-past-the-end, PASS",
        "outside.CacheDesigns$NeverCleansTags, tagstorage-v2-past-the-end, FAIL"
    })
    @Tag("slow")
    void aUsersDesignOnACounterexample(String name, String bug, Verdict expected) throws Exception {
        CliRun.committed(temp, bug);
        Verdict ofContract = ofJunit(contract(name)::fixedCounterexamplesPass);
        Map<String, Verdict> verdicts = new FrontEnds(temp)
                .verdictsOfCounterexample(SeededBugs.named(bug).file(), UserDesign.of(examples.loadClass(name)));
        verdicts.put("LockstepContract", ofContract);
        assertAll(verdicts, expected);
    }

    @Test
    @Tag("slow")
    void leaksThatCannotBeJudgedAreInconclusiveInEachCommand() throws Exception {
        String design = "--design=outside.StoreDesigns$GroupsStay";
        Path steps = Files.writeString(temp.resolve("swap.steps"), CompiledDesigns.SWAP_OUT.replace("; ", "\n"));
        Path xml = temp.resolve("results.xml");
        for (CliRun run : List.of(
                CliRun.of("check", design, "--preset=swap", "--steps=20000", "--junit-xml", xml, "--out", temp),
                CliRun.of("explore", design, "--preset=swap", "--out", temp),
                CliRun.of("replay", design, "unuse-forgets-restore"),
                CliRun.of("replay", design, steps, "--json"))) {
            assertThat(run.words()).contains(UNJUDGED);
            assertThat(run.code()).as("%s", run).isEqualTo(ExitCode.INCONCLUSIVE);
        }
        assertThat(Files.readString(xml)).contains("<error").contains(UNJUDGED);
        CliRun shown = CliRun.of("show", design, steps);
        assertThat(shown.words()).contains("# INCONCLUSIVE").contains(UNJUDGED);
        assertThat(shown.code()).isZero();
    }

    @Test
    @Tag("slow")
    void aLeakThatCannotBeJudgedEndsTheCheckWithAFileToReplay() throws Exception {
        String design = "--design=outside.QueryDesigns$IgnoresQuota";
        String write = "quota was last written at QueryDesigns.java:";
        CliRun check = CliRun.of("check", design, "--preset=swap", "--steps=1000000000", "--out", temp);
        assertThat(check.code()).as("%s", check).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(check.words()).contains(write).doesNotContain("within the budget");

        Path file;
        try (Stream<Path> files = Files.list(temp)) {
            file = files.filter(path -> path.toString().endsWith(".steps"))
                    .findFirst()
                    .orElseThrow();
        }
        assertThat(check.words()).contains(file.getFileName().toString());
        CliRun replay = CliRun.of("replay", design, file);
        assertThat(replay.code()).as("%s", replay).isEqualTo(ExitCode.INCONCLUSIVE);
        assertThat(replay.words()).contains("leaks in quota cannot be judged", write);
    }

    @Test
    @Tag("slow")
    void leaksThatCannotBeJudgedFailAContract() throws Exception {
        CliRun.committed(temp, "unuse-forgets-restore");
        assertThatThrownBy(contract("outside.StoreDesigns$GroupsStay")::fixedCounterexamplesPass)
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("INCONCLUSIVE")
                .hasMessageContainingAll(UNJUDGED);
    }

    /**
     * The exhaustive search is skipped if the states cannot be copied or are endless, but not for a bug of the design.
     */
    @ParameterizedTest
    @CsvSource({"SaveThrows, INCONCLUSIVE", "Appends, INCONCLUSIVE", "KeepsAfterZap, FAIL"})
    @Tag("slow")
    void aBugDoesNotSkipTheExhaustiveSearch(String name, Verdict expected) throws Exception {
        assertThatThrownBy(contract("outside.StoreDesigns$" + name)::everyStateAgrees)
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith(expected.name());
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
        String[] report = {"INCONCLUSIVE: no test ran", "SKIP: the design needs a machine with contpte blocks"};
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
        Path steps = Files.writeString(
                temp.resolve("zap.steps"),
                "mmap mte=yes\nfault\nstg tag=7\nreclaim.add-to-swap\nreclaim.unmap\nmunmap\nfinish\n");
        Path found = temp.resolve("found");
        CliRun.of("replay", steps, "--design=example.ByAddress", "--classpath", classes, "--out", found);

        CliRun replay = CliRun.of("replay", found);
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
            protected Path reports() {
                return temp;
            }
        };
    }
}
