package dev.pagetwin.checker.linux.common.csyntax;

import java.util.ArrayList;
import java.util.List;

/**
 * A token of C or assembly. A directive and a line of assembly end with the extra token {@link #END}. {@code line}
 * counts from 1, and {@code end} is the offset after the last character.
 */
public record Token(String text, int line, int end, boolean directive, boolean firstColumn) {
    static final String END = "\n";

    /** Drops comments and white space. */
    public static List<Token> scan(String source, boolean assembly) {
        List<Token> tokens = new ArrayList<>();
        String text = source + END;
        int line = 1;
        int endOfLine = text.indexOf('\n');
        int tokensInLine = 0;
        boolean directive = false;
        Lexer lexer = new Lexer(text);
        while (lexer.next()) {
            while (endOfLine < lexer.start()) {
                line++;
                endOfLine = text.indexOf('\n', endOfLine + 1);
            }
            if (lexer.kind() == Lexer.Kind.NEWLINE) {
                if (tokensInLine > 0 && (directive || assembly)) {
                    int lastLine = tokens.getLast().line;
                    tokens.add(new Token(END, lastLine, lexer.end(), directive, /* firstColumn= */ false));
                }
                tokensInLine = 0;
                directive = false;
            } else if (lexer.kind() != Lexer.Kind.COMMENT) {
                String word = lexer.text();
                directive |= tokensInLine == 0 && word.equals("#");
                char previous = lexer.start() == 0 ? '\n' : text.charAt(lexer.start() - 1);
                // "#define F (x)" differs from "#define F(x)", so the parenthesis after the name keeps its space.
                boolean startsMacroBody =
                        directive && tokensInLine == 3 && word.equals("(") && Character.isWhitespace(previous);
                tokens.add(new Token(startsMacroBody ? " (" : word, line, lexer.end(), directive, previous == '\n'));
                tokensInLine++;
            }
        }
        return tokens;
    }

    public static boolean isName(String text) {
        return Character.isJavaIdentifierStart(text.charAt(0));
    }
}
