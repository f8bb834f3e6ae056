package dev.pagetwin.checker.linux.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
import dev.pagetwin.checker.cli.pages.CommandsPage;
import dev.pagetwin.checker.cli.pages.GeneratedPages;
import dev.pagetwin.checker.cli.pages.MarkdownLines;
import dev.pagetwin.checker.cli.pages.MarkdownPages;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** The generated pages of the second manual are current. */
class LinuxReferenceTest {
    private final GeneratedPages pages = new GeneratedPages(LinuxReferenceTest.class, "checker/linux/docs");

    @Test
    void commands() throws IOException {
        pages.assertCurrent("commands.md", CommandsPage.text(LinuxCli.parser()));
    }

    @Test
    void calls() throws IOException {
        pages.assertCurrent("calls.md", CallsPage.text());
    }

    @Test
    void theFirstManualsCommandsAreTheSameBesideTheSecondProgram() {
        assertThat(MarkdownPages.ROOT.resolve("checker/docs/commands.md"))
                .content()
                .endsWith(MarkdownLines.splitLongLines(CommandsPage.text(CliRun.parser())));
    }
}
