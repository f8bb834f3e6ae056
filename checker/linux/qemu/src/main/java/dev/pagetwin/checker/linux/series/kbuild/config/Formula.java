package dev.pagetwin.checker.linux.series.kbuild.config;

import dev.pagetwin.checker.linux.common.csyntax.Token;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The condition of an {@code #if}, reduced to a boolean formula over config options and macros. For example,
 * {@code defined(CONFIG_A) && !IS_ENABLED(CONFIG_B)} becomes {@code All(A on, B off)}. Any other test, such as a
 * comparison, has an unknown value. The coverage report uses formulas to explain why a line was not compiled.
 */
public sealed interface Formula {
    /** True if the option or macro {@code name} is defined (for {@code on}), or undefined (for {@code !on}). */
    record Literal(String name, boolean on) implements Formula {}

    /** A value that no option changes: false for 0, true for 1, and unknown for a test such as {@code A > 2}. */
    record FixedTruth(Truth truth) implements Formula {}

    /** A conjunction. */
    record All(List<Formula> parts) implements Formula {}

    /** A disjunction. */
    record Any(List<Formula> parts) implements Formula {}

    /**
     * Parses the tokens of a condition. Negations are pushed down to the literals.
     *
     * @param asWritten true to get the formula of the condition as it is written, false to get its negation
     */
    static Formula parse(List<String> words, boolean asWritten) {
        if (indexOutsideParentheses(words, "?") >= 0) {
            return new FixedTruth(Truth.UNKNOWN);
        }
        // Split at the operator with the lowest precedence.
        for (String operator : List.of("||", "&&")) {
            int operatorIndex = indexOutsideParentheses(words, operator);
            if (operatorIndex >= 0) {
                List<Formula> sides = List.of(
                        parse(words.subList(0, operatorIndex), asWritten),
                        parse(words.subList(operatorIndex + 1, words.size()), asWritten));
                // De Morgan's laws: negating "a || b" gives "!a && !b", and negating "a && b" gives "!a || !b".
                boolean needsBoth = asWritten ? operator.equals("&&") : operator.equals("||");
                return needsBoth ? new All(sides) : new Any(sides);
            }
        }
        String first = words.isEmpty() ? "" : words.get(0);
        if (first.equals("!")) {
            return parse(words.subList(1, words.size()), !asWritten);
        }
        // A test for a name stands for the name: "defined(CONFIG_A)" is read as "(CONFIG_A)". A leading "if" is
        // ignored.
        if (first.matches("if|defined|IS_(ENABLED|BUILTIN|REACHABLE)")) {
            return parse(words.subList(1, words.size()), asWritten);
        }
        if (first.equals("(") && indexOfClosing(words, 0) == words.size() - 1) {
            return parse(words.subList(1, words.size() - 1), asWritten);
        }
        if (words.size() == 1 && first.matches("[01]")) {
            boolean value = first.equals("1");
            return new FixedTruth(Truth.of(asWritten ? value : !value));
        }
        boolean isSingleName = words.size() == 1 && Token.isName(first);
        return isSingleName ? new Literal(first, /* on= */ asWritten) : new FixedTruth(Truth.UNKNOWN);
    }

    /**
     * Evaluates this formula. A name in {@code options} is on. Any other name is off if it starts with {@code CONFIG_},
     * and otherwise unknown.
     */
    default Truth evaluate(Set<String> options) {
        return switch (this) {
            case FixedTruth(Truth truth) -> truth;
            case Literal(String name, boolean wantedOn) -> {
                boolean on = options.contains(name);
                boolean isKnown = on || name.startsWith("CONFIG_");
                yield isKnown ? Truth.of(on == wantedOn) : Truth.UNKNOWN;
            }
            case Any(List<Formula> parts) ->
                parts.stream().map(part -> part.evaluate(options)).reduce(Truth.NO, Truth::or);
            case All(List<Formula> parts) ->
                parts.stream().map(part -> part.evaluate(options)).reduce(Truth.YES, Truth::and);
        };
    }

    /** Returns the index of the first {@code operator} that is not inside parentheses, or -1. */
    private static int indexOutsideParentheses(List<String> words, String operator) {
        // Each step skips one word, or a whole group in parentheses.
        for (int i = 0; i < words.size(); i = indexOfClosing(words, i) + 1) {
            if (words.get(i).equals(operator)) {
                return i;
            }
        }
        return -1;
    }

    /**
     * If the word at {@code start} is an opening parenthesis, returns the index of the matching closing one, or the
     * number of words if there is none. For any other word, returns {@code start}.
     */
    private static int indexOfClosing(List<String> words, int start) {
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
     * Returns the config options that would have to be switched on to make this formula true. For a disjunction, the
     * part that needs the fewest options is chosen. A {@link FixedTruth} is assumed to hold.
     *
     * @param isOn tells which options are on now
     * @return an empty set if no option is missing; an empty optional if switching options on cannot help, as for
     *     {@code !CONFIG_A} while CONFIG_A is on
     */
    default Optional<Set<String>> missingOptions(Predicate<String> isOn) {
        return switch (this) {
            case FixedTruth _ -> Optional.of(Set.of());
            case Literal(String name, boolean wantedOn) -> {
                if (isOn.test(name)) {
                    // If the formula needs this option off, switching more options on cannot help.
                    yield wantedOn ? Optional.of(Set.of()) : Optional.empty();
                }
                boolean isMissingOption = wantedOn && name.startsWith("CONFIG_");
                yield Optional.of(isMissingOption ? Set.of(name) : Set.<String>of());
            }
            case Any(List<Formula> parts) ->
                parts.stream()
                        .flatMap(part -> part.missingOptions(isOn).stream())
                        .min(Comparator.comparingInt(Set::size));
            case All(List<Formula> parts) -> missingOptionsOfAll(parts, isOn);
        };
    }

    private static Optional<Set<String>> missingOptionsOfAll(List<Formula> parts, Predicate<String> isOn) {
        Set<String> options = new TreeSet<>();
        for (Formula part : parts) {
            Optional<Set<String>> more = part.missingOptions(isOn);
            boolean isUnsatisfiable = more.isEmpty();
            if (isUnsatisfiable) {
                return more;
            }
            options.addAll(more.get());
        }
        return Optional.of(options);
    }
}
