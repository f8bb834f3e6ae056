package dev.pagetwin.checker.cli.pages;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The rule for a line of Markdown prose: it fits in 120 columns, or it ends where its one sentence does. */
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

    /** A line that ends with a sentence, or with a clause before a list. */
    private static final Pattern COMPLETE_LINE = Pattern.compile(".*[.?!:;](\\*\\*|[\")])?");

    /** The start of a line that goes on with a paragraph, and is no list item, table row, heading or code block. */
    private static final Pattern CONTINUATION = Pattern.compile(" *(?![-*] |\\d+\\. |[|#<>]|```)\\S.*");

    private MarkdownLines() {}

    /** The long lines whose sentence goes on in the next line. Those neither wrap, nor hold one sentence. */
    public static List<String> longLinesThatBreakASentence(String page) {
        List<String> lines = page.lines().toList();
        List<String> found = new ArrayList<>();
        boolean inCodeBlock = false;
        for (int i = 0; i + 1 < lines.size(); i++) {
            String line = lines.get(i);
            if (line.stripLeading().startsWith("```")) {
                inCodeBlock = !inCodeBlock;
            }
            boolean goesOn = !COMPLETE_LINE.matcher(line).matches()
                    && CONTINUATION.matcher(lines.get(i + 1)).matches();
            if (!inCodeBlock && isLongProse(line) && goesOn) {
                found.add(line);
            }
        }
        return found;
    }

    private static boolean isLongProse(String line) {
        return line.length() > COLUMNS && !UNBREAKABLE.matcher(line).matches();
    }

    /** Gives each sentence of a long line a line of its own. The page renders as before. */
    public static String splitLongLines(String page) {
        List<String> lines = new ArrayList<>();
        boolean inCodeBlock = false;
        for (String line : page.split("\n", -1)) {
            if (line.stripLeading().startsWith("```")) {
                inCodeBlock = !inCodeBlock;
            }
            if (inCodeBlock || !isLongProse(line)) {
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
