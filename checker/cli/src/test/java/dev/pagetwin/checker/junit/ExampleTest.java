package dev.pagetwin.checker.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.impl.arch.ArchHooks;
import example.SlotTags;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

/** Tests the template project {@code checker/example}. */
class ExampleTest {
    private static final Path ROOT = Path.of(System.getProperty("pagetwin.root", ".."));
    private static final Path EXAMPLE = ROOT.resolve("checker/example");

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

    /** Mirrors the example's own test. */
    @Test
    void theDesignFailsWithADescription() throws Exception {
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, ExampleTest.class.getClassLoader())) {
            Constructor<?> made =
                    Class.forName("example.ByAddressTest", true, loader).getDeclaredConstructor();
            made.setAccessible(true);
            LockstepContract test = (LockstepContract) made.newInstance();
            assertThatThrownBy(() -> test.randomRunsAgree("tiny-unuse", 1))
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContainingAll("ByAddress diverges at step 8: slot s0", "State changes by step");
        }
    }

    @Test
    void aDesignThatIsRightPasses() throws Exception {
        LockstepContract test = new Correct();
        test.randomRunsAgree("tiny-unuse", 1);
        test.everyStateAgrees("tiny-unuse");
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
    void itAsksForTheVersionsOfThisProject() throws IOException {
        String own = Files.readString(ROOT.resolve("pom.xml"));
        String example = Files.readString(EXAMPLE.resolve("pom.xml"));
        assertThat(example).contains("<version>" + one(own, "<version>") + "</version>");
        for (String pinned : List.of("jqwik", "compiler-plugin", "resources-plugin", "surefire-plugin")) {
            assertThat(example).contains("<version>" + one(own, "<" + pinned + ".version>") + "</version>");
        }
    }

    private static class Correct extends LockstepContract {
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
