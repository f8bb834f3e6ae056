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
 * Runs sweeps for a {@link BaseInquiry}, which looks for a failure of the patched kernel on the <i>base</i>, the kernel
 * without the patch. A <i>sweep</i> runs variants of the failing test programs on the base, until one of them shows the
 * bug. Each variant is a {@link Finding}, and a {@link Question} says what is varied, such as the timing. This class
 * also keeps the log of the questions and their answers.
 *
 * <p>A <i>budget</i> limits the work of a sweep. Its unit is that of {@link Runner#cost()}, the work done so far: an
 * average call of a test program costs 1.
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
    Finding findFirstEnforcingBudget(
            Question question, int budget, Stream<Finding> variants, Predicate<Finding> showsBug) {
        long limit = base.cost() + budget;
        return findFirst(question, budget, variants.takeWhile(_ -> base.cost() < limit), showsBug);
    }

    /**
     * Returns the first variant that shows the bug, or null. Unlike {@link #findFirstEnforcingBudget}, this method does
     * not enforce the budget. It runs until the stream ends or the user interrupts.
     *
     * @param budget the budget that the stream itself enforces, by ending early. If the sweep spends it and finds
     *     nothing, the sweep is logged as unfinished.
     */
    @Nullable
    Finding findFirst(Question question, int budget, Stream<Finding> variants, Predicate<Finding> showsBug) {
        long limit = base.cost() + budget;
        // Noise.decide tests the variants in order, until one shows the bug. That variant is the decision's witness.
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
