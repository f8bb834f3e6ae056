package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the sweeps of a {@link BaseInquiry}, and keeps the log of its questions and answers. A <i>sweep</i> runs
 * variants of the failing programs on the base, the kernel without the patch, until one of them shows the bug.
 *
 * <p>Budgets are in the unit of {@link Runner#cost()}, the cost of an average call.
 */
final class BaseSweeps {
    /** The budget for a sweep that must run to its end. Only programs with very slow calls use it up. */
    static final int EXHAUSTIVE_BUDGET = 500_000;

    static final int UNLIMITED_BUDGET = Integer.MAX_VALUE;

    private final Runner base;
    private final Stop stop;
    private final List<Attempt.OnBase> attempts = new ArrayList<>();

    BaseSweeps(Runner base, Stop stop) {
        this.base = base;
        this.stop = stop;
    }

    /** Returns the first variant that shows the bug. Returns null if none does before the budget is spent. */
    @Nullable
    Finding findWithinBudget(Question question, int budget, Stream<Finding> variants, Predicate<Finding> showsBug) {
        long limit = base.cost() + budget;
        return findInAll(question, budget, variants.takeWhile(variant -> base.cost() < limit), showsBug);
    }

    /**
     * Returns the first variant that shows the bug, or null. Only the end of the stream or an interrupt stops the
     * sweep.
     *
     * @param budget the cost at which the stream ends by itself. A sweep that reaches it is logged as unfinished.
     */
    @Nullable
    Finding findInAll(Question question, int budget, Stream<Finding> variants, Predicate<Finding> showsBug) {
        long limit = base.cost() + budget;
        Noise.Decision<Finding> decision =
                Noise.decide(variants, variant -> Noise.Sighting.of(showsBug.test(variant)), stop);
        boolean foundNothing = decision.isReal();
        int variantsTried = decision.answered();
        boolean hadNoVariants = foundNothing && variantsTried == 0;
        if (foundNothing && base.cost() >= limit) {
            attempts.add(new Attempt.OnBase(question, variantsTried, Answer.UNFINISHED));
        } else if (!hadNoVariants) {
            attempts.add(Attempt.OnBase.of(question, decision));
        }
        return decision.witness();
    }

    /** Logs a question that was answered without a sweep. */
    void logWithoutVariants(Question question, Answer answer) {
        attempts.add(new Attempt.OnBase(question, /* variants= */ 0, answer));
    }

    /** Whether a budget or an interrupt has ended a sweep for this question. */
    boolean wasCutShort(Question question) {
        return attempts.stream()
                .anyMatch(attempt -> attempt.question() == question && attempt.answer() == Answer.UNFINISHED);
    }

    /** The questions so far, with their answers. */
    List<Attempt> attempts() {
        return List.<Attempt>copyOf(attempts);
    }
}
