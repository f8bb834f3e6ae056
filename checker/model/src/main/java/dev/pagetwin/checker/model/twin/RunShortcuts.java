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
 * Two cheaper ways to take a step, which a {@link Twin} uses in long runs. Both can only pass a step. If their checks
 * do not hold, they hand the step to the {@link StepChecker}, which decides.
 *
 * <p>The <em>design</em> is the scheme for managing memory tags that is under test. Where the specification allows
 * several outcomes, it <em>adopts</em> the design's choice, and continues from there.
 */
record RunShortcuts(Implementation impl, Compare compare, Oracle oracle, StepChecker checker) {
    /**
     * Takes a step, and skips the state invariants if the implementation ends exactly in the specification's state. In
     * such a state the invariants would only test the specification, not the design. This holds only if {@code before}
     * is a state that the specification reaches without adopting a choice of the design.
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
     * @param checkState checks the state: maps the allowed outcome to the next state, or to null if the checker must
     *     decide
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
            // The design has made a choice of its own if it has picked another allowed outcome, or if checkState has
            // returned a new state with the design's tags.
            boolean differsFromReference = allowed.differsFromReference() || after != allowed.machine();
            return JudgedStep.passed(answer, impl.withSpreadDirtyBits(after), differsFromReference);
        } catch (Throwable e) {
            return checker.judgeCrash(op.apply(before), e, number);
        }
    }

    private boolean hasShortcut(Op op, Machine before) {
        if (compare == Compare.STATE) {
            // This comparison has an extra check for rejected steps, which only the checker does.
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
        impl.kernel().checkRep();
        return spec;
    }

    /**
     * The specification's state with the tags that the implementation's pages really have. Null if the use of tag
     * storage differs, if the tags differ where the comparison permits no choice, or if a newly mapped page has wrong
     * tags.
     */
    private @Nullable Machine stateWithActualTags(Machine spec) {
        boolean hasDynamicTagStorage = spec.managed();
        if (hasDynamicTagStorage && !impl.matchesTagStorage(spec)) {
            return null;
        }
        Machine chosen = impl.abstraction().withActualTags(spec);
        boolean tagsAreEqual = chosen == spec;
        boolean tagsMayDiffer = compare.permitsDesignChoices();
        return (tagsAreEqual || tagsMayDiffer) && mapsStoredTags(chosen) ? chosen : null;
    }

    /** Whether each page that the last step has mapped holds the tags that its program stored. */
    private boolean mapsStoredTags(Machine m) {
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
