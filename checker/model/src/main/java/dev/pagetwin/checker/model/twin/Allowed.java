package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.refinement.Refinement;
import dev.pagetwin.spec.refinement.SpreadDirtyBit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The outcome that the specification allows for a step that the implementation has just run. Where it allows several,
 * this is the one that the implementation has taken.
 *
 * @param byChoice whether the design has chosen another result than the reference would
 * @param lostDirtyBit whether the implementation has reached no allowed outcome of a race, and lacks a dirty bit of
 *     this one
 */
record Allowed(Outcome outcome, boolean byChoice, boolean lostDirtyBit) {
    /** Takes the step in the specification. {@code answer} is the implementation's result. */
    static Allowed of(Op op, Machine before, Result answer, Implementation impl, Compare compare) {
        HardwareEvent.Marked mark = impl.log().mark();
        PteRace access = Raced.accessDuring(op);
        if (access != null && mark != null) {
            Function<Machine, Outcome> step =
                    state -> withoutRace(op, state, answer, compare).outcome();
            List<Outcome> orders = new ArrayList<>(access.outcomes(before, mark.contiguous(), step));
            if (mark.dirty() && !mark.contiguous() && wasFolded(access, impl.events())) {
                orders.addAll(new SpreadDirtyBit(access, before, impl.machine(before)).outcomes(step));
            }
            return ofRace(access, answer, impl, orders);
        }
        return withoutRace(op, before, answer, compare);
    }

    /**
     * Whether the PTE of the access had {@code PTE_CONT} when the step began, as the step's first write to it shows.
     */
    private static boolean wasFolded(PteRace access, List<HardwareEvent> events) {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.PteWritten write
                    && write.mm().equals(access.mm())
                    && write.va().equals(access.va())) {
                Translation old = write.was();
                return old != null && old.contiguous();
            }
        }
        return false;
    }

    /** The only outcome of a step. */
    static Allowed exactly(Outcome outcome) {
        return new Allowed(outcome, /* byChoice= */ false, /* lostDirtyBit= */ false);
    }

    private static Allowed withoutRace(Op op, Machine before, Result answer, Compare compare) {
        Outcome specified = op.apply(before);
        if (!compare.refines() || answer.equals(specified.result())) {
            return exactly(specified);
        }
        return new Allowed(Refinement.outcome(op, before, answer), /* byChoice= */ true, /* lostDirtyBit= */ false);
    }

    /**
     * The order of step and access that the implementation has taken, or else the one that shows best what it lacks.
     */
    private static Allowed ofRace(PteRace access, Result answer, Implementation impl, List<Outcome> orders) {
        Outcome dirtier = null;
        for (Outcome order : orders) {
            Machine actual = impl.machine(order.machine());
            if (order.result().equals(answer) && Refinement.brokenBy(order.machine(), actual) == null) {
                return exactly(order);
            }
            if (dirtier == null && access.lacksDirtyBit(actual, order.machine())) {
                dirtier = order;
            }
        }
        return dirtier == null
                ? exactly(orders.get(0))
                : new Allowed(dirtier, /* byChoice= */ false, /* lostDirtyBit= */ true);
    }

    Result result() {
        return outcome.result();
    }

    Machine machine() {
        return outcome.machine();
    }
}
