package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Repeats a step at each of the {@link RaceMoments}, while another CPU's load or store may mark a PTE. Such a run can
 * give a further successor. Lockless readers are left to {@link LocklessReaderCheck}.
 */
final class RacedStepRunner {
    record RacesOfStep(Set<PteRace> races, LongArrayList readerCacheKey) {}

    private record RaceEffect(Result result, HardwareEvent.Marked hardwareUpdate, Snapshot state) {}

    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final PairStepJudge judge;
    private final LocklessReaderCheck readerCheck;
    private final boolean presetHasRaces;

    /** A load only sets the access flag, so loads are tried only with aging. */
    private final boolean triesLoads;

    RacedStepRunner(PairSearchParts search, PairStepJudge judge) {
        this.actionTable = search.actionTable();
        this.loaded = search.loaded();
        this.kernel = search.kernel();
        this.impl = search.impl();
        this.quick = search.quick();
        this.judge = judge;
        this.readerCheck = new LocklessReaderCheck(search, judge);
        this.presetHasRaces = search.settings().preset().hasRaces();
        this.triesLoads = search.settings().preset().enablesPath("age");
    }

    /** Call this before the first step from each state, while the kernel is still in the loaded state. */
    void beginState() {
        if (presetHasRaces) {
            readerCheck.beginState();
        }
    }

    /** Null if the step has no races, or was already a variant of its operation. */
    @Nullable
    RacesOfStep racesOfLastStep() {
        if (!presetHasRaces || loaded.isTakingVariant()) {
            return null;
        }
        Set<PteRace> races = impl.raceWindows().racesInWrittenBlocks();
        if (races.isEmpty()) {
            return null;
        }
        return new RacesOfStep(races, readerCheck.cacheKeyOfLastStep());
    }

    void takeAll(int action, RacesOfStep racesOfStep, Sink sink) {
        List<PteRace> readers = new ArrayList<>();
        for (PteRace race : racesOfStep.races()) {
            if (!race.isPossible(loaded.machine())) {
                continue;
            }
            if (race.access() == RacingAccess.GUP) {
                readers.add(race);
            } else if (race.access() == RacingAccess.STORE || triesLoads) {
                takeAtEachMoment(action, race, sink);
            }
        }
        readerCheck.check(action, readers, racesOfStep.readerCacheKey(), sink);
    }

    /** A run adds nothing new if the access set no bit in a PTE, or if it had the same effect at an earlier moment. */
    private void takeAtEachMoment(int action, PteRace race, Sink sink) {
        Set<RaceEffect> seenEffects = new HashSet<>();
        PteRace timedRace = RaceMoments.first(race);
        while (timedRace != null) {
            Raced op = new Raced(actionTable.op(action), timedRace);
            // The judge is passed only the action, so record the race.
            loaded.beginVariant(op);
            kernel.restore();
            QuickChecks.RacedStepResult run = quick.runWithRace(op, loaded.machine());
            HardwareEvent.Marked update = run.hardwareUpdate();
            if (run.hasFailed()) {
                judge.judgeInFull(action, sink);
            } else if (update != null) {
                boolean isNewEffect = seenEffects.add(new RaceEffect(run.result(), update, kernel.currentSnapshot()));
                if (isNewEffect) {
                    // The access may come wholly before the step or wholly after it. Raced.apply() leaves it out.
                    Function<Machine, Outcome> stepWithoutRace = op::apply;
                    List<Outcome> allowed = race.outcomes(loaded.machine(), update.contiguous(), stepWithoutRace);
                    emitMatchingOutcome(action, run, allowed, sink);
                }
            }
            boolean accessWasDuringStep = run.overlapped();
            timedRace = RaceMoments.next(timedRace, accessWasDuringStep);
        }
        loaded.endVariant();
        // The last run has changed the kernel, so the next step must restore the loaded state first.
        kernel.setNeedsRestore(true);
    }

    private void emitMatchingOutcome(int action, QuickChecks.RacedStepResult run, List<Outcome> allowed, Sink sink) {
        if (judge.emitIfAnyOutcomePasses(action, run.result(), allowed, sink)) {
            CoverageCounters.countMonitors(run.appliedMonitors(), sink);
        } else {
            judge.judgeInFull(action, sink);
        }
    }
}
