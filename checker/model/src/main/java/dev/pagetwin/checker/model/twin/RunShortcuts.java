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
 * The two cheaper ways in which a long run takes a step. A step that does not pass here goes to the
 * {@link StepChecker}.
 */
record RunShortcuts(Implementation impl, Compare compare, Oracle oracle, StepChecker checker) {
    /**
     * Passes a step without the invariants of states if it ends exactly in the specification's state. There they would
     * judge the specification and not the design, so {@code before} must be a state that the specification reaches
     * alone.
     */
    JudgedStep stepQuickly(Op op, Machine before, int number) {
        return step(op, before, number, allowed -> equalState(new TakenStep(before, op, allowed)));
    }

    /**
     * Checks only the result, the hardware events, the use of tag storage, and the tags of the pages that the step
     * maps. This is no verdict on the rest of the state: the caller must have that judged later.
     */
    JudgedStep stepBriefly(Op op, Machine before, int number) {
        return step(op, before, number, allowed -> stateWithActualTags(allowed.machine()));
    }

    /** @param accepted gives the next state for the allowed outcome, or null if the checker must decide */
    private JudgedStep step(Op op, Machine before, int number, Function<Outcome, @Nullable Machine> accepted) {
        boolean hasShortcut = compare == Compare.REFINEMENT || compare == Compare.STATE && op.guard(before) == null;
        if (!hasShortcut) {
            return checker.step(op, before, number);
        }
        try {
            Result answer = impl.run(op);
            Allowed allowed = Allowed.of(op, before, answer, impl, compare);
            boolean ranAsAllowed = answer.equals(allowed.result())
                    && !allowed.lostDirtyBit()
                    && oracle.judge(before, impl.events()).isEmpty();
            Machine after = ranAsAllowed ? accepted.apply(allowed.outcome()) : null;
            if (after == null) {
                return checker.judge(op, before, answer, number);
            }
            return JudgedStep.passed(answer, impl.adopted(after), allowed.byChoice() || after != allowed.machine());
        } catch (Throwable e) {
            return checker.crashed(op.apply(before), e, number);
        }
    }

    private @Nullable Machine equalState(TakenStep step) {
        Machine spec = step.after();
        if (!impl.matchesExactly(spec)
                || !oracle.judge(step).isEmpty()
                || !impl.ownProperties().broken(spec).isEmpty()) {
            return null;
        }
        impl.kernel().checkRep();
        return spec;
    }

    private @Nullable Machine stateWithActualTags(Machine spec) {
        if (spec.managed() && !impl.matchesTagStorage(spec)) {
            return null;
        }
        Machine chosen = impl.abstraction().withActualTags(spec);
        return (chosen == spec || compare.refines()) && mapsStoredTags(chosen) ? chosen : null;
    }

    /** Whether each page that the last step has mapped holds the tags that its program stored. */
    private boolean mapsStoredTags(Machine m) {
        for (HardwareEvent event : impl.events()) {
            if (event instanceof HardwareEvent.PteWritten written
                    && m.alive(written.mm())
                    && m.mm(written.mm()).ptes().get(written.va()) instanceof Pte.Present entry
                    && !m.page(entry.page())
                            .tags()
                            .equals(m.stored(written.mm(), written.va()).tags())) {
                return false;
            }
        }
        return true;
    }
}
