package dev.pagetwin.checker.common.csyntax;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A token of C or assembly. A directive and a line of assembly end with {@link #END}.
 *
 * @param end the offset after its last character
 */
public record Token(String text, int line, int end, boolean directive, boolean firstColumn) {
    static final String END = "\n";

    private static final Pattern TOKEN = Pattern.compile(
            "(?s)\\w+|\n|/\\*.*?\\*/|//[^\n]*|\\\\\r?\n|\"(?:[^\"\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\\n]|\\\\.\\w*)'"
                    + "|->|\\+\\+|--|&&|\\|\\||<<|>>|[=!<>]=|\\S");

    /** Drops comments and white space. */
    public static List<Token> scan(String source, boolean assembly) {
        List<Token> tokens = new ArrayList<>();
        int line = 1;
        int start = 0;
        boolean directive = false;
        for (Matcher matcher = TOKEN.matcher(source + END); matcher.find(); ) {
            String text = matcher.group();
            if (text.equals(END)) {
                if (tokens.size() > start && (directive || assembly)) {
                    tokens.add(new Token(
                            END,
                            tokens.get(tokens.size() - 1).line,
                            matcher.end(),
                            directive,
                            /* firstColumn= */ false));
                }
                start = tokens.size();
                directive = false;
            } else if (!text.startsWith("/*") && !text.startsWith("//") && !text.endsWith(END)) {
                directive |= tokens.size() == start && text.equals("#");
                char previous = matcher.start() == 0 ? '\n' : source.charAt(matcher.start() - 1);
                // A space after a macro's name turns its parameters into its body.
                boolean body =
                        directive && tokens.size() == start + 3 && text.equals("(") && Character.isWhitespace(previous);
                tokens.add(new Token(body ? " (" : text, line, matcher.end(), directive, previous == '\n'));
            }
            for (int at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) {
                line++;
            }
        }
        return tokens;
    }

    public static boolean isName(String text) {
        return Character.isJavaIdentifierStart(text.charAt(0));
    }
}
