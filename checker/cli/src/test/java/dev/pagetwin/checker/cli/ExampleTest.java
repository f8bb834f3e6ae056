package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.cli.pages.MarkdownPages;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.jqwik.Breakpoint;
import dev.pagetwin.checker.jqwik.DiscardOutput;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.design.CompiledDesigns;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.impl.arch.ArchHooks;
import example.SlotTags;
import example.StaticCounter;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import net.jqwik.api.Example;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import outside.FewSlots;

/** Tests the template project {@code checker/example}. */
class ExampleTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root", ".."));
    private static final Path EXAMPLE = ROOT.resolve("checker/example");
    private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

    @TempDir
    private static Path classes;

    @BeforeAll
    static void compiles() throws IOException {
        try (Stream<Path> files = Files.walk(EXAMPLE.resolve("src"))) {
            List<String> args = Stream.concat(
                            Stream.of("-d", classes.toString(), "-cp", System.getProperty("java.class.path")),
                            files.map(Path::toString).filter(name -> name.endsWith(".java")))
                    .toList();
            int code = ToolProvider.getSystemJavaCompiler().run(null, null, null, args.toArray(String[]::new));
            assertThat(code).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"randomRunsAgree", "seededBugsAreAbsent"})
    @Tag("slow")
    void theContractFailsAndThePrintedCommandReplaysIt(String test, @TempDir Path temp) throws Exception {
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, ExampleTest.class.getClassLoader())) {
            assertThatItsCommandReplays(Jqwik.run(loader.loadClass("example.ByAddressTest"), test, temp)
                    .failure());
        }
    }

    @Test
    void aPropertyWithoutSwapPassesAndNamesTheUnmetCondition(@TempDir Path temp) throws Exception {
        CompiledDesigns.compile(temp, Map.of("BySlot", CompiledDesigns.example("BySlot"), "NoSwapTest", """
                import dev.pagetwin.checker.jqwik.LockstepChains;
                import dev.pagetwin.checker.model.twin.Twin;
                import net.jqwik.api.*;
                import net.jqwik.api.state.ActionChain;
                class NoSwapTest {
                    @Property(tries = 20) void follows(@ForAll("chains") ActionChain<Twin> chain) { chain.run(); }
                    @Provide Arbitrary<ActionChain<Twin>> chains() {
                        return LockstepChains.of(example.BySlot.class).only("mmap", "fault", "stg");
                    }
                }
                """));
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {temp.toUri().toURL()}, getClass().getClassLoader())) {
            Jqwik.Result result = Jqwik.run(loader.loadClass("NoSwapTest"), "follows", temp);
            assertThat(result.failure()).isNull();
            assertThat(result.printed()).containsIgnoringWhitespaces("not tested", "@Sometimes SavesTags");
        }
    }

    /** The design has several bugs, and a random seed may find any of them. */
    private static void assertThatItsCommandReplays(String failure) {
        assertThat(failure).startsWith("ByAddress: ").contains("\n> ");
        String command = failure.split("to replay: ")[1].lines().findFirst().orElseThrow();
        // The launcher would build the jar. ArchiveIT pastes such a line into a shell.
        String launcher = command.split(" replay ")[0];
        assertThat(Path.of(launcher.replace("'", "")))
                .isEqualTo(ROOT.toAbsolutePath().normalize().resolve("checker/pagetwin"));
        List<String> words = new ArrayList<>();
        WORD.matcher(command.substring(launcher.length()))
                .results()
                .forEach(word -> words.add(word.group().replace("'", "")));
        assertThat(Path.of(words.get(1)))
                .as("a path that works in any directory")
                .isAbsolute();
        CliRun replayed = CliRun.of(words.toArray());
        assertThat(replayed.code()).as("%s", replayed).isEqualTo(ExitCode.FAIL);
        assertThat(replayed.words())
                .contains(failure.replaceFirst("(?s).*?(step \\d+ breaks \\w+).*", "$1"), "ByAddress.java:");
    }

    @Test
    void theManualShowsThePropertyAndItsShrunkFailure(@TempDir Path temp) throws Exception {
        String page = "checker/docs/test-a-design.md";
        String shownSource = Files.readString(ROOT.resolve(page)).replaceFirst("(?s).*?```java\n(.*?)```.*", "$1");
        assertThat(EXAMPLE.resolve("src/test/java/example/ByAddressPropertyTest.java"))
                .content()
                .containsIgnoringWhitespaces(shownSource);
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, ExampleTest.class.getClassLoader())) {
            Class<?> test = loader.loadClass("example.ByAddressPropertyTest");
            String failure = Jqwik.run(test, "followsTheSpecification", temp).failure();
            assertThat(failure + "\n").matches(MarkdownPages.shownIn(page, "-Dtest=ByAddressPropertyTest"));
            assertThat(failure)
                    .containsPattern(
                            "not freed\\Rlast write of the leaked saved\\S+: ByAddress.java:\\d+, in step \\d+\\R");
            assertThatItsCommandReplays(failure);
        }
    }

    @Test
    void aStepFileAndItsCounterexampleShowTheHooksAndOneHeadline(@TempDir Path temp) throws IOException {
        Path steps = Files.writeString(
                temp.resolve("leak.steps"),
                "profile device=sync slotcache=off\nmmap mte=yes\nfault\nreclaim.add-to-swap\nreclaim.unmap\nlazy-free.mark\nreclaim.writeback\n");
        CliRun run = CliRun.of("replay", steps, "--design", "example.ByAddress", "--classpath", classes, "--out", temp);
        Path file = CexFiles.listFilesBelow(temp).get(0);
        assertThat(List.of(run, CliRun.of("replay", file, "--design", "example.ByAddress", "--classpath", classes)))
                .allSatisfy(report -> assertThat(report.words())
                        .containsOnlyOnce("step 6 breaks")
                        .contains("ByAddress.java:", "oldPte=[swap s0 exclusive]) not implemented"));
    }

    @Test
    void aBreakpointInAHookIsFirstHitInTheStepsOfAReplayedFile() {
        String classpath = System.getProperty("java.class.path");
        assertThat(Breakpoint.firstStackIn(() -> CliRun.of(
                        "replay", "unuse-forgets-restore", "--design=outside.Watched", "--classpath", classpath)))
                .contains("CexFileReplayer")
                .doesNotContain("Inspector");
    }

    @Test
    void checkCountsTheLinesThatRan() {
        CliRun result = CliRun.of(
                "check",
                "--design",
                "example.CountedBlocks",
                "--classpath",
                classes,
                "--preset",
                "tiny-storage-large",
                "--steps",
                500,
                "--threads",
                2);
        assertThat(result.words()).containsPattern("(\\d+) of \\1 lines of the design ran");
    }

    @Test
    @Tag("slow")
    void thePassOfAContpteDesignSaysWhatItNeedsAndThatItIsASample(@TempDir Path temp) {
        CliRun result = CliRun.of(
                "check",
                "--design",
                "example.FoldOnMap",
                "--classpath",
                classes,
                "--preset",
                "contpte+fork",
                "--steps",
                2_000,
                "--threads",
                2,
                "--out",
                temp);

        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
        assertThat(result.out().lines()).hasSizeLessThanOrEqualTo(ScopeSummary.MAX_LINES);
        assertThat(result.words())
                .contains(
                        "some runs, since the design needs a machine with contpte blocks", "another seed may find more")
                .doesNotContainPattern("there are no contpte|ran and \\d+ more");
    }

    @Test
    @Tag("slow")
    void correctDesignPasses(@TempDir Path temp) {
        List<String> printed = new ArrayList<>();
        for (Method test : LockstepContract.class.getMethods()) {
            if (test.isAnnotationPresent(Property.class) || test.isAnnotationPresent(Example.class)) {
                Jqwik.Result result = Jqwik.run(Correct.class, test.getName(), temp);
                assertThat(result.failure()).as("neither failed nor skipped").isNull();
                assertThat(result.printed()).hasLineCount(1).contains(test.getName());
                printed.addAll(result.printed().lines().toList());
            }
        }
        assertThat(printed).anyMatch(line -> line.contains("not tested: "));
    }

    /** The chains run only on small machines. */
    @Test
    @Tag("slow")
    void theSearchOfTheContractFindsABugOfARealSize(@TempDir Path temp) {
        assertThat(Jqwik.run(WithFewSlots.class, "randomRunsAgree", temp).failure())
                .isNull();
        assertThat(Jqwik.run(WithFewSlots.class, "searchAgrees", temp).failure())
                .contains("goes wrong: FewSlots.java", "to replay: ");
    }

    @PropertyDefaults(tries = 20)
    static class WithFewSlots extends LockstepContract {
        @Override
        protected Class<? extends ArchHooks> design() {
            return FewSlots.class;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"randomRunsAgree", "everyStateAgrees"})
    void staticStateIsAnError(String test, @TempDir Path temp) {
        Jqwik.Result result = Jqwik.run(WithStaticState.class, test, temp);
        assertThat(result.skipped()).isFalse();
        assertThat(result.failure()).contains("StaticCounter.instances: this static field changes");
    }

    @ParameterizedTest
    @CsvSource({"BySlot, tiny-swap-in-free", "FoldOnMap, contpte+mremap+mprotect", "CountedBlocks, tiny-storage-large"})
    @Tag("slow")
    void theCorrectExamplesPassInEveryState(String design, String preset) {
        CliRun result =
                CliRun.of("explore", "--design", "example." + design, "--classpath", classes, "--preset", preset);
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource(delimiter = '|', textBlock = """
        FoldOnMap | return PteCodec.withoutCont(pte) | return PteCodec.withCont(pte) | contpte+mremap+mprotect | ContpteBlockIsWhole
        FoldOnMap | env.flush(mm, first, env.contPtes()) | '' | contpte+mremap | BreakBeforeMake
        FoldOnMap | env.read(mm, first(va) + i) | PteCodec.mkOld(env.read(mm, first(va) + i)) | contpte+aging | FolioPtesAgeTogether
        CountedBlocks | env.takeBlock(block) | '' | tiny-storage-large | TagBlockCountMatchesUsers
        CountedBlocks | --users[block] == 0 | false | tiny-storage-swap | NoLeakedTagStorage
        CountedBlocks | env.invalidateData(block) | '' | tiny-storage-large | CachesAreCleanAtChangeOfUse
        CountedBlocks | --users[block] == 0 | --users[block] == 0 && pfn != head + 5 | medium-storage-wide | NoLeakedTagStorage
        BySlot | noneMatch(env()::slotFree) | allMatch(env()::slotHasCache) | tiny-sync | FreeSlotsHaveNoTags
        """)
    void aBrokenExampleFailsAndItsFileReplays(
            String design, String code, String edit, String preset, String promise, @TempDir Path temp)
            throws IOException {
        compileEdited(design, code, edit, temp);
        String name = "--design=example." + design;
        String classpath = "--classpath=" + temp;
        // A medium preset is sized for random tests, and takes minutes to explore.
        for (String command : preset.startsWith("medium") ? List.of("check") : List.of("check", "explore")) {
            Path out = temp.resolve(command);
            CliRun found = CliRun.of(command, name, classpath, "--preset", preset, "--out", out);
            assertThat(found.code()).as("%s", found).isEqualTo(ExitCode.FAIL);
            Path file = CexFiles.listFilesBelow(out).get(0);
            CliRun replayed = CliRun.of("replay", name, classpath, file);
            assertThat(replayed.code()).isEqualTo(ExitCode.FAIL);
            assertThat(replayed.out()).contains(promise);
            assertThat(CliRun.of("show", name, classpath, file, "--html", temp.resolve("page.html"))
                            .code())
                    .isZero();
            assertThat(temp.resolve("page.html")).content().contains(promise);
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource(delimiter = '|', textBlock = """
            BySlot | @Always | public boolean prepareToSwapFolio(int p, int s, int n) { return prepareToSwap(p + n - 1, s + n - 1); } @Always | swap,thp | NoLostTags
            CountedBlocks | --users[block] == 0 | users[block] > 0 && (users[block] = 0) == 0 | tag-storage,split | CachesAreCleanAtChangeOfUse
            CountedBlocks | if (--users[block] == 0) | users[block] = 1; } } public void reclaim(int block) { { if (false) | tag-storage,thp | TeardownFreesAll
            """)
    void aMistakeWithLargeFoliosFailsInItsPair(
            String design, String code, String edit, String features, String promise, @TempDir Path temp)
            throws IOException {
        compileEdited(design, code, edit, temp);
        String name = "--design=example." + design;
        CliRun found = CliRun.of("explore", name, "--classpath", temp, "--features", features, "--out", temp);
        assertThat(found.code()).as("%s", found).isEqualTo(ExitCode.FAIL);

        CliRun replayed = CliRun.of(
                "replay",
                name,
                "--classpath",
                temp,
                CexFiles.listFilesBelow(temp).get(0));
        assertThat(replayed.code()).isEqualTo(ExitCode.FAIL);
        assertThat(replayed.out()).contains(promise);
    }

    @Test
    @Tag("slow")
    void anotherChoiceIsANoteUnlessStrict(@TempDir Path temp) {
        assertThat(CliRun.of("explore", "--design=mte-2020-fixed", "--preset=mprotect+split")
                        .words())
                .contains("chooses otherwise than the reference", "PASS");
        assertThat(CliRun.of("explore", "--design=mte-2020-fixed", "--preset=mprotect+split", "--strict", "--out", temp)
                        .code())
                .isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("replay", temp, "--design=mte-2020-fixed").code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    @Tag("slow")
    void aStrictFailureOfTheUsersDesignNeedsNoOptionToReplay(@TempDir Path temp) {
        String design = "--design=example.FrugalTags";
        assertThat(CliRun.of("explore", design, "--preset=swap+zap", "--out", temp)
                        .code())
                .isZero();
        assertThat(CliRun.of("explore", design, "--preset=swap+zap", "--strict", "--out", temp)
                        .code())
                .isEqualTo(ExitCode.FAIL);
        assertThat(CliRun.of("replay", temp, design).code()).isEqualTo(ExitCode.FAIL);
    }

    @Test
    void aPresetThatDoesNotApplyIsSkippedWithTheReason() {
        assertThat(CliRun.of("explore", "--design=adi-repaired", "--preset=adi+pin", "--preset=tag-storage+migration")
                        .words())
                .contains("some runs, since SPARC has no dynamic tag storage", "PASS: all of 1,008 states in 1 preset");
    }

    static class WithStaticState extends LockstepContract {
        @Override
        protected Class<? extends ArchHooks> design() {
            return StaticCounter.class;
        }
    }

    @Test
    void aMissingOptionalDirectoryIsNamedButNoSkip(@TempDir Path temp) {
        Jqwik.Result result = Jqwik.run(Correct.class, "fixedCounterexamplesPass", temp);
        assertThat(result.failure()).isNull();
        assertThat(result.printed()).hasLineCount(1).contains("nothing to run");
    }

    @Test
    @ExtendWith(DiscardOutput.class)
    void replayFailsUntilTheChosenDirectoryHasACounterexample(@TempDir Path temp) throws Exception {
        Path directory = temp.resolve("fixed");
        LockstepContract test = new Correct() {
            @Override
            protected Path counterexamples() {
                return directory;
            }
        };
        assertThatThrownBy(test::fixedCounterexamplesPass)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(directory + ": no such directory");
        Files.createDirectory(directory);
        assertThatThrownBy(test::fixedCounterexamplesPass)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(directory + ": has no .cex or .steps file");
        Files.copy(ROOT.resolve("counterexamples/mte/swap/unuse-forgets-restore.cex"), directory.resolve("unuse.cex"));
        test.fixedCounterexamplesPass();
        Path linked = Files.createDirectory(temp.resolve("elsewhere"));
        Files.createSymbolicLink(directory.resolve("linked"), linked);
        Files.writeString(linked.resolve("typo.steps"), "mmpa\n");
        assertThatThrownBy(test::fixedCounterexamplesPass).hasMessageContaining("typo.steps");
    }

    @Test
    void usesTheVersionsOfThisProject() throws IOException {
        String own = Files.readString(ROOT.resolve("pom.xml"));
        String example = Files.readString(EXAMPLE.resolve("pom.xml"));
        assertThat(example).contains("<pagetwin.version>" + elementText(own, "<version>") + "</");
        assertThat(EXAMPLE.resolve("build.gradle")).content().contains("'" + elementText(own, "<version>") + "'");
        for (String pinned : List.of("compiler-plugin", "resources-plugin", "surefire-plugin")) {
            assertThat(example).contains("<version>" + elementText(own, "<" + pinned + ".version>") + "</version>");
        }
    }

    @PropertyDefaults(tries = 20)
    static class Correct extends LockstepContract {
        @Override
        protected List<String> presets() {
            return List.of("mprotect+swapoff");
        }

        @Override
        protected Class<? extends ArchHooks> design() {
            return SlotTags.class;
        }
    }

    private static String elementText(String pom, String tag) {
        Matcher found = Pattern.compile(Pattern.quote(tag) + "(.*?)</").matcher(pom);
        assertThat(found.find()).isTrue();
        return found.group(1);
    }

    private static void compileEdited(String design, String code, String edit, Path directory) throws IOException {
        String source = Files.readString(EXAMPLE.resolve("src/main/java/example/" + design + ".java"));
        assertThat(source).contains(code);
        Path edited = Files.writeString(directory.resolve(design + ".java"), source.replace(code, edit));
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "-d",
                                directory.toString(),
                                edited.toString()))
                .isZero();
    }

    @Test
    @Tag("slow")
    void lateTagStorageReservationPassesInAllApplicablePresets(@TempDir Path temp) throws IOException {
        String field = "private int[] users;";
        compileEdited(
                "CountedBlocks",
                field,
                field + "public boolean reservesAtAllocation(int head, int pages) { return false; }",
                temp);
        CliRun result = CliRun.of("check", "--design=example.CountedBlocks", "--classpath", temp, "--out", temp);
        assertThat(result.code()).as("%s", result).isEqualTo(ExitCode.PASS);
    }
}
