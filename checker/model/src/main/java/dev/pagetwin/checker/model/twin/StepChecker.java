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
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a step agrees with the specification: compares results and states as {@link Compare} says, and checks
 * the invariants, the monitors and the kernel's consistency. Only this class fails a step. {@link RunShortcuts} and
 * {@link QuickChecks} recognise common passing steps at less cost.
 */
public final class StepChecker {
    private final Implementation impl;
    private final Compare compare;
    private final Oracle oracle;

    public StepChecker(Implementation impl, Compare compare, Oracle oracle) {
        this.impl = impl;
        this.compare = compare;
        this.oracle = oracle;
    }

    /**
     * Runs a step on the implementation, and judges it. {@code number} counts from 1.
     *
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

    /** The caller catches what the design throws. */
    JudgedStep judgeFinishedStep(Op op, Machine before, Result implResult, int number) {
        AllowedOutcome allowed = AllowedOutcome.pickFor(op, before, implResult, impl, compare);
        if (allowed.lostDirtyBit()) {
            // Let a monitor report the lost dirty bit.
            impl.reportLostDirtyBit();
        }
        return judgeAgainst(op, before, allowed, implResult, impl.events(), number);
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

    /** {@code op} is null to judge a state alone. */
    private JudgedStep judgeAgainst(
            @Nullable Op op,
            Machine before,
            AllowedOutcome allowed,
            Result implResult,
            List<HardwareEvent> events,
            int number) {
        if (compare == Compare.RESULTS && implResult.equals(allowed.result())) {
            return JudgedStep.passed(implResult, allowed.machine(), /* differsFromReference= */ false);
        }
        return compare.permitsDesignChoices()
                ? judgeWithChoices(op, before, allowed, implResult, events, number)
                : judgeWithoutChoices(op, before, allowed, implResult, events, number);
    }

    private JudgedStep judgeWithoutChoices(
            @Nullable Op op,
            Machine before,
            AllowedOutcome allowed,
            Result implResult,
            List<HardwareEvent> events,
            int number) {
        ObservedState implAfter = impl.readStateAndAccounting(allowed.machine());
        List<String> broken = brokenRules(op, before, allowed.machine(), implResult, implAfter, events);
        boolean passes =
                broken.isEmpty() && differences(allowed, implResult, implAfter).isEmpty();
        return passes ? pass(allowed, implResult, implAfter) : fail(allowed, implResult, implAfter, broken, number);
    }

    private JudgedStep judgeWithChoices(
            @Nullable Op op,
            Machine before,
            AllowedOutcome allowed,
            Result implResult,
            List<HardwareEvent> events,
            int number) {
        // Read the tags that the pages really have, so that the specification can follow the design's choice.
        ObservedState implAfter = impl.readStateWithActualTags(allowed.machine());
        // A design that allocates nothing succeeds despite an injected failure. The invariants must see what has really
        // happened, so rewrite the step to fit its result.
        Op asTaken = op == null ? null : TagSaveFailures.withAllocationLike(op, implResult);

        List<String> broken = brokenRules(asTaken, before, allowed.machine(), implResult, implAfter, events);
        // Some invariants and monitors only describe how arm64 manages tags. Another design need not obey them.
        broken.removeIf(rule -> ToleratedViolations.permits(rule, implAfter.machine(), implAfter.accounting(), events));

        // A promise is more general than an invariant or a monitor, so report it only if none of those is broken.
        if (broken.isEmpty()) {
            DesignPromise promise = brokenPromise(allowed, implResult, implAfter);
            if (promise != null) {
                broken.add(promise.property());
            }
        }
        return broken.isEmpty()
                ? pass(allowed, implResult, implAfter)
                : fail(allowed, implResult, implAfter, broken, number);
    }

    /** Throws if the kernel's data structures are inconsistent. */
    private JudgedStep pass(AllowedOutcome allowed, Result implResult, ObservedState implAfter) {
        impl.kernel().checkRep();
        // The reference, pagetwin's own design, always has the specification's result and state.
        boolean resultDiffers = allowed.designChoseOtherResult();
        boolean differsFromReference = resultDiffers || !implAfter.machine().equals(allowed.machine());
        // The next step starts from the observed state, with the extra dirty bits that contpte may have caused.
        return JudgedStep.passed(implResult, impl.withSpreadDirtyBits(implAfter.machine()), differsFromReference);
    }

    private JudgedStep fail(
            AllowedOutcome allowed, Result implResult, ObservedState implAfter, List<String> broken, int number) {
        Divergence divergence = Divergence.of(number, differences(allowed, implResult, implAfter), broken);
        return JudgedStep.failed(allowed.outcome(), divergence);
    }

    private List<String> brokenRules(
            @Nullable Op op,
            Machine before,
            Machine specAfter,
            Result implResult,
            ObservedState implAfter,
            List<HardwareEvent> events) {
        List<String> broken = brokenStateInvariants(specAfter, implAfter);
        if (op != null) {
            broken.addAll(oracle.brokenStepInvariants(new TakenStep(before, op, implResult, implAfter.machine())));
        }
        broken.addAll(oracle.brokenMonitors(before, events));
        broken.addAll(impl.ownProperties().brokenInvariants(implAfter.machine()));
        return broken;
    }

    /** A large machine skips the quadratic invariants if its mappings and counts equal the specification's. */
    private List<String> brokenStateInvariants(Machine specAfter, ObservedState implAfter) {
        return ModelSize.isLarge(specAfter.bounds()) && hasCorrectMappingsAndCounts(specAfter, implAfter)
                ? oracle.brokenStateInvariantsExceptSlow(implAfter.machine(), implAfter.accounting())
                : oracle.brokenStateInvariants(implAfter.machine(), implAfter.accounting());
    }

    private boolean hasCorrectMappingsAndCounts(Machine specAfter, ObservedState implAfter) {
        // No legal choice changes which page a PTE maps.
        boolean differsOnlyByLegalChoices = Refinement.promiseBrokenByState(specAfter, implAfter.machine()) == null;
        return differsOnlyByLegalChoices && implAfter.accounting().equals(impl.expectedAccounting(implAfter.machine()));
    }

    private List<Difference> differences(AllowedOutcome allowed, Result implResult, ObservedState implAfter) {
        List<Difference> differences = new ArrayList<>();
        if (!implResult.equals(allowed.result())) {
            differences.add(Difference.ofResult(allowed.result(), implResult));
        }
        if (compare != Compare.RESULTS) {
            differences.addAll(impl.differences(allowed.machine(), implAfter));
        }
        return differences;
    }

    private static @Nullable DesignPromise brokenPromise(
            AllowedOutcome allowed, Result implResult, ObservedState implAfter) {
        return implResult.equals(allowed.result())
                ? Refinement.promiseBrokenByState(allowed.machine(), implAfter.machine())
                : TagSaveFailures.promiseBrokenByResult(implResult);
    }

    /**
     * The state must not have changed since the previous step, and a rejected step must not change even the kernel's
     * internal state. That check needs a small machine, and a kernel that can take snapshots.
     */
    private JudgedStep stepStrictly(Op op, Machine before, int number) {
        List<Difference> changes = changesSincePreviousStep(before);
        Kernel kernel = impl.kernel();
        boolean isRejected = op.guard(before) != null;
        boolean takesSnapshot = isRejected && !ModelSize.isLarge(before.bounds()) && kernel.canSnapshot();
        Snapshot beforeRejection = takesSnapshot ? kernel.snapshot() : null;

        JudgedStep judged = judgeFinishedStep(op, before, impl.run(op), number);

        if (judged.divergence() == null && beforeRejection != null && !beforeRejection.equals(kernel.snapshot())) {
            changes.add(Difference.of(
                    StatePath.named("internal state"),
                    /* spec= */ "as before the rejection",
                    /* impl= */ "changed",
                    /* implSymbols= */ Set.of()));
        }
        return changes.isEmpty() ? judged : judged.withDifferences(changes, number);
    }

    private List<Difference> changesSincePreviousStep(Machine spec) {
        List<Difference> changes = new ArrayList<>();
        for (Difference change : impl.differences(spec, impl.readStateAndAccounting(spec))) {
            changes.add(change.prefixedWith("between steps"));
        }
        return changes;
    }

    private JudgedStep checkProgress(JudgedStep passed, int number) {
        Stall stall = impl.findStall();
        // A stall is not proven if the search for a way to finish has stopped at its limit of states.
        if (stall != null && !stall.isProven()) {
            throw new Unsupported(
                    "the progress check of step " + number + " gave up after " + LivenessCheck.MAX_STATES + " states");
        }
        return stall == null ? passed : JudgedStep.failed(passed.outcome(), stall.toDivergence(number));
    }

    JudgedStep judgeCrash(Outcome specified, Throwable thrown, int number) {
        Throwable failure = CaughtExceptions.findRealFailure(thrown);
        // A design with choices is judged by its promises, so name the rule that the exception breaks.
        List<String> broken = compare.permitsDesignChoices() ? List.of(CrashRule.nameFor(failure)) : List.of();
        return JudgedStep.failed(specified, Divergence.ofException(number, failure, broken));
    }
}
