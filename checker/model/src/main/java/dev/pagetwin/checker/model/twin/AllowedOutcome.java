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
 * @param designChoseOtherResult whether the design has chosen another result than the specification. Always false if a
 *     racing access has set a young or dirty bit
 * @param lostDirtyBit whether the implementation lacks a dirty bit that the other CPU's store has set in {@code
 *     outcome}. The step then fails
 */
record AllowedOutcome(Outcome outcome, boolean designChoseOtherResult, boolean lostDirtyBit) {
    /** An outcome that involves neither a choice of the design nor a lost dirty bit. */
    static AllowedOutcome exactly(Outcome outcome) {
        return new AllowedOutcome(outcome, /* designChoseOtherResult= */ false, /* lostDirtyBit= */ false);
    }

    /**
     * Takes the step in the specification, and picks the outcome to compare with.
     *
     * @param before the specification's state before the step
     * @param implResult the result that the implementation has returned
     * @param strictness says whether the design may make choices of its own
     */
    static AllowedOutcome pickFor(Op op, Machine before, Result implResult, Implementation impl, Compare strictness) {
        PteRace race = Raced.accessDuring(op);
        HardwareEvent.Marked bitSetByHardware = impl.eventLog().hardwareUpdate();
        if (race == null || bitSetByHardware == null) {
            // No other CPU has accessed a page, or its access has set no young or dirty bit.
            return withoutRace(op, before, implResult, strictness);
        }
        Function<Machine, Outcome> stepAlone =
                state -> withoutRace(op, state, implResult, strictness).outcome();
        List<Outcome> outcomes = outcomesOfRace(race, bitSetByHardware, before, stepAlone, impl);
        return pickRaceOutcome(race, implResult, impl, outcomes);
    }

    /** The outcome of the step alone. If the design may make choices, the specification follows a legal choice. */
    private static AllowedOutcome withoutRace(Op op, Machine before, Result implResult, Compare strictness) {
        Outcome specified = op.apply(before);
        if (!strictness.permitsDesignChoices() || implResult.equals(specified.result())) {
            return exactly(specified);
        }
        return new AllowedOutcome(
                TagSaveFailures.outcomeFollowingDesign(op, before, implResult),
                /* designChoseOtherResult= */ true,
                /* lostDirtyBit= */ false);
    }

    /**
     * Lists the outcomes that a race may have. Usually there are two: the access comes before the step, or after it.
     *
     * <p>There are more if the step unfolds a contpte block, which means that it clears {@code PTE_CONT} in each PTE.
     * In a folded block, one dirty bit stands for all pages, so unfolding copies it to all PTEs. Suppose that the step
     * has just cleared {@code PTE_CONT} at v0, and the other CPU then stores to v0. That dirty bit stands for v0 alone.
     * But to the step it looks like an older bit, so the step may copy it to v1 too.
     */
    private static List<Outcome> outcomesOfRace(
            PteRace race,
            HardwareEvent.Marked bitSetByHardware,
            Machine before,
            Function<Machine, Outcome> stepAlone,
            Implementation impl) {
        boolean isStore = bitSetByHardware.dirty();
        boolean hadPteContAtAccess = bitSetByHardware.contiguous();
        List<Outcome> outcomes = new ArrayList<>(race.outcomes(before, hadPteContAtAccess, stepAlone));
        boolean storedWhileUnfolding = isStore && !hadPteContAtAccess && hadPteContBeforeStep(race, impl.events());
        if (storedWhileUnfolding) {
            Machine implAfter = currentStateOf(impl, before);
            List<Outcome> withCopiedDirtyBit = new SpreadDirtyBit(race, before, implAfter).outcomes(stepAlone);
            outcomes.addAll(withCopiedDirtyBit);
        }
        return outcomes;
    }

    /** Looks at the old value in the step's first write to the PTE of the race. False if there is no such write. */
    private static boolean hadPteContBeforeStep(PteRace race, List<HardwareEvent> eventsOfStep) {
        for (HardwareEvent event : eventsOfStep) {
            if (event instanceof HardwareEvent.PteWritten write
                    && write.mm().equals(race.mm())
                    && write.va().equals(race.va())) {
                Translation oldPte = write.was();
                return oldPte != null && oldPte.contiguous();
            }
        }
        return false;
    }

    /**
     * Picks the outcome that the implementation has reached. If it has reached none, the step will fail, and the report
     * needs an outcome to compare with: preferably one that shows a lost dirty bit, or else the first.
     */
    private static AllowedOutcome pickRaceOutcome(
            PteRace race, Result implResult, Implementation impl, List<Outcome> outcomes) {
        Outcome withLostDirtyBit = null;
        for (Outcome candidate : outcomes) {
            Machine actual = currentStateOf(impl, candidate.machine());
            if (candidate.result().equals(implResult) && differsOnlyByAllowedChoices(candidate.machine(), actual)) {
                return exactly(candidate);
            }
            if (withLostDirtyBit == null && race.lacksDirtyBit(actual, candidate.machine())) {
                withLostDirtyBit = candidate;
            }
        }
        return withLostDirtyBit == null
                ? exactly(outcomes.get(0))
                : new AllowedOutcome(withLostDirtyBit, /* designChoseOtherResult= */ false, /* lostDirtyBit= */ true);
    }

    /**
     * The implementation's state, in the specification's form. Where the implementation keeps no value, or may have
     * another value than the specification, the result has the value of {@code spec}.
     */
    private static Machine currentStateOf(Implementation impl, Machine spec) {
        return impl.readState(spec);
    }

    private static boolean differsOnlyByAllowedChoices(Machine specified, Machine actual) {
        return Refinement.promiseBrokenByState(specified, actual) == null;
    }

    Result result() {
        return outcome.result();
    }

    Machine machine() {
        return outcome.machine();
    }
}
