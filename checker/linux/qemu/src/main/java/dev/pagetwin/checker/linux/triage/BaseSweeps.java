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
 * Runs <i>sweeps</i>: variants of the failing programs on the base, until one shows the bug. Budgets are in the unit of
 * {@link Runner#cost()}, in which an average call costs 1.
 */
final class BaseSweeps {
    /** For a sweep that must run to its end. Only programs with very slow calls use it up. */
    static final int EXHAUSTIVE_BUDGET = 500_000;

    static final int UNLIMITED_BUDGET = Integer.MAX_VALUE;

    private final Runner base;
    private final Stop stop;
    private final List<Attempt.OnBase> attempts = new ArrayList<>();

    BaseSweeps(Runner base, Stop stop) {
        this.base = base;
        this.stop = stop;
    }

    /** Returns the first variant that shows the bug, or null. */
    @Nullable
    Finding findFirstEnforcingBudget(
            Question question, int budget, Stream<Finding> variants, Predicate<Finding> showsBug) {
        long limit = base.cost() + budget;
        return findFirst(question, budget, variants.takeWhile(_ -> base.cost() < limit), showsBug);
    }

    /**
     * The stream itself must enforce {@code budget}. A sweep that spends it and finds nothing is logged as unfinished.
     */
    @Nullable
    Finding findFirst(Question question, int budget, Stream<Finding> variants, Predicate<Finding> showsBug) {
        long limit = base.cost() + budget;
        Noise.Decision<Finding> decision =
                Noise.decide(variants, variant -> Noise.Sighting.of(showsBug.test(variant)), stop);
        // The decision is "real" if the stream has ended without a witness, so that the kernels really differ.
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

    void logWithoutVariants(Question question, Answer answer) {
        attempts.add(new Attempt.OnBase(question, /* variants= */ 0, answer));
    }

    boolean wasCutShort(Question question) {
        return attempts.stream()
                .anyMatch(attempt -> attempt.question() == question && attempt.answer() == Answer.UNFINISHED);
    }

    List<Attempt> attempts() {
        return List.<Attempt>copyOf(attempts);
    }
}
