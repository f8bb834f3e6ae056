package dev.pagetwin.checker.cli.pages;

import static dev.pagetwin.checker.cli.pages.MarkdownPages.BLOCK;
import static dev.pagetwin.checker.cli.pages.MarkdownPages.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the words that only contributors know out of what a user reads. */
class PlainWordsTest {
    private static final Pattern JARGON =
            Pattern.compile("(?i)\\b(ties?|tied|tying|twins?|profiles?|suite|ghost|(a|the) cores?(?! mm))\\b");
    private static final Pattern CODE_OR_LINK = Pattern.compile("`[^`]*`|\\]\\([^)]*\\)");
    private static final Pattern STRING = Pattern.compile("\"(\\\\.|[^\"\\\\\\n])*\"");
    private static final Set<String> FOR_CONTRIBUTORS = Set.of("internals.md", "extend.md");

    @Test
    void theUsersPagesHaveNone() throws IOException {
        List<Path> pages = MarkdownPages.pages().stream()
                .filter(page -> page.startsWith(ROOT.resolve("checker/docs")) || page.equals(ROOT.resolve("README.md")))
                .filter(page -> FOR_CONTRIBUTORS.stream().noneMatch(page::endsWith))
                .toList();

        assertThat(pages).hasSizeGreaterThan(10);
        for (Path page : pages) {
            String prose = BLOCK.matcher(Files.readString(page)).replaceAll("");
            assertThat(CODE_OR_LINK.matcher(prose).replaceAll("").lines())
                    .as("%s", page)
                    .noneMatch(JARGON.asPredicate());
        }
    }

    /** Reads the source, since only a whole default check prints each progress line. */
    @ParameterizedTest
    @ValueSource(strings = {"cli", "model", "jqwik", "memory"})
    void messagesHaveNone(String module) throws IOException {
        List<Path> sources;
        try (Stream<Path> files = Files.walk(ROOT.resolve("checker/" + module + "/src/main/java"))) {
            sources = files.filter(Files::isRegularFile).toList();
        }

        assertThat(sources).isNotEmpty();
        for (Path source : sources) {
            // A single word or a regular expression may name a key of a file format.
            assertThat(STRING.matcher(Files.readString(source)).results().map(MatchResult::group))
                    .as("%s", source)
                    .noneMatch(text -> text.contains(" ")
                            && !text.contains("|")
                            && JARGON.matcher(text).find());
        }
    }
}
