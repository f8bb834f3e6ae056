package dev.pagetwin.checker.linux.common.csyntax;

import java.util.List;
import java.util.stream.IntStream;

/**
 * A cursor over the tokens of C or assembly. It accepts any text: the start of an unclosed literal or comment is
 * punctuation. It allocates nothing per token, because it reads megabytes for each object file.
 */
public final class Lexer {
    public enum Kind {
        WORD,
        /** A string or character literal, with its quotes. */
        LITERAL,
        /** A compound assignment is two tokens, such as {@code + =}. */
        PUNCTUATION,
        COMMENT,
        /** The end of a line, unless a backslash precedes it. */
        NEWLINE
    }

    /** A ready-made string for each ASCII character, so that {@link #text} need not allocate one. */
    private static final String[] ASCII =
            IntStream.range(0, 128).mapToObj(Character::toString).toArray(String[]::new);

    private final String source;

    /** A copy of {@link #source} as an array, which is faster to read until the JVM has optimised this code. */
    private final char[] chars;

    private Kind kind = Kind.NEWLINE;
    private int start;
    private int end;

    public Lexer(String source) {
        this.source = source;
        this.chars = source.toCharArray();
    }

    /** Replaces all tokens of the given kinds with spaces, but keeps newlines, and so offsets and line numbers. */
    public static String blank(String source, Kind... kinds) {
        List<Kind> blanked = List.of(kinds);
        char[] text = source.toCharArray();
        Lexer lexer = new Lexer(source);
        while (lexer.next()) {
            if (blanked.contains(lexer.kind)) {
                for (int at = lexer.start; at < lexer.end; at++) {
                    text[at] = text[at] == '\n' ? '\n' : ' ';
                }
            }
        }
        return new String(text);
    }

    public boolean next() {
        start = skipSpace(end);
        if (start == chars.length) {
            return false;
        }
        char first = chars[start];
        kind = Kind.PUNCTUATION;
        end = start + 1;
        if (isWordPart(first)) {
            kind = Kind.WORD;
            end = endOfWord(end);
        } else if (first == '\n') {
            kind = Kind.NEWLINE;
        } else if (first == '"' || first == '\'') {
            readLiteral(first);
        } else if (first == '/') {
            readCommentIfAny();
        } else if (end < chars.length && isTwoCharacterOperator(first, chars[end])) {
            end++;
        }
        return true;
    }

    public Kind kind() {
        return kind;
    }

    public int start() {
        return start;
    }

    /** The offset after the token's last character. */
    public int end() {
        return end;
    }

    public String text() {
        char first = chars[start];
        return end == start + 1 && first < ASCII.length ? ASCII[first] : source.substring(start, end);
    }

    /**
     * Merges a run of {@code characters} into the current token: with {@code "+="}, the {@code +} in {@code a += b}
     * becomes {@code +=}.
     */
    public void joinAdjacent(String characters) {
        if (characters.indexOf(chars[start]) < 0) {
            return;
        }
        while (end < chars.length && characters.indexOf(chars[end]) >= 0) {
            end++;
        }
    }

    private int endOfWord(int from) {
        int at = from;
        while (at < chars.length && isWordPart(chars[at])) {
            at++;
        }
        return at;
    }

    private static boolean isWordPart(char c) {
        boolean isLetter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        boolean isDigit = c >= '0' && c <= '9';
        boolean isBeyondPrintableAscii = c > '~';
        return isLetter || isDigit || c == '_' || c == '$' || isBeyondPrintableAscii;
    }

    private static boolean isTwoCharacterOperator(char first, char second) {
        return switch (first) {
            case '+', '&', '|' -> second == first;
            case '-' -> second == '-' || second == '>';
            case '<', '>' -> second == first || second == '=';
            case '=', '!' -> second == '=';
            default -> false;
        };
    }

    /** Skips white space and backslash-newline pairs, but not a bare newline, which is a token. */
    private int skipSpace(int from) {
        int at = from;
        while (at < chars.length) {
            char c = chars[at];
            if (c <= ' ' && c != '\n') {
                at++;
            } else if (c == '\\' && (source.startsWith("\n", at + 1) || source.startsWith("\r\n", at + 1))) {
                at = source.indexOf('\n', at) + 1;
            } else {
                break;
            }
        }
        return at;
    }

    private void readLiteral(char quote) {
        for (int at = start + 1; at < chars.length; at++) {
            char c = chars[at];
            if (c == quote) {
                kind = Kind.LITERAL;
                end = at + 1;
                return;
            } else if (c == '\n') {
                return;
            } else if (c == '\\') {
                at++;
            }
        }
    }

    private void readCommentIfAny() {
        if (source.startsWith("//", start)) {
            int newline = source.indexOf('\n', start);
            kind = Kind.COMMENT;
            end = newline < 0 ? chars.length : newline;
        } else if (source.startsWith("/*", start)) {
            int closing = source.indexOf("*/", start + 2);
            if (closing >= 0) {
                kind = Kind.COMMENT;
                end = closing + 2;
            }
        }
    }
}
