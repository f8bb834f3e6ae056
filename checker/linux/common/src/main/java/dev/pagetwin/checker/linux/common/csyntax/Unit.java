package dev.pagetwin.checker.linux.common.csyntax;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * One piece of a C or assembly file. {@code if (a)}, each brace and {@code b();} are a unit each. {@code first} and
 * {@code last} are lines, and {@code end} is the offset after the last character. {@code name} is what it defines, or
 * empty.
 *
 * @param depth the number of blocks around it. The body of a branch or loop is a block even if it has no braces. A
 *     brace has the same depth as the statements that it encloses. A preprocessor directive always has depth 0
 */
public record Unit(Kind kind, String name, int first, int last, int end, int depth, List<String> words) {
    /** Matches the words of a declaration without a value, such as {@code struct page * page ;}. */
    private static final Pattern VARIABLE = Pattern.compile("\\w+ [\\w*][\\w*,\\[\\] ]*;");

    /** Matches the words of {@code ;}, {@code (void)x;} and {@code (void)(x);}, where x is a name or a number. */
    private static final Pattern EMPTY_STATEMENT = Pattern.compile("(\\( void \\) (\\w+|\\( \\w+ \\)) )?;");

    public enum Kind {
        /** The head of a function, before its body. */
        SIGNATURE,
        STATEMENT,
        CONTROL,
        LABEL,
        OPEN,
        CLOSE,
        /** The definition of a macro or, outside any function, of a variable, a type or an enumerator. */
        DEFINITION,
        /** {@code #if} and its relatives. */
        IF_DIRECTIVE,
        /** A prototype, an include or the like. */
        DECLARATION
    }

    static Unit of(Kind kind, String name, int depth, List<Token> tokens) {
        return new Unit(
                kind,
                name,
                tokens.getFirst().line(),
                tokens.getLast().line(),
                tokens.getLast().end(),
                depth,
                tokens.stream().map(Token::text).toList());
    }

    /** False if that range is empty. */
    public boolean overlaps(int from, int to) {
        return from <= to && first <= to && from <= last;
    }

    public boolean jumps() {
        return words.get(0).matches("return|goto|break|continue");
    }

    public Set<String> names() {
        return names(words);
    }

    /**
     * The identifiers and keywords. A member gets a dot, and replaces its owner: {@code x = a->b} gives {@code x} and
     * {@code .b}.
     */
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

    public boolean doesNothing() {
        return kind == Kind.STATEMENT
                && EMPTY_STATEMENT.matcher(String.join(" ", words)).matches();
    }

    /** Whether this unit has no code of its own, like a brace, a label, or a variable without a value. */
    public boolean isStructural() {
        boolean isElseOrDo = is(Kind.CONTROL) && words.size() == 1;
        return is(Kind.OPEN, Kind.CLOSE, Kind.LABEL, Kind.IF_DIRECTIVE, Kind.DECLARATION)
                || isElseOrDo
                || declaresVariableWithoutValue();
    }

    private boolean declaresVariableWithoutValue() {
        // The pattern alone would also match a jump such as "return x ;".
        return is(Kind.STATEMENT)
                && !jumps()
                && VARIABLE.matcher(String.join(" ", words)).matches();
    }

    public boolean is(Kind... kinds) {
        return List.of(kinds).contains(kind);
    }
}
