package dev.pagetwin.checker.linux.common.csyntax;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * One piece of a source file: a statement, a declaration, a directive, the head of a branch or loop, a label or a
 * brace. For example, <code>if (a) { b(); }</code> is four units. A unit may span several lines.
 *
 * @param name the name that it defines; empty if it defines none
 * @param first its first line
 * @param last its last line
 * @param end the offset after its last character
 * @param depth the number of blocks around it, counting those without braces; a brace is inside its block
 * @param words the texts of its tokens
 */
public record Unit(Kind kind, String name, int first, int last, int end, int depth, List<String> words) {
    /** Matches the words of a declaration without a value, such as {@code struct page * page ;}. */
    private static final Pattern VARIABLE = Pattern.compile("\\w+ [\\w*][\\w*,\\[\\] ]*;");

    public enum Kind {
        SIGNATURE,
        STATEMENT,
        /** The head of a branch or loop. */
        CONTROL,
        LABEL,
        OPEN,
        CLOSE,
        /** The definition of a macro, a variable, a type or an enumerator. */
        DEFINITION,
        /** {@code #if} and its relatives. */
        CONDITIONAL,
        /** A prototype, an include or the like. */
        DECLARATION
    }

    static Unit of(Kind kind, String name, int depth, List<Token> tokens) {
        return new Unit(
                kind,
                name,
                tokens.get(0).line(),
                tokens.get(tokens.size() - 1).line(),
                tokens.get(tokens.size() - 1).end(),
                depth,
                tokens.stream().map(Token::text).toList());
    }

    public boolean overlaps(int from, int to) {
        return from <= to && first <= to && from <= last;
    }

    public boolean jumps() {
        return words.get(0).matches("return|goto|break|continue");
    }

    public Set<String> names() {
        return names(words);
    }

    /** The names among some words. For {@code a->b} or {@code a.b}, the result has only {@code .b}. */
    public static Set<String> names(List<String> words) {
        Set<String> names = new HashSet<>();
        for (int i = 0; i < words.size(); i++) {
            if (Token.isName(words.get(i)) && !isMemberAccessAt(words, i + 1)) {
                boolean isField = isMemberAccessAt(words, i - 1);
                names.add((isField ? "." : "") + words.get(i));
            }
        }
        return names;
    }

    private static boolean isMemberAccessAt(List<String> words, int index) {
        return 0 <= index && index < words.size() && words.get(index).matches("\\.|->");
    }

    /** A placeholder for a deleted statement, such as {@code (void)0;}. */
    public boolean doesNothing() {
        return kind == Kind.STATEMENT && String.join(" ", words).matches("(\\( void \\) (\\w+|\\( \\w+ \\)) )?;");
    }

    /** Whether this unit has no code of its own, like a brace, a label, or a variable without a value. */
    public boolean isStructural() {
        return is(Kind.OPEN, Kind.CLOSE, Kind.LABEL, Kind.CONDITIONAL, Kind.DECLARATION)
                || is(Kind.CONTROL) && words.size() == 1
                || is(Kind.STATEMENT)
                        && !jumps()
                        && VARIABLE.matcher(String.join(" ", words)).matches();
    }

    public boolean is(Kind... kinds) {
        return List.of(kinds).contains(kind);
    }
}
