package dev.pagetwin.checker.cli.pages;

import dev.pagetwin.checker.cli.CliRun;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** The manual's generated pages are current. */
class ReferencePagesTest {
    private final GeneratedPages pages = new GeneratedPages(ReferencePagesTest.class, "checker/docs");

    @Test
    void commands() throws IOException {
        pages.assertCurrent("commands.md", CommandsPage.text(CliRun.parser()));
    }

    @Test
    void hooks() throws IOException {
        pages.assertCurrent("hooks.md", HooksPage.text(MarkdownPages.ROOT));
    }
}
