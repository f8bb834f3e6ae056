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
import dev.pagetwin.spec.refinement.TagSaveFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The outcome that the specification allows for a step that the implementation has just run. The {@link StepChecker}
 * compares the implementation with this outcome.
 *
 * <p>Most steps have exactly one allowed outcome. In the two cases below there are several, and this class picks the
 * outcome that the implementation has reached:
 *
 * <ul>
 *   <li>The <em>design</em>, the code under test that manages memory tags, may have a choice of results. For example,
 *       it may report ENOMEM when its store of saved tags is full. See {@link Refinement}.
 *   <li>The step may have a <em>race</em>: another CPU accesses a page during the step, so that hardware sets the young
 *       or dirty bit of its PTE. The access may take effect before or after the step.
 * </ul>
 *
 * @param outcome the specification's result and the state after the step
 * @param differsFromReference whether the design has returned another result than the specification alone would
 * @param lostDirtyBit whether the implementation lacks a dirty bit that the other CPU's store has set in {@code
 *     outcome}. The step then fails
 */
record AllowedOutcome(Outcome outcome, boolean differsFromReference, boolean lostDirtyBit) {
    /**
     * Takes the step in the specification, and picks the outcome to compare with.
     *
     * @param before the specification's state before the step
     * @param answer the result that the implementation has returned
     * @param compare says whether the design may make choices of its own
     */
    static AllowedOutcome pickFor(Op op, Machine before, Result answer, Implementation impl, Compare compare) {
        PteRace race = Raced.accessDuring(op);
        HardwareEvent.Marked hardwareUpdate = impl.eventLog().hardwareUpdate();
        if (race == null || hardwareUpdate == null) {
            // No other CPU has accessed a page, or its access has set no young or dirty bit.
            return withoutRace(op, before, answer, compare);
        }
        Function<Machine, Outcome> stepAlone =
                state -> withoutRace(op, state, answer, compare).outcome();
        // One outcome has the access before the step, and the other has it after the step.
        List<Outcome> outcomes = new ArrayList<>(race.outcomes(before, hardwareUpdate.contiguous(), stepAlone));
        if (storedWhileUnfolding(race, hardwareUpdate, impl.events())) {
            // The design cannot tell that this dirty bit is new, so it may copy the bit to the block's other PTEs.
            Machine implAfter = impl.readState(before);
            outcomes.addAll(new SpreadDirtyBit(race, before, implAfter).outcomes(stepAlone));
        }
        return pickRaceOutcome(race, answer, impl, outcomes);
    }

    /**
     * Whether the step was unfolding a contpte block (clearing {@code PTE_CONT} in each of its PTEs), and the other CPU
     * has stored through a PTE that had just lost that bit.
     */
    private static boolean storedWhileUnfolding(
            PteRace race, HardwareEvent.Marked hardwareUpdate, List<HardwareEvent> events) {
        boolean hadPteContAtAccess = hardwareUpdate.contiguous();
        return hardwareUpdate.dirty() && !hadPteContAtAccess && hadPteContBeforeStep(race, events);
    }

    /** Looks at the old value in the step's first write to the PTE of the race. False if there is no such write. */
    private static boolean hadPteContBeforeStep(PteRace race, List<HardwareEvent> events) {
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.PteWritten write
                    && write.mm().equals(race.mm())
                    && write.va().equals(race.va())) {
                Translation old = write.was();
                return old != null && old.contiguous();
            }
        }
        return false;
    }

    /** Wraps an outcome that involves neither a choice of the design nor a lost dirty bit. */
    static AllowedOutcome exactly(Outcome outcome) {
        return new AllowedOutcome(outcome, /* differsFromReference= */ false, /* lostDirtyBit= */ false);
    }

    /** The outcome of the step alone. If the design may make choices, the specification follows a legal choice. */
    private static AllowedOutcome withoutRace(Op op, Machine before, Result answer, Compare compare) {
        Outcome specified = op.apply(before);
        if (!compare.permitsDesignChoices() || answer.equals(specified.result())) {
            return exactly(specified);
        }
        return new AllowedOutcome(
                TagSaveFailures.outcomeFollowingDesign(op, before, answer),
                /* differsFromReference= */ true,
                /* lostDirtyBit= */ false);
    }

    /**
     * Picks the outcome that the implementation has reached. If it has reached none, the step will fail, and the report
     * needs an outcome to compare with: preferably one that shows a lost dirty bit, or else the first.
     */
    private static AllowedOutcome pickRaceOutcome(
            PteRace race, Result answer, Implementation impl, List<Outcome> outcomes) {
        Outcome withLostDirtyBit = null;
        for (Outcome candidate : outcomes) {
            // The implementation's current state. The argument only supplies the parts that the kernel does not keep.
            Machine actual = impl.readState(candidate.machine());
            boolean isReached = candidate.result().equals(answer)
                    && Refinement.promiseBrokenByState(candidate.machine(), actual) == null;
            if (isReached) {
                return exactly(candidate);
            }
            if (withLostDirtyBit == null && race.lacksDirtyBit(actual, candidate.machine())) {
                withLostDirtyBit = candidate;
            }
        }
        return withLostDirtyBit == null
                ? exactly(outcomes.get(0))
                : new AllowedOutcome(withLostDirtyBit, /* differsFromReference= */ false, /* lostDirtyBit= */ true);
    }

    Result result() {
        return outcome.result();
    }

    Machine machine() {
        return outcome.machine();
    }
}
