package dev.pagetwin.checker.cli.pages;

import static dev.pagetwin.checker.cli.pages.MarkdownPages.BLOCK;
import static dev.pagetwin.checker.cli.pages.MarkdownPages.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.pagetwin.checker.cli.pages.MarkdownPages.Link;
import dev.pagetwin.checker.cli.pages.MarkdownPages.ShownCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the commands and links of the Markdown pages, apart from those that need the second program. */
class ReadmeTest {
    @Test
    void shortCommandsPrintWhatThePagesShow() throws IOException {
        List<ShownCommand> commands = MarkdownPages.commands().stream()
                .filter(command -> command.isShort() && !command.needsSecondProgram())
                .toList();

        assertThat(commands).hasSizeGreaterThan(3);
        assertAll(commands.stream().map(command -> command::assertPrintsItsOutput));
    }

    @Test
    void linksLeadSomewhere() throws IOException {
        List<Link> links = MarkdownPages.links().stream()
                .filter(link -> !link.needsSecondProgram())
                .toList();

        assertThat(links).isNotEmpty();
        assertAll(links.stream().map(link -> link::assertLeadsSomewhere));
    }

    @Test
    void theReadmesCodeIsInTheSource() throws IOException {
        assertQuotes(
                "README.md",
                Files.readString(ROOT.resolve("spec/src/main/java/dev/pagetwin/spec/core/TaggedSwap.java"))
                        + Files.readString(ROOT.resolve(
                                "checker/jqwik/src/test/java/dev/pagetwin/checker/jqwik/ImplementationTest.java")));
    }

    @Test
    void theManualsDesignIsTheExample() throws IOException {
        assertQuotes(
                "checker/docs/write-a-design.md",
                Files.readString(ROOT.resolve("checker/example/src/main/java/example/BySlot.java")));
    }

    private static void assertQuotes(String page, String sources) throws IOException {
        List<String> excerpts = BLOCK.matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .filter(block -> block.group().startsWith("```java"))
                .flatMap(block -> Stream.of(block.group(1).split("\n\n")))
                .toList();

        assertThat(excerpts)
                .isNotEmpty()
                .allSatisfy(excerpt -> assertThat(withoutLineComments(sources))
                        .containsIgnoringWhitespaces(withoutLineComments(excerpt)));
    }

    private static String withoutLineComments(String code) {
        return code.replaceAll("//.*", "");
    }
}
