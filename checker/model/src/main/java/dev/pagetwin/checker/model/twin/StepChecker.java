package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.CrashRule;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.twin.Implementation.ObservedState;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.refinement.DesignPromise;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.refinement.TagSaveFailures;
import dev.pagetwin.spec.refinement.ToleratedViolations;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a step of an implementation agrees with the specification. For each step, it does this:
 *
 * <ol>
 *   <li>Run the step on the implementation.
 *   <li>Take it in the specification. If several outcomes are allowed, pick the one that fits the implementation.
 *   <li>Compare the results and the states of the two sides.
 *   <li>Check the invariants, the <em>monitors</em> (rules about PTE writes, TLB flushes and other hardware events),
 *       and the implementation's internal consistency.
 * </ol>
 *
 * <p>Only this class fails a step. {@link RunShortcuts} and {@link QuickChecks} recognise common passing steps at less
 * cost, and leave all other steps to this class.
 *
 * <p>The <em>design</em> is the part of the implementation that manages memory tags. {@link Refinement} lists the
 * <em>legal choices</em> that it may have, such as when to restore a page's tags. {@link Compare} selects how strict
 * the comparison is: the comparison is:
 *
 * <ul>
 *   <li>{@code STATE}: any difference fails, so the design has no choices.
 *   <li>{@code REFINEMENT}: the design may make legal choices, and only other differences fail.
 *   <li>{@code PROGRESS}: like {@code REFINEMENT}, and all calls must still be able to finish.
 *   <li>{@code RESULTS}: only what the steps return is compared.
 * </ul>
 */
public final class StepChecker {
    private final Implementation impl;
    private final Compare compare;
    private final Oracle oracle;

    /** @param oracle checks the invariants and monitors, and counts how often each applies */
    public StepChecker(Implementation impl, Compare compare, Oracle oracle) {
        this.impl = impl;
        this.compare = compare;
        this.oracle = oracle;
    }

    /**
     * Runs a step on the implementation, and judges it.
     *
     * @param before the specification's state before the step
     * @param number the step's number, from 1
     * @throws Unsupported if the design or the progress check meets a limit of pagetwin
     */
    public JudgedStep step(Op op, Machine before, int number) {
        try {
            JudgedStep judged = compare == Compare.STATE
                    ? stepStrictly(op, before, number)
                    : judgeFinishedStep(op, before, impl.run(op), number);
            boolean hasPassed = judged.divergence() == null;
            return compare == Compare.PROGRESS && hasPassed ? checkProgress(judged, number) : judged;
        } catch (Throwable e) {
            return judgeCrash(op.apply(before), e, number);
        }
    }

    /**
     * Judges a step that the implementation has just run, with the result {@code answer}. The caller catches what the
     * design throws.
     */
    JudgedStep judgeFinishedStep(Op op, Machine before, Result answer, int number) {
        AllowedOutcome allowed = AllowedOutcome.pickFor(op, before, answer, impl, compare);
        if (allowed.lostDirtyBit()) {
            // Another CPU has stored to a page during the step, but the page is clean. Let a monitor report that.
            impl.addLostDirtyBit();
        }
        return judgeAgainst(op, before, allowed, answer, impl.events(), number);
    }

    /** Judges the current state alone, as if a step had just succeeded without changing anything. */
    JudgedStep judgeState(Machine spec, int number) {
        Outcome unchanged = new Outcome(Result.OK, spec);
        try {
            // Reading the state runs the design's code, so reset the budget that detects an endless loop.
            HangDetector.resetBudget(impl.kernel().geometry());
            return judgeAgainst(
                    /* op= */ null,
                    spec,
                    AllowedOutcome.exactly(unchanged),
                    Result.OK,
                    /* events= */ List.of(),
                    number);
        } catch (Throwable e) {
            return judgeCrash(unchanged, e, number);
        }
    }

    /**
     * Observes the implementation's state, compares it with the allowed outcome, and checks every property.
     *
     * @param op the step, or null to judge a state alone
     * @param answer the implementation's result
     */
    private JudgedStep judgeAgainst(
            @Nullable Op op,
            Machine before,
            AllowedOutcome allowed,
            Result answer,
            List<HardwareEvent> events,
            int number) {
        Machine spec = allowed.machine();
        if (compare == Compare.RESULTS && answer.equals(allowed.result())) {
            return JudgedStep.passed(answer, spec, /* differsFromReference= */ false);
        }

        // If the design may make choices, read the tags that its pages really have, so that the specification can
        // follow. Otherwise read the state without the differences that no program can see.
        ObservedState after = compare.permitsDesignChoices() ? impl.observeActualTags(spec) : impl.observe(spec);

        List<String> broken = brokenRules(op, before, spec, answer, after, events);
        if (compare.permitsDesignChoices()) {
            // Some invariants and monitors only describe how arm64 manages tags. Another design need not obey them.
            broken.removeIf(rule -> ToleratedViolations.permits(rule, after.machine(), after.accounting(), events));
            // An invariant's name tells the user more, so look for other differences only if nothing else is broken.
            if (broken.isEmpty()) {
                broken.addAll(brokenPromise(allowed, answer, after));
            }
        }

        if (!broken.isEmpty() || hasForbiddenDifference(allowed, answer, after)) {
            return JudgedStep.failed(
                    allowed.outcome(), Divergence.of(number, differences(allowed, answer, after), broken));
        }
        // Throws if the kernel's data structures are inconsistent.
        impl.kernel().checkRep();
        // The reference is pagetwin's own design. It behaves exactly as the specification does.
        boolean differsFromReference =
                allowed.differsFromReference() || !after.machine().equals(spec);
        // The next step starts from the observed state, with the extra dirty bits that contpte may have caused.
        return JudgedStep.passed(answer, impl.withSpreadDirtyBits(after.machine()), differsFromReference);
    }

