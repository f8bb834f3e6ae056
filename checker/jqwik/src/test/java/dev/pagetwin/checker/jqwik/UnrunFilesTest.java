package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.arch.DesignHooks;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import outside.Watched;

class UnrunFilesTest {
    @TempDir
    private Path project;

    /** Both contracts in one class. No build runs it, since it is nested, so it counts only while it is running. */
    static class BothTest extends LockstepContract implements RunsLitmusTests {
        @Override
        protected Class<? extends DesignHooks> design() {
            return Watched.class;
        }

        @Override
        public Path directory() {
            return Path.of("own-litmus");
        }
    }

    private List<String> unrun() {
        return UnusedTestFileFinder.findProblems(project, getClass(), List.of(new BothTest()));
    }

    private Path add(String name) throws IOException {
        Path file = project.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, "");
    }

    @Test
    void filesThatAContractRunsAndNotesAreFine() throws IOException {
        assertThat(unrun()).isEmpty();
        add("src/test/counterexamples/a.cex");
        add("src/test/counterexamples/a.html");
        add("src/test/counterexamples/swap/b.steps");
        add("src/test/counterexamples/README.md");
        add("src/test/litmus/.gitkeep");
        add("src/test/resources/data.txt");
        add("own-litmus/swap/c.litmus");
        add("for-the-command-line.steps");
        assertThat(unrun()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "src/test/counterexample/a.cex, extends LockstepContract",
        "src/test/counterexamples-old/a.cex, extends LockstepContract",
        "src/main/resources/a.steps, extends LockstepContract",
        "own-litmus/a.cex, extends LockstepContract",
        "src/test/counterexamples/a.litmus, pagetwin-linux-jqwik",
        "src/test/litmus/a.litmus, pagetwin-linux-jqwik",
        "src/test/counterexamples/a.cex.txt, end a test's name in",
        "src/test/litmus/a.lit, end a test's name in",
        "own-litmus/a, end a test's name in",
        "src/test/a.CEX, such a file needs a class"
    })
    void aFileThatNothingRunsGetsOneLine(String name, String advice) throws IOException {
        Path file = add(name);
        assertThat(unrun())
                .singleElement()
                .asString()
                .startsWith("no test runs " + file + ";")
                .contains(advice);
    }

    @Test
    void aTestIsNoNote() throws IOException {
        Files.writeString(add("src/test/counterexamples/.hidden"), "mmap\n");
        assertThat(unrun()).singleElement().asString().contains(".hidden");
    }

    @Test
    @ExtendWith(DiscardOutput.class)
    void aContractNamesEachFileThatItLeavesOut() throws IOException {
        Files.writeString(add("a.steps"), "mmap\n");
        for (String name : List.of("b.md", "c.md", "d.md")) {
            Files.writeString(add(name), "Try:\n\n    mmap mte=yes\n");
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        System.setOut(new PrintStream(output, /* autoFlush= */ true, StandardCharsets.UTF_8));
        new BothTest() {
            @Override
            protected Path counterexamples() {
                return project;
            }
        }.fixedCounterexamplesPass();
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("3 skipped", "b.md", "c.md", "d.md");
    }

    @Test
    void aContractThatTheBuildLeavesOutRunsNoFile() throws IOException {
        add("src/test/counterexamples/a.cex");
        assertThat(UnusedTestFileFinder.findProblems(project, getClass(), List.of()))
                .hasSize(1);
        assertThat(UnusedTestFileFinder.mayRunElsewhere(BothTest.class)).isFalse();
        assertThat(UnusedTestFileFinder.mayRunElsewhere(Watched.class))
                .as("a class with an unusual name counts only if the user has chosen tests")
                .isEqualTo(System.getProperty("test") != null);
        assertThat(UnusedTestFileFinder.mayRunElsewhere(getClass())).isTrue();
    }
}
