package dev.pagetwin.checker.linux.series.kbuild;

import dev.pagetwin.checker.common.csyntax.Token;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A condition of C or Kconfig, reduced to the options and macros that it tests. Any other test, such as a comparison,
 * counts as satisfiable both ways.
 */
public sealed interface Formula {
    Formula TRUE = new All(List.of());

    /** An option or a macro that must be on, or off. */
    record Literal(String name, boolean on) implements Formula {}

    /** A conjunction. */
    record All(List<Formula> parts) implements Formula {}

    /** A disjunction. */
    record Any(List<Formula> parts) implements Formula {}

    /** Returns the condition under which the expression with these tokens has this value. */
    static Formula parse(List<String> words, boolean value) {
        for (String operator : List.of("||", "&&")) {
            for (int i = 0; i < words.size(); i = closing(words, i) + 1) {
                if (words.get(i).equals(operator)) {
                    List<Formula> sides = List.of(
                            parse(words.subList(0, i), value), parse(words.subList(i + 1, words.size()), value));
                    // By De Morgan, a false || needs both sides, as a true && does.
                    boolean needsBoth = operator.equals("&&") == value;
                    return needsBoth ? new All(sides) : new Any(sides);
                }
            }
        }
        String first = words.isEmpty() ? "" : words.get(0);
        if (first.matches("!|(el)?if(n?def)?|defined|IS_(ENABLED|BUILTIN|REACHABLE)|(un)?likely")) {
            boolean negates = first.matches("!|.*ndef");
            return parse(words.subList(1, words.size()), negates ? !value : value);
        }
        if (first.equals("(") && closing(words, 0) == words.size() - 1) {
            return parse(words.subList(1, words.size() - 1), value);
        }
        return words.size() == 1 && Token.isName(first) ? new Literal(first, value) : TRUE;
    }

    /** The parenthesis that closes the one at this index; for any other word, the same index. */
    private static int closing(List<String> words, int start) {
        int depth = 0;
        for (int i = start; i < words.size(); i++) {
            if (words.get(i).equals("(")) {
                depth++;
            } else if (words.get(i).equals(")")) {
                depth--;
            }
            if (depth <= 0) {
                return i;
            }
        }
        return words.size();
    }

    /**
     * Returns a small set of options that satisfies this formula, or nothing if none does.
     *
     * @param literals gives the same answer for a single literal
     */
    default Optional<Set<String>> solve(Function<Literal, Optional<Set<String>>> literals) {
        if (this instanceof Literal literal) {
            return literals.apply(literal);
        }
        if (this instanceof Any disjunction) {
            return disjunction.parts.stream()
                    .flatMap(part -> part.solve(literals).stream())
                    .min(Comparator.comparingInt(Set::size));
        }
        Set<String> options = new TreeSet<>();
        for (Formula part : ((All) this).parts) {
            Optional<Set<String>> more = part.solve(literals);
            if (more.isEmpty()) {
                return more;
            }
            options.addAll(more.get());
        }
        return Optional.of(options);
    }

    /**
     * Returns the options that this formula needs besides those that are {@code on}, or nothing if it needs one of
     * those off.
     */
    default Optional<Set<String>> lacks(Predicate<String> on) {
        return solve(literal -> {
            if (on.test(literal.name) && !literal.on) {
                return Optional.empty();
            }
            boolean lacking = literal.on && literal.name.startsWith("CONFIG_") && !on.test(literal.name);
            return Optional.of(lacking ? Set.of(literal.name) : Set.<String>of());
        });
    }
}
