package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.Token;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The condition of an {@code #if}, as a boolean formula over config options and macros. Any other test, such as a
 * comparison, has an unknown value.
 */
public sealed interface Formula {
    record Literal(String name, boolean on) implements Formula {}

    /** A value that no option changes: false for 0, true for 1, and unknown for a test such as {@code A > 2}. */
    record FixedTruth(Truth truth) implements Formula {}

    record All(List<Formula> parts) implements Formula {}

    record Any(List<Formula> parts) implements Formula {}

    /** Pushes negations down to the literals. Unless {@code asWritten}, returns the negation of the condition. */
    static Formula parse(List<String> words, boolean asWritten) {
        if (indexOutsideParentheses(words, "?") >= 0) {
            return new FixedTruth(Truth.UNKNOWN);
        }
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

    /** A name that is not in {@code options} is off if it starts with {@code CONFIG_}, and otherwise unknown. */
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

    /** Returns -1 if there is none. */
    private static int indexOutsideParentheses(List<String> words, String operator) {
        for (int i = 0; i < words.size(); i = indexOfClosing(words, i) + 1) {
            if (words.get(i).equals(operator)) {
                return i;
            }
        }
        return -1;
    }

    /** Returns {@code start} for a word that opens no parenthesis, and the number of words if it is not closed. */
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
     * Returns the fewest options to switch on to make this true, assuming that a {@link FixedTruth} holds. An empty
     * optional if switching options on cannot help.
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
