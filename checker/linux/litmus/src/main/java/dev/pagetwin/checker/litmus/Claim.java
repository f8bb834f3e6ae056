package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A claim of a litmus test. In {@code require n=1 5:tag=3 6:!cont}, {@code require} is the {@link Kind}, {@code n=1}
 * selects the cases, and the rest are {@link Term}s. An outcome matches if it meets all terms. {@code line} counts from
 * 1.
 */
public record Claim(int line, String text, Kind kind, Map<String, List<String>> selectedValues, List<Term> terms) {
    /** What must be true of the outcomes of each case. */
    public enum Kind {
        /** No outcome matches, on any page. */
        FORBID,
        /** Every outcome matches, on every page. */
        REQUIRE,
        /**
         * Like {@link #REQUIRE}, but a case that breaks it is inconclusive. With an {@code any} line, one choice of
         * calls is enough.
         */
        ASSUME,
        /** Some outcome matches, on some page. With an {@code any} line, one choice of calls is enough. */
        EXISTS;

        static @Nullable Kind named(String word) {
            for (Kind kind : values()) {
                if (Output.lowerCaseName(kind).equals(word)) {
                    return kind;
                }
            }
            return null;
        }
    }

    /** If either side is not a number, only {@link #EQUAL} can hold. */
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
     * A comparison: {@code 5:tag=1,2} holds if the tag is 1 or 2, and the negated {@code 5:!tag=1,2} if it is neither.
     *
     * @param valuesByCase the values to compare with, by {@link Litmus.Case#valueByVariable}
     * @param comparedFact a fact to compare with in place of the values, as in {@code 5:tag=3:tag}; or null
     */
    public record Term(
            Fact fact,
            boolean negated,
            Relation relation,
            Map<Map<String, String>, List<String>> valuesByCase,
            @Nullable Fact comparedFact) {
        List<Fact> facts() {
            return comparedFact == null ? List.of(fact) : List.of(fact, comparedFact);
        }

        List<String> valuesFor(Litmus.Case testCase) {
            return valuesByCase.getOrDefault(testCase.valueByVariable(), List.of());
        }

        boolean holds(Litmus.Case testCase, Function<Fact, String> valueOf) {
            String actual = valueOf.apply(fact);
            List<String> wanted = comparedFact == null ? valuesFor(testCase) : List.of(valueOf.apply(comparedFact));
            boolean matchesAValue = (relation == Relation.EQUAL && wanted.contains(actual))
                    || wanted.stream().anyMatch(value -> relation.holds(actual, value));
            return negated != matchesAValue;
        }
    }

    List<Fact> facts() {
        return terms.stream().flatMap(term -> term.facts().stream()).toList();
    }

    /** A kernel or the model may not know a fact. */
    boolean isKnownIn(Collection<RunOutcome> outcomes) {
        return facts().stream().noneMatch(fact -> fact.isUnknownIn(outcomes));
    }

    /** The case must also make each call that the claim names: an {@code any} that is an exit drops later calls. */
    public boolean appliesTo(Litmus.Case testCase) {
        IntPredicate makesCall = call -> testCase.anyChoice().indexInProgram(call) != Program.NO_CALL;
        return testCase.hasValuesAmong(selectedValues)
                && facts().stream().allMatch(fact -> makesCall.test(fact.call()));
    }

    public boolean holdsFor(Litmus.Case testCase, Collection<RunOutcome> outcomes) {
        return holdsFor(testCase, outcomes, /* countsAgainst= */ (_, _) -> false);
    }

    /** @param countsAgainst for a fact and a page, whether a value that was not read counts against the claim */
    boolean holdsFor(Litmus.Case testCase, Collection<RunOutcome> outcomes, BiPredicate<Fact, Integer> countsAgainst) {
        Predicate<RunOutcome> matches = outcome -> matches(testCase, outcome, countsAgainst);
        return switch (kind) {
            case FORBID -> outcomes.stream().noneMatch(matches);
            case REQUIRE, ASSUME -> outcomes.stream().allMatch(matches);
            case EXISTS -> outcomes.stream().anyMatch(matches);
        };
    }

    /** Groups the terms by call, since each call has its own pages. */
    private boolean matches(Litmus.Case testCase, RunOutcome outcome, BiPredicate<Fact, Integer> countsAgainst) {
        Map<Integer, List<Term>> byCall = terms.stream().collect(Collectors.groupingBy(term -> term.fact.call()));
        return byCall.values().stream().allMatch(callTerms -> callMatches(callTerms, testCase, outcome, countsAgainst));
    }

    /**
     * For {@code require} and {@code assume}, all terms must hold on every page. For the other kinds, one page is
     * enough.
     */
    private boolean callMatches(
            List<Term> callTerms, Litmus.Case testCase, RunOutcome outcome, BiPredicate<Fact, Integer> countsAgainst) {
        IntStream pages = IntStream.range(0, countPages(callTerms, outcome));
        IntPredicate pageMatches = page -> callTerms.stream().allMatch(term -> {
            boolean isUnread = term.facts().stream()
                    .anyMatch(fact -> fact.isUnreadIn(outcome, page) && countsAgainst.test(fact, page));
            return isUnread ? kind == Kind.FORBID : term.holds(testCase, fact -> fact.valueIn(outcome, page));
        });
        boolean needsEveryPage = kind == Kind.REQUIRE || kind == Kind.ASSUME;
        return needsEveryPage ? pages.allMatch(pageMatches) : pages.anyMatch(pageMatches);
    }

    /** A fact has only one value if all pages agree, so the longest list gives the count. */
    private static int countPages(List<Term> callTerms, RunOutcome outcome) {
        int pages = 0;
        for (Term term : callTerms) {
            for (Fact fact : term.facts()) {
                pages = Math.max(pages, fact.valuesIn(outcome).size());
            }
        }
        return pages;
    }
}
