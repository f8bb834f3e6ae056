package dev.pagetwin.checker.common.result;

import java.util.List;
import java.util.function.Predicate;

/**
 * A row of a table that turns the evidence of a check's stages into a verdict. The first matching row decides.
 * {@code reason} is for the manual.
 */
public record VerdictRow(Premise premise, Verdict verdict, TestResult.Excuse excuse, String reason) {
    /** {@code condition} says in words what {@code matches} tests. */
    public record Premise(Class<?> kind, String condition, Predicate<Object> matches) {
        public VerdictRow then(Verdict verdict, String reason) {
            return new VerdictRow(this, verdict, TestResult.Excuse.NONE, reason);
        }

        /** A failure that is reported, and does not fail the run. */
        public VerdictRow thenKnown(String reason) {
            return new VerdictRow(this, Verdict.FAIL, TestResult.Excuse.KNOWN, reason);
        }

        /** A question that the model cannot answer. */
        public VerdictRow thenBeyondModel(String reason) {
            return new VerdictRow(this, Verdict.INCONCLUSIVE, TestResult.Excuse.BEYOND_MODEL, reason);
        }
    }

    public static <E extends Object> Premise when(Class<E> kind, String condition, Predicate<E> holds) {
        return new Premise(kind, condition, evidence -> kind.isInstance(evidence) && holds.test(kind.cast(evidence)));
    }

    public static Premise otherwise(Class<?> kind) {
        return new Premise(kind, "otherwise", kind::isInstance);
    }

    public static Premise always(Class<?> kind) {
        return new Premise(kind, "always", kind::isInstance);
    }

    /** The last row of each kind of evidence must have no condition. */
    public static VerdictRow matching(List<VerdictRow> table, Object evidence) {
        return table.stream()
                .filter(row -> row.premise.matches.test(evidence))
                .findFirst()
                .orElseThrow();
    }

    public TestResult result(String test, String message) {
        return TestResult.of(test, verdict, message).excused(excuse);
    }
}