    /** The names of the broken invariants and monitors, including the invariants that the design's author has added. */
    private List<String> brokenRules(
            @Nullable Op op,
            Machine before,
            Machine spec,
            Result answer,
            ObservedState after,
            List<HardwareEvent> events) {
        List<String> broken = brokenStateInvariants(spec, after);
        if (op != null) {
            // An operation says whether its allocation fails. If that is the design's choice, make the two agree.
            Op taken = compare.permitsDesignChoices() ? TagSaveFailures.withAllocationLike(op, answer) : op;
            broken.addAll(oracle.brokenStepInvariants(new TakenStep(before, taken, answer, after.machine())));
        }
        broken.addAll(oracle.brokenMonitors(before, events));
        broken.addAll(impl.ownProperties().brokenInvariants(after.machine()));
        return broken;
    }

    /**
     * Some state invariants count the holders of each page, such as the PTEs that map it, and take quadratic time. A
     * large machine skips these invariants if its mappings and counts equal the specification's.
     */
    private List<String> brokenStateInvariants(Machine spec, ObservedState after) {
        return ModelSize.isLarge(spec.bounds()) && hasCorrectMappingsAndCounts(spec, after)
                ? oracle.brokenStateInvariantsExceptSlow(after.machine(), after.accounting())
                : oracle.brokenStateInvariants(after.machine(), after.accounting());
    }

    private boolean hasCorrectMappingsAndCounts(Machine spec, ObservedState after) {
        // No legal choice changes a mapping.
        boolean differsOnlyByLegalChoices = Refinement.promiseBrokenByState(spec, after.machine()) == null;
        return differsOnlyByLegalChoices && after.accounting().equals(impl.expectedAccounting(after.machine()));
    }

    /** Whether the two sides differ, although the comparison leaves the design no choices. */
    private boolean hasForbiddenDifference(AllowedOutcome allowed, Result answer, ObservedState after) {
        return !compare.permitsDesignChoices()
                && !differences(allowed, answer, after).isEmpty();
    }

    /** The differences in the result and, unless only results are compared, in the state. */
    private List<Difference> differences(AllowedOutcome allowed, Result answer, ObservedState after) {
        List<Difference> differences = new ArrayList<>();
        if (!answer.equals(allowed.result())) {
            differences.add(new Difference(StatePath.RESULT, allowed.result().text(), answer.text()));
        }
        if (compare != Compare.RESULTS) {
            differences.addAll(impl.differences(allowed.machine(), after));
        }
        return differences;
    }

    /**
     * A difference that is no legal choice breaks a {@link DesignPromise}, a rule for all designs. Returns the name of
     * that promise as a list of one, or an empty list if there is no such difference.
     */
    private static List<String> brokenPromise(AllowedOutcome allowed, Result answer, ObservedState after) {
        DesignPromise promise = answer.equals(allowed.result())
                ? Refinement.promiseBrokenByState(allowed.machine(), after.machine())
                : TagSaveFailures.promiseBrokenByResult(answer);
        return promise == null ? List.of() : List.of(promise.property());
    }

    /**
     * Runs and judges a step for {@link Compare#STATE}. This adds two checks: the state must not have changed since the
     * previous step, and a rejected step must not change even the kernel's internal state.
     */
    private JudgedStep stepStrictly(Op op, Machine before, int number) {
        List<Difference> changes = changesSincePreviousStep(before);
        Kernel kernel = impl.kernel();
        // If the step is to be rejected, save the kernel's internal state for a comparison afterwards.
        boolean isRejected = op.guard(before) != null;
        boolean takesSnapshot = isRejected && !ModelSize.isLarge(before.bounds()) && kernel.canSnapshot();
        Snapshot beforeRejection = takesSnapshot ? kernel.snapshot() : null;

        JudgedStep judged = judgeFinishedStep(op, before, impl.run(op), number);

        if (judged.divergence() == null && beforeRejection != null && !beforeRejection.equals(kernel.snapshot())) {
            changes.add(new Difference("internal state", /* spec= */ "as before the rejection", /* impl= */ "changed"));
        }
        return changes.isEmpty() ? judged : judged.withDifferences(changes, number);
    }

    private List<Difference> changesSincePreviousStep(Machine spec) {
        List<Difference> changes = new ArrayList<>();
        for (Difference change : impl.differences(spec, impl.observe(spec))) {
            changes.add(new Difference(change.place().prefixedWith("between steps"), change.spec(), change.impl()));
        }
        return changes;
    }

    /**
     * Checks that, after a step that has passed so far, every call can still finish and all memory can be freed. If
     * not, that is a <em>stall</em>, and the step fails.
     */
    private JudgedStep checkProgress(JudgedStep passed, int number) {
        Stall stall = impl.findStall();
        // A stall is not proven if the search for a way to finish has stopped at its limit of states.
        if (stall != null && !stall.isProven()) {
            throw new Unsupported(
                    "the progress check of step " + number + " gave up after " + LivenessCheck.MAX_STATES + " states");
        }
        return stall == null ? passed : JudgedStep.failed(passed.outcome(), stall.toDivergence(number));
    }

    /**
     * Fails a step in which the implementation has thrown, either while running the step or while its state was read.
     */
    JudgedStep judgeCrash(Outcome specified, Throwable thrown, int number) {
        Throwable failure = CaughtExceptions.findRealFailure(thrown);
        List<String> broken = compare.permitsDesignChoices() ? List.of(CrashRule.nameFor(failure)) : List.of();
        return JudgedStep.failed(specified, Divergence.ofException(number, failure, broken));
    }
}
