package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.jqwik.Jqwik;
import dev.pagetwin.checker.jqwik.LockstepContract;
import dev.pagetwin.impl.arch.ArchHooks;
import example.SlotTags;
import example.StaticCounter;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import net.jqwik.api.PropertyDefaults;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opentest4j.TestAbortedException;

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
    @CsvSource({"ByAddressTest, randomRunsAgree", "ByAddressPropertyTest, keepsTags"})
    void theDesignFailsAndThePrintedCommandReplaysIt(String test, String property, @TempDir Path temp)
            throws Exception {
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, ExampleTest.class.getClassLoader())) {
            String failure = Jqwik.run(loader.loadClass("example." + test), property, temp)
                    .failure();
            assertThat(failure).startsWith("ByAddress ").contains("State changes by step");
            String command =
                    failure.split("to replay: pagetwin ")[1].lines().findFirst().orElseThrow();
            Ran replayed = Ran.of(WORD.matcher(command)
                    .results()
                    .map(word -> word.group().replace("'", ""))
                    .toArray());
            assertThat(replayed.code()).as("%s", replayed).isEqualTo(ExitCode.FAIL);
            assertThat(replayed.words()).contains(failure.replaceFirst("(?s).*?(at step \\d+).*", "$1:"));
        }
    }

    @Test
    void aDesignThatIsRightPasses(@TempDir Path temp) {
        assertThat(Jqwik.run(Correct.class, "randomRunsAgree", temp).failure()).isNull();
        assertThat(Jqwik.run(Correct.class, "everyStateAgrees", temp).failure()).isNull();
    }

    @Test
    void exhaustiveSearchIsSkippedWithoutSnapshots(@TempDir Path temp) {
        Jqwik.Result result = Jqwik.run(WithStaticState.class, "everyStateAgrees", temp);
        assertThat(result.skipped()).isTrue();
        assertThat(result.failure()).contains("canSave");
    }

    @Test
    void aFailureFromStaticStateGetsNoFileThatWouldPass(@TempDir Path temp) {
        assertThat(Jqwik.run(WithStaticState.class, "randomRunsAgree", temp).failure())
                .contains("no counterexample was written", "static state");
    }

    static class WithStaticState extends LockstepContract {
        @Override
        protected Class<? extends ArchHooks> design() {
            return StaticCounter.class;
        }
    }

    @Test
    void replayIsSkippedWithoutTheDefaultDirectory() {
        assertThatThrownBy(new Correct()::fixedCounterexamplesPass)
                .isInstanceOf(TestAbortedException.class)
                .hasMessageContaining("nothing to replay");
    }

    @Test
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
                .hasMessageContaining(directory + ": found no directory");
        Files.createDirectory(directory);
        assertThatThrownBy(test::fixedCounterexamplesPass)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(directory + ": found no .cex file");
        Files.copy(ROOT.resolve("counterexamples/mte/unuse-forgets-restore.cex"), directory.resolve("unuse.cex"));
        test.fixedCounterexamplesPass();
    }

    @Test
    void usesTheVersionsOfThisProject() throws IOException {
        String own = Files.readString(ROOT.resolve("pom.xml"));
        String example = Files.readString(EXAMPLE.resolve("pom.xml"));
        assertThat(example).contains("<pagetwin.version>" + one(own, "<version>") + "</");
        for (String pinned : List.of("compiler-plugin", "resources-plugin", "surefire-plugin")) {
            assertThat(example).contains("<version>" + one(own, "<" + pinned + ".version>") + "</version>");
        }
    }

    @PropertyDefaults(tries = 20)
    static class Correct extends LockstepContract {
        @Override
        protected List<String> presets() {
            return List.of("tiny-unuse-prot-none");
        }

        @Override
        protected Class<? extends ArchHooks> design() {
            return SlotTags.class;
        }
    }

    private static String one(String pom, String tag) {
        Matcher found = Pattern.compile(Pattern.quote(tag) + "(.*?)</").matcher(pom);
        assertThat(found.find()).isTrue();
        return found.group(1);
    }
}
