package dev.pagetwin.checker.cli.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.cli.CliRun;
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
import org.checkerframework.checker.nullness.qual.Nullable;

/** The links and the shown commands of the checkout's Markdown pages. */
public final class MarkdownPages {
    public static final Path ROOT =
            Path.of(System.getProperty("pagetwin.root", "..")).toAbsolutePath().normalize();
    static final Pattern BLOCK = Pattern.compile("^```\\w*\\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
    private static final Pattern COMMAND = Pattern.compile("^\\$ (.*)\\n((?:(?!\\$ ).*\\n)*)", Pattern.MULTILINE);
    private static final Pattern LINK = Pattern.compile("\\]\\((?!http)([^)#]*)(?:#([^)]*))?\\)");

    /** A checkout may lack this directory. */
    private static final Path SECOND_PROGRAM = ROOT.resolve("checker/linux");

    /** @param heading the anchor after the file's name, or null */
    public record Link(Path page, Path target, @Nullable String heading) {
        public boolean needsSecondProgram() {
            return page.startsWith(SECOND_PROGRAM) || target.startsWith(SECOND_PROGRAM);
        }

        public void assertLeadsSomewhere() throws IOException {
            assertThat(target).as("%s", page).exists();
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

    /** A command after a prompt, and the output that the page shows for it. */
    public record ShownCommand(Path page, String line, String output) {
        /** The commands that take a moment, unless they boot a kernel or write files. .ci/examples runs all. */
        private static final Pattern SHORT =
                Pattern.compile("cat .*|pagetwin (linux )?(show|help|list)( .*)?|pagetwin (replay|explore)( .*)?");

        private static final Set<String> LONG_OPTIONS = Set.of("--out", "--classpath", "--tree", "--kernel");

        public boolean needsSecondProgram() {
            return page.startsWith(SECOND_PROGRAM)
                    || line.startsWith("pagetwin linux ")
                    || line.contains("checker/linux/");
        }

        public boolean isShort() {
            return SHORT.matcher(line).matches()
                    && !line.contains(".java")
                    && Stream.of(line.split(" ")).noneMatch(LONG_OPTIONS::contains);
        }

        public void assertPrintsItsOutput() throws IOException {
            assertThat(printed()).as("%s: %s", page, line).matches(outputPattern(output));
        }

        private String printed() throws IOException {
            List<String> words = List.of(line.split(" "));
            if (words.get(0).equals("cat")) {
                return Files.readString(ROOT.resolve(words.get(1)));
            }
            // The pages' commands run at the top of the checkout, and a test in the directory of its module.
            CliRun result = CliRun.of(words.stream()
                    .skip(1)
                    .map(word -> word.startsWith("checker/") ? ROOT.resolve(word) : word)
                    .toArray());
            return (result.out() + result.err()).replace(ROOT + "/", "");
        }
    }

    private MarkdownPages() {}

    public static List<Link> links() throws IOException {
        List<Link> links = new ArrayList<>();
        for (Path page : pages()) {
            for (Matcher link = LINK.matcher(Files.readString(page)); link.find(); ) {
                Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                links.add(new Link(page, target.normalize(), link.group(2)));
            }
        }
        return links;
    }

    public static List<ShownCommand> commands() throws IOException {
        List<ShownCommand> commands = new ArrayList<>();
        for (Path page : pages()) {
            commands.addAll(commands(page));
        }
        return commands;
    }

    private static List<ShownCommand> commands(Path page) throws IOException {
        return BLOCK.matcher(Files.readString(page))
                .results()
                .flatMap(block -> COMMAND.matcher(block.group(1)).results())
                .map(command -> new ShownCommand(page, command.group(1), command.group(2)))
                .toList();
    }

    /** The output that a page shows for the command that ends with this text. */
    public static Pattern shownIn(String page, String endOfCommand) throws IOException {
        return commands(ROOT.resolve(page)).stream()
                .filter(command -> command.line().endsWith(endOfCommand))
                .map(command -> outputPattern(command.output()))
                .findFirst()
                .orElseThrow();
    }

    /** The pages that git tracks or would add. Without git or a repository, all pages outside the build directories. */
    static List<Path> pages() throws IOException {
        if (Files.exists(ROOT.resolve(".git")) && Subprocess.findOnPath("git") != null) {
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

    /** A line of dots stands for any lines. */
    private static Pattern outputPattern(String text) {
        return Pattern.compile(text.lines()
                .map(line -> line.equals("...") ? "(?:.*\\n)*?" : Pattern.quote(line) + "\\n")
                .collect(Collectors.joining()));
    }

    private static String anchor(String heading) {
        return heading.replaceFirst("^#+ ", "")
                .toLowerCase()
                .replaceAll("[^a-z0-9_ -]", "")
                .replace(' ', '-');
    }
}
