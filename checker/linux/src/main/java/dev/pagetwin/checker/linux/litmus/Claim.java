package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.linux.observe.Answer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What a litmus test says about its outcomes.
 *
 * @param line in the file, from 1
 * @param only the values of the variables to which it is limited
 * @param terms all have to match
 */
public record Claim(int line, String text, Kind kind, Map<String, List<String>> only, List<Term> terms) {
    /** Each holds case by case. */
    public enum Kind {
        /** No outcome matches, on any page. */
        FORBID,
        /** Every outcome matches, on every page. */
        REQUIRE,
        /** The same for the state that a question is about. A case that misses it is inconclusive. */
        ASSUME,
        /** Some outcome matches, on some page. */
        EXISTS
    }

    /** A fact of a call, counted from 0, has one of some values; or none of them, if it is {@code negated}. */
    public record Term(int call, String fact, boolean negated, List<String> values) {
        private boolean matches(Answer answer, int page) {
            List<String> seen = answer.values(call, fact);
            return values.contains(seen.get(page % seen.size())) != negated;
        }
    }

    boolean covers(Litmus.Case one) {
        return only.entrySet().stream()
                .allMatch(limit -> limit.getValue().contains(one.values().getOrDefault(limit.getKey(), "")));
    }

    /** Whether it holds for a case that has these outcomes. */
    boolean holds(Collection<Answer> answers) {
        return switch (kind) {
            case FORBID -> answers.stream().noneMatch(this::matches);
            case REQUIRE, ASSUME -> answers.stream().allMatch(this::matches);
            case EXISTS -> answers.stream().anyMatch(this::matches);
        };
    }

    /** The terms about one call have to match on the same page. */
    private boolean matches(Answer answer) {
        return terms.stream().collect(Collectors.groupingBy(Term::call)).values().stream()
                .allMatch(some -> {
                    IntStream pages = IntStream.range(
                            0,
                            some.stream()
                                    .mapToInt(term ->
                                            answer.values(term.call, term.fact).size())
                                    .max()
                                    .orElse(0));
                    IntPredicate all = page -> some.stream().allMatch(term -> term.matches(answer, page));
                    return kind == Kind.REQUIRE || kind == Kind.ASSUME ? pages.allMatch(all) : pages.anyMatch(all);
                });
    }
}
