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
 * Repeats a step of an exhaustive search while another CPU accesses memory. The step runs once for each of the {@link
 * RaceMoments}, such as "just before the second PTE write". There are two kinds of racing access:
 *
 * <ul>
 *   <li>A load or store, for which the hardware may set the access flag or the dirty bit of a PTE. Such a run can lead
 *       to a new state, which is emitted to the search engine's {@link Sink} as a further successor.
 *   <li>A lockless reader, such as GUP-fast. This class leaves those to {@link LocklessReaderCheck}.
 * </ul>
 *
 * <p>Every run starts from the <em>loaded</em> state, whose successors the search is computing. An {@code action} is
 * the number of the step's operation.
 */
final class RacedStepRunner {
    /**
     * The accesses that could race with a step.
     *
     * @param races the accesses of another CPU to the contpte blocks that the step has written
     * @param readerCacheKey identifies the step in the cache of the {@link LocklessReaderCheck}
     */
    record RacesOfStep(Set<PteRace> races, LongArrayList readerCacheKey) {}

    /** What a raced run has done: its result, the access flag or dirty bit that hardware set, and the new state. */
    private record RaceEffect(Result result, HardwareEvent.Marked hardwareUpdate, Snapshot state) {}

    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final PairStepJudge judge;
    private final LocklessReaderCheck readerCheck;
    private final boolean presetHasRaces;

    /** Whether racing loads are tried. A load only sets the access flag, so they are tried only with aging. */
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

    /**
     * The races of the step that has just run; null if it has none. The result is also null if the step was already a
     * <em>variant</em> of its operation, with a race or an added allocation failure.
     */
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

    /** Takes the action with each race at each moment. */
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

    /**
     * Races a load or store with the action. A run adds nothing new if the access set no bit in a PTE, or if it had the
     * same effect at an earlier moment.
     */
    private void takeAtEachMoment(int action, PteRace race, Sink sink) {
        // race says which access happens. timedRace is the same access at one particular moment.
        Set<RaceEffect> seenEffects = new HashSet<>();
        PteRace timedRace = RaceMoments.first(race);
        while (timedRace != null) {
            Raced op = new Raced(actionTable.op(action), timedRace);
            // Record the raced operation, so that the judge sees the race although it is passed only the action.
            loaded.beginVariant(op);
            kernel.restore();
            QuickChecks.RacedStepResult run = quick.runWithRace(op, loaded.machine());
            HardwareEvent.Marked update = run.hardwareUpdate();
            if (run.hasFailed()) {
                // The quick checks have found a problem. The slow, full check decides whether it is a failure.
                judge.judgeInFull(action, sink);
            } else if (update != null) {
                boolean isNewEffect = seenEffects.add(new RaceEffect(run.result(), update, kernel.currentSnapshot()));
                if (isNewEffect) {
                    // The specification allows the access to come wholly before the step, or wholly after it.
                    // outcomes() adds the access in both orders. Raced.apply() takes only the step, without the race.
                    Function<Machine, Outcome> stepWithoutRace = op::apply;
                    List<Outcome> allowed = race.outcomes(loaded.machine(), update.contiguous(), stepWithoutRace);
                    emitMatchingOutcome(action, run, allowed, sink);
                }
            }
            // Once the access comes too late to overlap the step, RaceMoments ends the current series of moments.
            boolean accessWasDuringStep = run.overlapped();
            timedRace = RaceMoments.next(timedRace, accessWasDuringStep);
        }
        loaded.endVariant();
        // The last run has changed the kernel, so the next step must restore the loaded state first.
        kernel.setNeedsRestore(true);
    }

    /** Emits the allowed outcome that the run has reached. If there is none, leaves the run to the full check. */
    private void emitMatchingOutcome(int action, QuickChecks.RacedStepResult run, List<Outcome> allowed, Sink sink) {
        if (judge.emitIfAnyOutcomePasses(action, run.result(), allowed, sink)) {
            // For coverage, count the monitors (rules about PTE writes and TLB flushes) that applied to the run.
            CoverageCounters.countMonitors(run.appliedMonitors(), sink);
        } else {
            judge.judgeInFull(action, sink);
        }
    }
}
