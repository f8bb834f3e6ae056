package dev.pagetwin.checker.linux.triage.repro;

import dev.pagetwin.checker.common.text.Wrap;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lays out the C file of a {@link ShortReproducer}. A line of a helper that starts with a mark is moved: {@code ->
 * setbuf(stdout, NULL);} goes to the top of {@code main()}.
 */
final class CFileLayout {
    /** Marks a paragraph for the comment at the top of the C file. */
    private static final String COMMENT_MARK = "-- ";

    /** Marks a statement for the top of {@code main()}. */
    private static final String MAIN_MARK = "-> ";

    /** Marks a statement that goes directly before the calls. If a parent forks children, each child runs it. */
    private static final String PROCESS_MARK = "=> ";

    private static final String MOVED_LINE = "(?m)^(#include|->|=>|--) .*\n";

    /** Leaves room for three tabs in 100 columns. */
    private static final int WIDTH = 78;

    private CFileLayout() {}

    static String source(
            List<String> introduction,
            String helpers,
            List<String> parentStatements,
            List<String> callStatements,
            boolean takesArguments) {
        String source = comment(Stream.concat(introduction.stream(), linesMarked(helpers, COMMENT_MARK)))
                + includes(helpers)
                + helpers.replaceAll(MOVED_LINE, "")
                + mainFunction(helpers, parentStatements, callStatements, takesArguments);
        return withoutExtraBlankLines(source);
    }

    /** Asterisks in the text become dots, so that none can end the comment. */
    private static String comment(Stream<String> paragraphs) {
        return paragraphs
                .map(text -> String.join("\n * ", Wrap.words("", text.replace('*', '.'), WIDTH - " * ".length())))
                .collect(Collectors.joining("\n *\n * ", "/*\n * ", "\n */\n"));
    }

    private static String includes(String helpers) {
        return linesMarked(helpers, "#include ")
                .distinct()
                .sorted()
                .map(file -> "#include " + file + "\n")
                .collect(Collectors.joining("", "#define _GNU_SOURCE\n", "\n"));
    }

    private static String mainFunction(
            String helpers, List<String> parentStatements, List<String> callStatements, boolean takesArguments) {
        String body = Stream.of(
                        linesMarked(helpers, MAIN_MARK),
                        parentStatements.stream(),
                        linesMarked(helpers, PROCESS_MARK),
                        callStatements.stream())
                .flatMap(lines -> lines)
                .map(line -> wrapStatement("\t" + line).stripTrailing() + "\n")
                .collect(Collectors.joining());
        return "\nint main(" + (takesArguments ? "int argc, char **argv" : "void") + ")\n{\n" + body + "}\n";
    }

    /** A statement with a string literal stays whole. */
    private static String wrapStatement(String line) {
        int lastCommaThatFits = line.lastIndexOf(", ", WIDTH);
        if (line.length() <= WIDTH || lastCommaThatFits < 0 || line.contains("\"")) {
            return line;
        }
        int end = lastCommaThatFits + 1;
        // The continuation line starts with the same tabs as this line, and then six spaces: these five, and the
        // one after the comma.
        String indent = line.replaceFirst("[^\t].*", "     ");
        return line.substring(0, end) + "\n" + wrapStatement(indent + line.substring(end));
    }

    private static String withoutExtraBlankLines(String source) {
        return source.replaceAll("\n{3,}", "\n\n").replaceAll("(#define .*\n)\n(?=#define)", "$1");
    }

    private static Stream<String> linesMarked(String text, String mark) {
        return text.lines().filter(line -> line.startsWith(mark)).map(line -> line.substring(mark.length()));
    }
}
