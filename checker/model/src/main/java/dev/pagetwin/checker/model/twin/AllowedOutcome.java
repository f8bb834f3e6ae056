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
 * @param differsFromReference whether the design has chosen another result than pagetwin's own implementation returns
 * @param lostDirtyBit whether the step has failed by losing a dirty bit in a race. The bit is set in {@code outcome},
 *     but not in the implementation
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
        // Null unless hardware has set a young or dirty bit. contiguous() says whether the PTE had PTE_CONT then.
        HardwareEvent.Marked hardwareUpdate = impl.log().hardwareUpdate();
        PteRace access = Raced.accessDuring(op);
        if (access != null && hardwareUpdate != null) {
            Function<Machine, Outcome> stepAlone =
                    state -> withoutRace(op, state, answer, compare).outcome();
            List<Outcome> outcomes = new ArrayList<>(access.outcomes(before, hardwareUpdate.contiguous(), stepAlone));
            // A special case: the step is unfolding a contpte block, and the other CPU stores just after the PTE has
            // lost PTE_CONT. The design cannot tell that this dirty bit is new, and may spread it over the block.
            boolean storedDuringUnfold =
                    hardwareUpdate.dirty() && !hardwareUpdate.contiguous() && hadContBit(access, impl.events());
            if (storedDuringUnfold) {
                Machine implAfter = impl.machine(before);
                outcomes.addAll(new SpreadDirtyBit(access, before, implAfter).outcomes(stepAlone));
            }
            return pickRaceOutcome(access, answer, impl, outcomes);
        }
        return withoutRace(op, before, answer, compare);
    }

    /**
     * Whether the PTE of the access had {@code PTE_CONT} when the step began, as the step's first write to it shows.
     */
    private static boolean hadContBit(PteRace access, List<HardwareEvent> events) {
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
                Refinement.outcome(op, before, answer), /* differsFromReference= */ true, /* lostDirtyBit= */ false);
    }

    /**
     * Picks the outcome of a race that the implementation has reached. If it has reached none, the step will fail, and
     * the outcome is used only for the report. An outcome that shows a lost dirty bit is then preferred, and otherwise
     * the first outcome is used.
     *
     * @param outcomes one outcome for each order in which the step and the access may take effect
     */
    private static AllowedOutcome pickRaceOutcome(
            PteRace access, Result answer, Implementation impl, List<Outcome> outcomes) {
        Outcome withLostDirtyBit = null;
        for (Outcome candidate : outcomes) {
            // The implementation's current state. The argument only supplies the parts that the kernel does not keep.
            Machine actual = impl.machine(candidate.machine());
            // brokenBy() is null if the implementation's state is an allowed variation of the specification's.
            if (candidate.result().equals(answer) && Refinement.brokenBy(candidate.machine(), actual) == null) {
                return exactly(candidate);
            }
            if (withLostDirtyBit == null && access.lacksDirtyBit(actual, candidate.machine())) {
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
