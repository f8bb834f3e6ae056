package dev.pagetwin.checker.jqwik;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnrunLitmusTestsTest {
    /** No build runs this class, since it is nested. */
    static class NestedTest implements RunsLitmusTests {
        @Override
        public boolean runs(Path file) {
            return true;
        }
    }

    @Test
    void onlyATestThatNoContractRunsFails(@TempDir Path directory) throws IOException {
        UnrunLitmusTests.requireNone(directory.resolve("missing"), getClass());
        Files.writeString(directory.resolve("README.md"), "");
        Files.writeString(Files.createDirectory(directory.resolve("covered")).resolve("a.litmus"), "");
        UnrunLitmusTests.requireNone(directory, getClass());

        Path forgotten = Files.writeString(
                Files.createDirectory(directory.resolve("other")).resolve("b.litmus"), "");

        assertThatThrownBy(() -> UnrunLitmusTests.requireNone(directory, getClass()))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("no test runs " + forgotten + ";")
                .hasMessageContainingAll("LitmusContract", "pagetwin-linux-jqwik");
    }
}
