package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The manual's generated pages are current. If one is not, its new text is left in {@code target/reference}. */
class ReferencePagesTest {
    private static final Path ROOT =
            Path.of(System.getProperty("pagetwin.root")).toAbsolutePath().normalize();

    @Test
    void commands() throws IOException {
        assertCurrent("commands.md", CommandsPage.text());
    }

    @Test
    void calls() throws IOException {
        assertCurrent("calls.md", CallsPage.text());
    }

    @Test
    void hooks() throws IOException {
        assertCurrent("hooks.md", HooksPage.text(ROOT));
    }

    private static void assertCurrent(String name, String text) throws IOException {
        String page = "<!-- Generated from the code by ReferencePagesTest. Do not edit. -->\n" + text;
        Path committed = ROOT.resolve("checker/docs").resolve(name);
        Path generated = ROOT.resolve("checker/cli/target/reference").resolve(name);
        Files.createDirectories(generated.getParent());
        Files.writeString(generated, page);
        assertThat(committed).as("to renew it: cp %s %s", generated, committed).hasContent(page);
    }
}
