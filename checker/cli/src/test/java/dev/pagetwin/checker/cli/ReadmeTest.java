package dev.pagetwin.checker.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.host.Subprocess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the commands and links of every Markdown page. */
class ReadmeTest {
    private static final Path ROOT =
            Path.of(System.getProperty("pagetwin.root", "..")).toAbsolutePath().normalize();
    private static final Pattern BLOCK = Pattern.compile("^```\\w*\\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern COMMAND = Pattern.compile("^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)", Pattern.MULTILINE);
    private static final Pattern LINK = Pattern.compile("\\]\\((?!http)([^)#]*)(?:#([^)]*))?\\)");

    /** The commands that take a moment. .ci/examples runs all. */
    private static final Set<String> SHORT = Set.of("show", "replay", "explore", "help", "list");

    /** The pages that git tracks or would add. Without git or a repository, all pages outside the build directories. */
    private static List<Path> pages() throws IOException {
        if (Files.exists(ROOT.resolve(".git")) && Subprocess.onPath("git") != null) {
            // In a container, the checkout may belong to another user. Naming the repository permits that.
            Process git = new ProcessBuilder("git", "--git-dir=.git", "ls-files", "-zco", "--exclude-standard", "*.md")
                    .directory(ROOT.toFile())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String[] names = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\0");
            assertThat(names).contains("README.md");
            return Stream.of(names).map(ROOT::resolve).filter(Files::exists).toList();
        }
        try (Stream<Path> files = Files.walk(ROOT)) {
            return files.filter(file -> ROOT.relativize(file).toString().matches("(?!linux/|(.*/)?target/).*[.]md"))
                    .toList();
        }
    }

    @Test
    void shortCommandsPrintWhatThePagesShow() throws IOException {
        List<String> compared = new ArrayList<>();
        for (Path page : pages()) {
            for (Matcher block = BLOCK.matcher(Files.readString(page)); block.find(); ) {
                for (Matcher command = COMMAND.matcher(block.group(1)); command.find(); ) {
                    String printed = printed(List.of(command.group(1).split(" ")));
                    if (printed != null) {
                        compared.add(command.group(1));
                        assertThat(printed)
                                .as("%s: %s", page, command.group(1))
                                .matches(outputPattern(command.group(2)));
                    }
                }
            }
        }
        assertThat(compared).hasSizeGreaterThan(3);
    }

    /** What the command prints here, or null if it takes long or writes files. */
    private static String printed(List<String> words) throws IOException {
        if (words.get(0).equals("cat")) {
            return Files.readString(ROOT.resolve(words.get(1)));
        }
        if (!words.get(0).equals("pagetwin")
                || !SHORT.contains(words.get(1))
                || words.contains("--out")
                || words.contains("--classpath")
                || words.contains("--linux")
                || words.contains("--kernel")) {
            return null;
        }
        CliRun result = CliRun.of(words.subList(1, words.size()).toArray());
        return (result.out() + result.err()).replace(ROOT + "/", "");
    }

    /** The output that a page shows for the command that ends with this text. */
    static Pattern shownIn(String page, String endOfCommand) throws IOException {
        return BLOCK.matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .flatMap(block -> COMMAND.matcher(block.group(1)).results())
                .filter(command -> command.group(1).endsWith(endOfCommand))
                .map(command -> outputPattern(command.group(2)))
                .findFirst()
                .orElseThrow();
    }

    /** A line of dots stands for any lines. */
    private static Pattern outputPattern(String text) {
        return Pattern.compile(text.lines()
                .map(line -> line.equals("...") ? "(?:.*\\n)*?" : Pattern.quote(line) + "\\n")
                .collect(Collectors.joining()));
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

    @Test
    void linksLeadSomewhere() throws IOException {
        for (Path page : pages()) {
            for (Matcher link = LINK.matcher(Files.readString(page)); link.find(); ) {
                Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                assertThat(target).as("%s", page).exists();
                String heading = link.group(2);
                if (heading != null) {
                    assertThat(BLOCK.matcher(Files.readString(target))
                                    .replaceAll("")
                                    .lines()
                                    .filter(line -> line.startsWith("#")))
                            .as("%s: %s", page, heading)
                            .anyMatch(line -> anchor(line).equals(heading));
                }
            }
        }
    }

    private static String anchor(String heading) {
        return heading.replaceFirst("^#+ ", "")
                .toLowerCase()
                .replaceAll("[^a-z0-9_ -]", "")
                .replace(' ', '-');
    }
}
