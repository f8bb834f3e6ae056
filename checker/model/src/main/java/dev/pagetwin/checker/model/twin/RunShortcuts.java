package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Pte;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Two cheaper ways to run a step and check it against the specification, which a {@link Twin} uses in long runs.
 * Neither reports a failure itself. If a check does not hold, the full {@link StepChecker} judges the step.
 *
 * <p>The <em>design</em> is the scheme for managing memory tags that is under test. It may have a choice, such as when
 * to restore a page's tags. The specification then <em>adopts</em> the design's choice, and continues from that state.
 *
 * @param compare how strictly the two sides are compared
 * @param oracle evaluates the invariants, and the monitors (rules about PTE writes, TLB flushes and other hardware
 *     events)
 */
record RunShortcuts(Implementation impl, Compare compare, Oracle oracle, StepChecker checker) {
    /**
     * Takes a step, and skips the state invariants if the implementation ends exactly in the specification's state. In
     * such a state the invariants would only test the specification, not the design. Do not use this method once the
     * specification has adopted a choice, because its state then depends on the design.
     */
    JudgedStep stepSkippingInvariants(Op op, Machine before, int number) {
        return step(op, before, number, allowed -> stateIfExactlyEqual(new TakenStep(before, op, allowed)));
    }

    /**
     * Checks only the result, the hardware events, the use of tag storage, and the tags of the pages that the step
     * maps. The rest of the state is not checked, so the caller must run a full check later.
     */
    JudgedStep stepWithoutStateComparison(Op op, Machine before, int number) {
        return step(op, before, number, allowed -> stateWithActualTags(allowed.machine()));
    }

    /**
     * Runs a step, and checks its result and its hardware events.
     *
     * @param number the step's number, from 1
     * @param checkState checks the implementation's state against the allowed outcome. Returns the state from which the
     *     run continues, or null to leave the step to the full checker
     */
    private JudgedStep step(Op op, Machine before, int number, Function<Outcome, @Nullable Machine> checkState) {
        if (!hasShortcut(op, before)) {
            return checker.step(op, before, number);
        }
        try {
            Result answer = impl.run(op);
            AllowedOutcome allowed = AllowedOutcome.pickFor(op, before, answer, impl, compare);
            boolean ranAsAllowed = answer.equals(allowed.result())
                    && !allowed.lostDirtyBit()
                    && oracle.brokenMonitors(before, impl.events()).isEmpty();
            Machine after = ranAsAllowed ? checkState.apply(allowed.outcome()) : null;
            if (after == null) {
                return checker.judgeFinishedStep(op, before, answer, number);
            }
            // The design has made a choice of its own if it has returned another legal result, or if its pages have
            // other tags. In the second case, checkState has returned a new object.
            boolean differsFromReference = allowed.differsFromReference() || after != allowed.machine();
            // With contpte, the implementation may legally have extra dirty bits. The specification copies them.
            return JudgedStep.passed(answer, impl.withSpreadDirtyBits(after), differsFromReference);
        } catch (Throwable e) {
            return checker.judgeCrash(op.apply(before), e, number);
        }
    }

    /**
     * Whether the step may skip the full checker. Only two modes of comparison allow that: STATE, in which any
     * difference fails, and REFINEMENT, in which the design may make choices.
     */
    private boolean hasShortcut(Op op, Machine before) {
        if (compare == Compare.STATE) {
            // In this mode a rejected step must leave the kernel untouched. Only the full checker tests that.
            boolean isAccepted = op.guard(before) == null;
            return isAccepted;
        }
        return compare == Compare.REFINEMENT;
    }

    /**
     * The specification's state after the step, if the implementation is exactly in it and the step invariants and the
     * design's own invariants hold; otherwise null.
     */
    private @Nullable Machine stateIfExactlyEqual(TakenStep step) {
        Machine spec = step.after();
        if (!impl.matchesExactly(spec)
                || !oracle.brokenStepInvariants(step).isEmpty()
                || !impl.ownProperties().brokenInvariants(spec).isEmpty()) {
            return null;
        }
        impl.kernel().checkRep(); // throws if the kernel's data structures are inconsistent
        return spec;
    }

    /**
     * The specification's state with the tags that the implementation's pages really have. Returns null in three cases:
     *
     * <ul>
     *   <li>The two sides have reserved different memory for tags (dynamic tag storage).
     *   <li>The tags differ, and the design is allowed no choices.
     *   <li>A page that the step has mapped has wrong tags.
     * </ul>
     */
    private @Nullable Machine stateWithActualTags(Machine spec) {
        boolean hasDynamicTagStorage = spec.managed();
        if (hasDynamicTagStorage && !impl.matchesTagStorage(spec)) {
            return null;
        }
        Machine actual = impl.abstraction().withActualTags(spec);
        // withActualTags() returns the same object if no tag differs.
        boolean tagsAreEqual = actual == spec;
        boolean tagsMayDiffer = compare.permitsDesignChoices();
        return (tagsAreEqual || tagsMayDiffer) && newMappingsHaveCorrectTags(actual) ? actual : null;
    }

    /** Whether each page that the last step has mapped holds the tags that its program stored. */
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
}
