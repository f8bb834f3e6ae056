package dev.pagetwin.checker.cli.pages;

import static dev.pagetwin.checker.cli.pages.MarkdownLines.longLinesThatBreakASentence;
import static dev.pagetwin.checker.cli.pages.MarkdownLines.splitLongLines;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Holds the pages to the rule of {@link MarkdownLines}. The top README is exempt, since its lines are counted. */
class MarkdownLinesTest {
    private static final String LONG_SENTENCE = "A" + " long".repeat(25) + " sentence.";

    @Test
    void eachLongLineOfAPageIsOneSentence() throws IOException {
        for (Path page : MarkdownPages.pages()) {
            if (!page.equals(MarkdownPages.ROOT.resolve("README.md"))) {
                assertThat(page)
                        .as("start a new line for each sentence of a long line")
                        .hasContent(splitLongLines(Files.readString(page)));
                assertThat(longLinesThatBreakASentence(Files.readString(page)))
                        .as("join each of these lines of %s with the next", page)
                        .isEmpty();
            }
        }
    }

    @Test
    void theSentencesOfAListItemStayInIt() {
        assertThat(splitLongLines("1. " + LONG_SENTENCE + " Run `a. b`. Done.\n"))
                .isEqualTo("1. " + LONG_SENTENCE + "\n   Run `a. b`.\n   Done.\n");
    }

    @Test
    void aLongLineMayNotStopInTheMiddleOfItsSentence() {
        String unfinished = LONG_SENTENCE.replace(".", ",");
        assertThat(longLinesThatBreakASentence(unfinished + "\nand more.\n")).containsExactly(unfinished);
        assertThat(longLinesThatBreakASentence(LONG_SENTENCE + "\nMore.\n")).isEmpty();
    }

    @Test
    void shortLinesTablesAndCodeAreKept() {
        String page = "One. Two.\n| " + LONG_SENTENCE + " More. |\n```\n" + LONG_SENTENCE + " More.\n```\n";
        assertThat(splitLongLines(page)).isEqualTo(page);
    }
}
