package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * An assertion about the outcomes of a litmus test, such as {@code require n=1 5:tag=3 5:!cont}. That line says: in the
 * cases where the variable {@code n} is 1, call 5 must show the tag 3 and no contiguous bit. {@link ClaimCheck} checks
 * a claim against all cases of a test.
 *
 * <p>In the example, {@code require} is the {@link Kind}, {@code n=1} selects the cases, and the other two words are
 * {@link Term}s. Each term compares one {@link Fact}, such as {@code 5:tag}, with values.
 *
 * @param line the claim's line in the file, from 1
 * @param text the line as it was written
 * @param selectedValues for each variable that the claim names, the values to which the claim applies
 * @param terms an outcome matches the claim if it matches all of the terms
 */
public record Claim(int line, String text, Kind kind, Map<String, List<String>> selectedValues, List<Term> terms) {
    /** What must be true of the outcomes of each case. */
    public enum Kind {
        /** No outcome matches, on any page. */
        FORBID,
        /** Every outcome matches, on every page. */
        REQUIRE,
        /**
         * Like {@link #REQUIRE}, but it states the situation that the test wants to reach. A case that breaks it has
         * not reached that situation, and is inconclusive instead of failed.
         */
        ASSUME,
        /** Some outcome matches, on some page. */
        EXISTS;

        /** The kind that a line with this first word has, or null if the line is no claim. */
        static @Nullable Kind named(String word) {
            for (Kind kind : values()) {
                if (Output.lowerCaseName(kind).equals(word)) {
                    return kind;
                }
            }
            return null;
        }
    }

    /** How a fact compares with a value. Only numbers are less or greater than others. */
    public enum Relation {
        EQUAL("="),
        LESS("<"),
        AT_MOST("<="),
        GREATER(">"),
        AT_LEAST(">=");

        private final String symbol;

        Relation(String symbol) {
            this.symbol = symbol;
        }

        static Relation of(String symbol) {
            return Stream.of(values())
                    .filter(relation -> relation.symbol.equals(symbol))
                    .findFirst()
                    .orElseThrow();
        }

        private boolean holds(String left, String right) {
            if (!Fact.isNumber(left) || !Fact.isNumber(right)) {
                return this == EQUAL && left.equals(right);
            }
            int sign = Long.compare(Long.parseLong(left), Long.parseLong(right));
            return switch (this) {
                case EQUAL -> sign == 0;
                case LESS -> sign < 0;
                case AT_MOST -> sign <= 0;
                case GREATER -> sign > 0;
                case AT_LEAST -> sign >= 0;
            };
        }
    }

    /**
     * One comparison of a fact, such as {@code 5:tag=1,2}. The term holds if the comparison is true for at least one of
     * the values. A {@code negated} term holds if it is true for none of them.
     *
     * @param valuesByVariables the values to compare with. They may depend on variables, so they are keyed by each
     *     case's assignment of the variables
     * @param comparedFact a fact to compare with in place of the values, as in {@code 5:tag=3:tag}; or null
     */
    public record Term(
            Fact fact,
            boolean negated,
            Relation relation,
            Map<Map<String, String>, List<String>> valuesByVariables,
            @Nullable Fact comparedFact) {
        private List<Fact> facts() {
            Fact compared = comparedFact;
            return compared == null ? List.of(fact) : List.of(fact, compared);
        }

        List<String> valuesFor(Litmus.Case testCase) {
            return valuesByVariables.getOrDefault(testCase.valueByVariable(), List.of());
        }

        private boolean matches(Litmus.Case testCase, RunOutcome outcome, int page) {
            Fact compared = comparedFact;
            String actual = fact.valueIn(outcome, page);
            List<String> wanted = compared == null ? valuesFor(testCase) : List.of(compared.valueIn(outcome, page));
            boolean matchesAValue = wanted.stream().anyMatch(value -> relation.holds(actual, value));
            return negated ? !matchesAValue : matchesAValue;
        }
    }

    /** The facts that the claim is about. */
    List<Fact> facts() {
        return terms.stream().flatMap(term -> term.facts().stream()).toList();
    }

    /** Whether no fact of the claim is unknown in these outcomes. */
    boolean isKnownIn(Collection<RunOutcome> outcomes) {
        return facts().stream().noneMatch(fact -> fact.isUnknownIn(outcomes));
    }

    /**
     * Whether the claim applies to a case: the case has the selected values, and makes each call that the claim names.
     * A case may lack a call, because a call that was chosen for an {@code any} line has made it impossible.
     */
    public boolean appliesTo(Litmus.Case testCase) {
        return testCase.hasValuesAmong(selectedValues)
                && facts().stream()
                        .allMatch(fact -> testCase.anyChoice().indexInProgram(fact.call()) != Program.NO_CALL);
    }

    /** Whether the claim holds for a case that has these outcomes. */
    public boolean holdsFor(Litmus.Case testCase, Collection<RunOutcome> outcomes) {
        Predicate<RunOutcome> matches = outcome -> matches(testCase, outcome);
        return switch (kind) {
            case FORBID -> outcomes.stream().noneMatch(matches);
            case REQUIRE, ASSUME -> outcomes.stream().allMatch(matches);
            case EXISTS -> outcomes.stream().anyMatch(matches);
        };
    }

    /** Whether an outcome matches all terms. The terms are grouped by call, since each call has its own pages. */
    private boolean matches(Litmus.Case testCase, RunOutcome outcome) {
        Map<Integer, List<Term>> byCall = terms.stream().collect(Collectors.groupingBy(term -> term.fact.call()));
        return byCall.values().stream().allMatch(callTerms -> matchOnSamePage(callTerms, testCase, outcome));
    }

    /**
     * Whether the terms about one call all match on the same page. For {@code require} and {@code assume} that must be
     * true of every page. For the other kinds, one page is enough.
     */
    private boolean matchOnSamePage(List<Term> callTerms, Litmus.Case testCase, RunOutcome outcome) {
        // A fact has one value for each page, or a single value if all are equal. So take the longest list.
        int pages = 0;
        for (Term term : callTerms) {
            for (Fact fact : term.facts()) {
                pages = Math.max(pages, fact.valuesIn(outcome).size());
            }
        }
        IntPredicate pageMatches = page -> callTerms.stream().allMatch(term -> term.matches(testCase, outcome, page));
        if (kind == Kind.REQUIRE || kind == Kind.ASSUME) {
            return IntStream.range(0, pages).allMatch(pageMatches);
        }
        return IntStream.range(0, pages).anyMatch(pageMatches);
    }
}
