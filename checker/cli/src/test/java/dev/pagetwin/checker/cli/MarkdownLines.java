package dev.pagetwin.checker.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The rule for a line of Markdown prose: it fits in 120 columns, or it is one sentence. */
public final class MarkdownLines {
    private static final int COLUMNS = 120;

    /** A table row, a heading or HTML, none of which can be continued on the next line. */
    private static final Pattern UNBREAKABLE = Pattern.compile(" *[|#<].*");

    private static final Pattern INDENT_AND_BULLET = Pattern.compile(" *([-*] |\\d+\\. )?");

    /** Code, a link or a quotation. A full stop within one ends no sentence of the page. */
    private static final Pattern SPAN = Pattern.compile("`[^`]*`|\\[[^\\]]*\\]\\([^)]*\\)|\"[^\"]*[^\".?!]\"");

    /** The end of a sentence, unless the next one would read as a list item or a heading at the start of a line. */
    private static final Pattern END_OF_SENTENCE =
            Pattern.compile("(?<!\\be\\.g|\\bi\\.e|\\bvs)[.?!](\\*\\*|[\")])? +(?=\\S)(?!(\\d+[.)]|[-+*>#|]+) )");

    private MarkdownLines() {}

    /** Gives each sentence of a long line a line of its own. The page renders as before. */
    public static String splitLongLines(String page) {
        List<String> lines = new ArrayList<>();
        boolean inCodeBlock = false;
        for (String line : page.split("\n", -1)) {
            if (line.stripLeading().startsWith("```")) {
                inCodeBlock = !inCodeBlock;
            }
            if (inCodeBlock
                    || line.length() <= COLUMNS
                    || UNBREAKABLE.matcher(line).matches()) {
                lines.add(line);
            } else {
                lines.addAll(sentencesOf(line));
            }
        }
        return String.join("\n", lines);
    }

    private static List<String> sentencesOf(String line) {
        Matcher bullet = INDENT_AND_BULLET.matcher(line);
        int indent = bullet.lookingAt() ? bullet.end() : 0;
        String masked =
                SPAN.matcher(line).replaceAll(span -> "x".repeat(span.group().length()));

        List<String> sentences = new ArrayList<>();
        String prefix = line.substring(0, indent);
        int start = indent;
        for (Matcher end = END_OF_SENTENCE.matcher(masked); end.find(start); start = end.end()) {
            sentences.add(prefix + line.substring(start, end.end()).stripTrailing());
            prefix = " ".repeat(indent);
        }
        sentences.add(prefix + line.substring(start));
        return sentences;
    }
}
