package dev.pagetwin.checker.cli.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The generated pages of a manual.
 *
 * @param test the test that the first line of each page names
 * @param directory relative to the checkout
 */
public record GeneratedPages(Class<?> test, String directory) {
    /** If the page is not current, its new text is left in the module's {@code target/reference}. */
    public void assertCurrent(String name, String text) throws IOException {
        String page = "<!-- Generated from the code by " + test.getSimpleName() + ". Do not edit. -->\n"
                + MarkdownLines.splitLongLines(text);
        Path committed = MarkdownPages.ROOT.resolve(directory).resolve(name);
        Path generated = Files.createDirectories(Path.of("target/reference").toAbsolutePath())
                .resolve(name);
        Files.writeString(generated, page);

        assertThat(committed).as("to renew it: cp %s %s", generated, committed).hasContent(page);
    }
}
