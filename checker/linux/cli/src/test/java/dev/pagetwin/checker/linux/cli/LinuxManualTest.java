package dev.pagetwin.checker.linux.cli;

import static dev.pagetwin.checker.cli.pages.MarkdownPages.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.pagetwin.checker.cli.pages.MarkdownPages;
import dev.pagetwin.checker.cli.pages.MarkdownPages.Link;
import dev.pagetwin.checker.cli.pages.MarkdownPages.ShownCommand;
import dev.pagetwin.checker.cli.site.SpecMarkdown;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks the second manual, and the commands, links and diagram of other pages that need the second program. */
class LinuxManualTest {
    @Test
    void shortCommandsPrintWhatThePagesShow() throws IOException {
        List<ShownCommand> commands = MarkdownPages.commands().stream()
                .filter(command -> command.isShort() && command.needsSecondProgram())
                .toList();

        assertThat(commands).isNotEmpty();
        assertAll(commands.stream().map(command -> command::assertPrintsItsOutput));
    }

    @Test
    void linksLeadSomewhere() throws IOException {
        List<Link> links = MarkdownPages.links().stream()
                .filter(link -> link.needsSecondProgram())
                .toList();

        assertThat(links).isNotEmpty();
        assertAll(links.stream().map(link -> link::assertLeadsSomewhere));
    }

    @Test
    void theManualsDiagramIsCurrent() throws IOException {
        String page = Files.readString(ROOT.resolve(SpecMarkdown.PAGE));
        String damaged = page.replace("tags_in_page", "stale");
        assertThat(page)
                .as("%s is stale; run checker/pagetwin spec --update", SpecMarkdown.PAGE)
                .isNotEqualTo(damaged)
                .isEqualTo(SpecMarkdown.updated(damaged, ArrowTraces.readRecorded()));
    }
}
