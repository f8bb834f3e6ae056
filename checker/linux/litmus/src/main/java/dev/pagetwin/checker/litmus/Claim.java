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
 * An assertion in a litmus test, which is a file with a short list of system calls. {@link ClaimCheck} checks it.
 *
 * <p>A test has one <em>case</em>, a concrete program, for each combination of values of its variables. A run of a case
 * has an <em>outcome</em>: the <em>facts</em> that its calls have reported, such as a result or a tag. A call that
 * covers several pages reports a value for each page.
 *
 * <p>For example, {@code require n=1 5:tag=3 6:!cont} says: in the cases where the variable {@code n} is 1, call 5 must
 * report the tag 3, and call 6 no contiguous bit. Here {@code require} is the {@link Kind}, {@code n=1} selects the
 * cases, and the other two words are {@link Term}s. Each of these compares one {@link Fact}, such as {@code 5:tag},
 * with values.
 *
 * @param line the claim's line in the file, from 1
 * @param text the line as it was written
 * @param selectedValues for each variable that the claim names, the values to which the claim applies
 * @param terms the conditions. An outcome <em>matches</em> the claim if it meets all of them
 */
public record Claim(int line, String text, Kind kind, Map<String, List<String>> selectedValues, List<Term> terms) {
    /** What must be true of the outcomes of each case. */
    public enum Kind {
        /** No outcome matches, on any page. */
        FORBID,
        /** Every outcome matches, on every page. */
        REQUIRE,
        /**
         * A precondition of the test. It is checked like {@link #REQUIRE}, but a case that breaks it is inconclusive
         * instead of failed. In a test with an {@code any} line, it need hold for only one choice of calls.
         */
        ASSUME,
        /** Some outcome matches, on some page. With an {@code any} line, one choice of calls is enough. */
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

    /** The operator of a term. If either side is not a number, only {@link #EQUAL} can hold. */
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
     * One comparison of a fact. For example, {@code 5:tag=1,2} holds if the tag is 1 or 2. The {@code negated} term
     * {@code 5:!tag=1,2} holds if the tag is neither.
     *
     * @param valuesByCase the values to compare with, which can differ from case to case. A case is looked up by
     *     its {@link Litmus.Case#valueByVariable}. For {@code 5:tag=$n}, the case {@code {n=1}} has the values {@code
     *     [1]}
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

        /** Whether the term holds if {@code valueOf} gives the value of each of its facts. */
        boolean holds(Litmus.Case testCase, Function<Fact, String> valueOf) {
            String actual = valueOf.apply(fact);
            List<String> wanted = comparedFact == null ? valuesFor(testCase) : List.of(valueOf.apply(comparedFact));
            boolean matchesAValue = (relation == Relation.EQUAL && wanted.contains(actual))
                    || wanted.stream().anyMatch(value -> relation.holds(actual, value));
            return negated != matchesAValue;
        }
    }

    /** The facts that the claim is about. */
    List<Fact> facts() {
        return terms.stream().flatMap(term -> term.facts().stream()).toList();
    }

    /**
     * Whether these outcomes have a known value for every fact of the claim. A kernel or the model may not know one.
     */
    boolean isKnownIn(Collection<RunOutcome> outcomes) {
        return facts().stream().noneMatch(fact -> fact.isUnknownIn(outcomes));
    }

    /**
     * Whether the claim applies to a case. The case must have the selected values, and must make each call that the
     * claim names. A call can be missing in a test with an {@code any} line, which stands for an arbitrary call: if
     * that call is an exit, for example, the process's later calls are dropped.
     */
    public boolean appliesTo(Litmus.Case testCase) {
        IntPredicate makesCall = call -> testCase.anyChoice().indexInProgram(call) != Program.NO_CALL;
        return testCase.hasValuesAmong(selectedValues)
                && facts().stream().allMatch(fact -> makesCall.test(fact.call()));
    }

    /** Whether the claim holds for a case that has these outcomes. */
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

    /** Whether an outcome matches all terms. The terms are grouped by call, since each call has its own pages. */
    private boolean matches(Litmus.Case testCase, RunOutcome outcome, BiPredicate<Fact, Integer> countsAgainst) {
        Map<Integer, List<Term>> byCall = terms.stream().collect(Collectors.groupingBy(term -> term.fact.call()));
        return byCall.values().stream().allMatch(callTerms -> callMatches(callTerms, testCase, outcome, countsAgainst));
    }

    /**
     * Evaluates the terms about one call, page by page. A page matches if all terms hold for it. For {@code require}
     * and {@code assume}, every page must match. For the other kinds, one page is enough.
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

    /** A fact has a value for each page, but only one value if all are equal. So the longest list gives the count. */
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
