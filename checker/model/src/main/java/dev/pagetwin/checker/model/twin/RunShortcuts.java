package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Pte;

/**
 * Two cheaper ways for a {@link Twin} to take and check a step in long runs. Neither reports a failure itself: if a
 * check does not hold, the full {@link StepChecker} judges the step.
 */
record RunShortcuts(Implementation impl, Compare compare, Oracle oracle, StepChecker checker) {
    /**
     * Skips the state invariants if the implementation ends exactly in the specification's state, since they would say
     * nothing about the design. Once the specification has copied a difference, the caller must use the full checker.
     */
    JudgedStep stepSkippingInvariants(Op op, Machine before, int number) {
        if (needsFullChecker(op, before)) {
            return checker.step(op, before, number);
        }
        try {
            Result implResult = impl.run(op);
            AllowedOutcome allowed = AllowedOutcome.pickFor(op, before, implResult, impl, compare);
            if (hasCorrectResultAndEvents(before, implResult, allowed)
                    && endsInCorrectState(new TakenStep(before, op, allowed.outcome()))) {
                return passed(implResult, allowed.machine(), allowed.designChoseOtherResult());
            }
            return checker.judgeFinishedStep(op, before, implResult, number);
        } catch (Throwable e) {
            return checker.judgeCrash(op.apply(before), e, number);
        }
    }

    /** Checks only the result, the events, tag storage and the tags of pages, so a full check must follow later. */
    JudgedStep stepWithoutStateComparison(Op op, Machine before, int number) {
        if (needsFullChecker(op, before)) {
            return checker.step(op, before, number);
        }
        try {
            Result implResult = impl.run(op);
            AllowedOutcome allowed = AllowedOutcome.pickFor(op, before, implResult, impl, compare);
            Machine spec = allowed.machine();
            if (!hasCorrectResultAndEvents(before, implResult, allowed) || !hasCorrectTagStorage(spec)) {
                return checker.judgeFinishedStep(op, before, implResult, number);
            }

            // specWithActualTags() returns its argument if no page has other tags in the implementation.
            Machine withActualTags = impl.abstraction().specWithActualTags(spec);
            boolean tagsDiffer = withActualTags != spec;
            boolean isDifferenceForbidden = tagsDiffer && !compare.permitsDesignChoices();
            if (isDifferenceForbidden || !newMappingsHaveCorrectTags(withActualTags)) {
                return checker.judgeFinishedStep(op, before, implResult, number);
            }
            boolean resultDiffers = allowed.designChoseOtherResult();
            return passed(implResult, withActualTags, /* differsFromReference= */ resultDiffers || tagsDiffer);
        } catch (Throwable e) {
            return checker.judgeCrash(op.apply(before), e, number);
        }
    }

    private boolean needsFullChecker(Op op, Machine before) {
        if (compare == Compare.STATE) {
            // In this mode a rejected step must leave even the kernel's internal state untouched.
            boolean isRejected = op.guard(before) != null;
            return isRejected;
        }
        // There are no shortcuts for the modes PROGRESS and RESULTS.
        return compare != Compare.REFINEMENT;
    }

    private boolean hasCorrectResultAndEvents(Machine before, Result implResult, AllowedOutcome allowed) {
        return implResult.equals(allowed.result())
                && !allowed.lostDirtyBit()
                && oracle.brokenMonitors(before, impl.events()).isEmpty();
    }

    private boolean endsInCorrectState(TakenStep step) {
        Machine spec = step.after();
        if (!impl.matchesExactly(spec)
                || !oracle.brokenStepInvariants(step).isEmpty()
                || !impl.ownProperties().brokenInvariants(spec).isEmpty()) {
            return false;
        }
        impl.kernel().checkRep(); // throws if the kernel's data structures are inconsistent
        return true;
    }

    private boolean hasCorrectTagStorage(Machine spec) {
        boolean reservesOnDemand = spec.managed();
        return !reservesOnDemand || impl.matchesTagStorage(spec);
    }

    private boolean newMappingsHaveCorrectTags(Machine m) {
        for (HardwareEvent event : impl.events()) {
            if (event instanceof HardwareEvent.PteWritten written
                    && m.alive(written.mm())
                    && m.mm(written.mm()).ptes().get(written.va()) instanceof Pte.Present entry) {
                var actualTags = m.page(entry.page()).tags();
                var storedTags = m.stored(written.mm(), written.va()).tags();
                if (!actualTags.equals(storedTags)) {
                    return false;
                }
            }
        }
        return true;
    }

    private JudgedStep passed(Result implResult, Machine after, boolean differsFromReference) {
        // With contpte, the implementation may legally have extra dirty bits.
        return JudgedStep.passed(implResult, impl.withSpreadDirtyBits(after), differsFromReference);
    }
}
