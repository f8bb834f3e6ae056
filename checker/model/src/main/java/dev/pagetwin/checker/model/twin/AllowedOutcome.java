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
 * The outcome that the specification allows for the step that has just run. A choice of the design, or a race, can
 * allow several. This picks the one that the implementation has reached.
 *
 * @param designChoseOtherResult always false if a racing access has set a young or dirty bit
 * @param lostDirtyBit the implementation lacks a dirty bit that the other CPU's store has set
 */
record AllowedOutcome(Outcome outcome, boolean designChoseOtherResult, boolean lostDirtyBit) {
    static AllowedOutcome exactly(Outcome outcome) {
        return new AllowedOutcome(outcome, /* designChoseOtherResult= */ false, /* lostDirtyBit= */ false);
    }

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
     * Usually the access comes before the step or after it. An unfold adds outcomes: a store to v0 just after its
     * {@code PTE_CONT} was cleared looks like an older dirty bit of the block, so the step may copy it to v1 too.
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

    /** If the implementation has reached no outcome, the report gets one that shows a lost dirty bit, or the first. */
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
