package dev.pagetwin.checker.linux.kbuild;

import dev.pagetwin.checker.common.csyntax.Token;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/** A condition of C or Kconfig, as far as it tests names. What else it tests may hold, and so may the opposite. */
public sealed interface Formula {
    Formula TRUE = new All(List.of());

    /** An option or a macro that must be on, or off. */
    record Literal(String name, boolean on) implements Formula {}

    record All(List<Formula> parts) implements Formula {}

    record Any(List<Formula> parts) implements Formula {}

    /** What must hold for the expression with these tokens to have this value. */
    static Formula parse(List<String> words, boolean value) {
        for (String operator : List.of("||", "&&")) {
            for (int i = 0; i < words.size(); i = closing(words, i) + 1) {
                if (words.get(i).equals(operator)) {
                    List<Formula> sides = List.of(
                            parse(words.subList(0, i), value), parse(words.subList(i + 1, words.size()), value));
                    return operator.equals("&&") == value ? new All(sides) : new Any(sides);
                }
            }
        }
        String first = words.isEmpty() ? "" : words.get(0);
        if (first.matches("!|(el)?if(n?def)?|defined|IS_(ENABLED|BUILTIN|REACHABLE)|(un)?likely")) {
            return parse(words.subList(1, words.size()), value != first.matches("!|.*ndef"));
        }
        if (first.equals("(") && closing(words, 0) == words.size() - 1) {
            return parse(words.subList(1, words.size() - 1), value);
        }
        return words.size() == 1 && Token.isName(first) ? new Literal(first, value) : TRUE;
    }

    /** The parenthesis that closes the one at this index; for any other word, the same index. */
    private static int closing(List<String> words, int start) {
        for (int i = start, depth = 0; i < words.size(); i++) {
            depth += words.get(i).equals("(") ? 1 : words.get(i).equals(")") ? -1 : 0;
            if (depth <= 0) {
                return i;
            }
        }
        return words.size();
    }

    /** The fewest options that make it hold, given those for each literal. Empty if none do. */
    default Optional<Set<String>> solve(Function<Literal, Optional<Set<String>>> literals) {
        if (this instanceof Literal literal) {
            return literals.apply(literal);
        }
        if (this instanceof Any any) {
            return any.parts.stream()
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

    /** The options that it needs besides those that are {@code on}. Empty if it needs one of those off. */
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
