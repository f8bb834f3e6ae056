package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.IntArrayList;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Repeats a step of an exhaustive search ({@link PairExpander}) while another CPU accesses memory. Each run places that
 * access at a different <em>moment</em>: just before one of the step's PTE writes or reads. There are two kinds of
 * racing access:
 *
 * <ul>
 *   <li>A load or store, for which the hardware may set the access flag or the dirty bit of a PTE. Such a run can lead
 *       to a new state, which is emitted to the search engine's {@link Sink} as a further successor.
 *   <li>A lockless <em>reader</em>, such as fast GUP. A reader changes nothing, so such a run is only checked.
 * </ul>
 *
 * <p>Every run starts from the <em>loaded</em> state, whose successors the search is computing. An {@code action} is
 * the number of the step's operation. A <em>monitor</em> is a rule about the PTE writes and TLB flushes of a step. For
 * coverage, this class counts the monitors that have applied to the runs.
 */
final class RacedStepRunner {
    private static final int NO_MONITORS = 0;

    /** The size at which {@link #monitorsOfSafeChanges} is emptied. */
    private static final int MAX_REMEMBERED_CHANGES = 1 << 15;

    /** What a run with a racing access has done: its result, the bit that hardware set, and the state after it. */
    private record RaceEffect(Result result, HardwareEvent.Marked mark, Snapshot state) {}

    /**
     * The accesses that could race with a step.
     *
     * @param races the accesses of another CPU to the contpte blocks that the step has written
     * @param visibleChange encodes everything that decides what a lockless reader sees: the step's writes, and the
     *     {@link #loadedDesignState}
     */
    record OpenRaces(Set<PteRace> races, LongArrayList visibleChange) {}

    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final Implementation impl;
    private final QuickChecks quick;
    private final PairStepJudge judge;
    private final boolean presetHasRaces;

    /**
     * Whether the search lets the kernel clear access flags (aging). If not, a racing load would have no flag to set,
     * so loads are not tried.
     */
    private final boolean loadsSetAccessFlag;

    /**
     * A cache for the runs with readers, because the same step makes the same writes in many states. A key is an
     * {@link OpenRaces#visibleChange} for which all those runs have passed. Its value is the bit mask of the monitors
     * that applied.
     */
    private final Map<LongArrayList, Integer> monitorsOfSafeChanges = new HashMap<>();

    /** The private data of the design (the kernel code under test) in the loaded state. */
    private long[] loadedDesignState = {};

    RacedStepRunner(PairSearchParts search, PairStepJudge judge) {
        this.actionTable = search.actionTable();
        this.loaded = search.loaded();
        this.kernel = search.kernel();
        this.impl = search.impl();
        this.quick = search.quick();
        this.judge = judge;
        this.presetHasRaces = search.settings().preset().hasRaces();
        this.loadsSetAccessFlag = search.settings().preset().isOn("age");
    }

    /** Call this before the first step from each state, while the kernel is still in the loaded state. */
    void beginState() {
        if (presetHasRaces) {
            loadedDesignState = kernel.saveDesignState();
        }
    }

    /**
     * The races of the step that has just run; null if it has none. The result is also null if the step was already a
     * <em>variant</em> of its operation, with a race or an added allocation failure.
     */
    @Nullable
    OpenRaces racesOfLastStep() {
        if (!presetHasRaces || loaded.isTakingVariant()) {
            return null;
        }
        Set<PteRace> races = impl.raceWindows().inWrittenBlocks();
        if (races.isEmpty()) {
            return null;
        }
        LongArrayList visibleChange = new LongArrayList();
        quick.appendLastEventsTo(visibleChange);
        visibleChange.addAll(loadedDesignState);
        return new OpenRaces(races, visibleChange);
    }

    /** Takes the action with each race at each moment. */
    void takeAll(int action, OpenRaces openRaces, Sink sink) {
        List<PteRace> readers = new ArrayList<>();
        for (PteRace race : openRaces.races()) {
            if (!race.isPossible(loaded.machine())) {
                continue;
            }
            if (race.access() == RacingAccess.GUP) {
                readers.add(race);
            } else if (race.access() == RacingAccess.STORE || loadsSetAccessFlag) {
                Set<RaceEffect> seenEffects = new HashSet<>();
                runAtEachMoment(action, race, (op, run) -> judgeLoadOrStore(action, op, race, run, seenEffects, sink));
            }
        }
        // Complete the cache key with one more word, which combines the number of readers and the kind of operation.
        LongArrayList change = openRaces.visibleChange();
        change.add(Ops.KINDS.size() * readers.size() + actionTable.kind(action));
        Integer cached = monitorsOfSafeChanges.get(change);
        int appliedMonitors = cached == null ? judgeReaders(action, readers, change, sink) : cached;
        CoverageCounters.countMonitors(appliedMonitors, sink);
    }

    /**
     * Runs the action many times. The other CPU's access comes before the first PTE write, then before the second, and
     * so on until there are no more writes. Then does the same for the PTE reads. Passes each run to {@code judgeRun}.
     */
    private void runAtEachMoment(int action, PteRace race, BiConsumer<Raced, QuickChecks.RacedStepResult> judgeRun) {
        for (boolean beforeWrite : List.of(true, false)) {
            boolean hasRacedWithinOperation = true;
            for (int accessNumber = 1; hasRacedWithinOperation; accessNumber++) {
                Raced op = new Raced(actionTable.op(action), race.at(beforeWrite, accessNumber));
                loaded.beginVariant(op);
                kernel.restore();
                QuickChecks.RacedStepResult run = quick.runWithRace(op, loaded.machine());
                judgeRun.accept(op, run);
                hasRacedWithinOperation = run.overlapped();
            }
        }
        loaded.endVariant();
        kernel.setMayHaveChanged(true);
    }

    /**
     * Judges a run in which a load or store has raced, and emits its successor. A run is skipped if the access set no
     * bit in a PTE, or if an earlier run had the same effect. Otherwise it must match one of the outcomes that the
     * specification allows for this race.
     */
    private void judgeLoadOrStore(
            int action,
            Raced op,
            PteRace race,
            QuickChecks.RacedStepResult run,
            Set<RaceEffect> seenEffects,
            Sink sink) {
        if (run.appliedMonitors() == QuickChecks.WRONG) {
            // The quick checks have found a problem. The slow, full check decides whether it is a failure, and reports
            // it.
            judge.judgeInFull(action, sink);
            return;
        }
        HardwareEvent.Marked mark = run.hardwareUpdate();
        if (mark == null) {
            return;
        }
        boolean isNewEffect = seenEffects.add(new RaceEffect(run.result(), mark, kernel.currentSnapshot()));
        if (!isNewEffect) {
            return;
        }
        // The specification allows the access to come wholly before the step, or wholly after it.
        for (Outcome allowed : race.outcomes(loaded.machine(), mark.contiguous(), op::apply)) {
            if (allowed.result().equals(run.result()) && judge.emitIfQuickChecksPass(action, allowed, sink)) {
                CoverageCounters.countMonitors(run.appliedMonitors(), sink);
                return;
            }
            // This outcome does not match. The judge must not remember that mismatch when it tries the next outcome.
            judge.forgetRefusedState();
        }
        judge.judgeInFull(action, sink);
    }

    /**
     * Races each reader with the action at each moment, and caches the change if all runs pass. Returns the bit mask of
     * the monitors that have applied to any of the runs, or an empty mask after a failure.
     */
    private int judgeReaders(int action, List<PteRace> readers, LongArrayList change, Sink sink) {
        IntArrayList monitorsOfRuns = new IntArrayList();
        for (PteRace reader : readers) {
            runAtEachMoment(action, reader, (op, run) -> {
                monitorsOfRuns.add(run.appliedMonitors());
                if (run.appliedMonitors() == QuickChecks.WRONG) {
                    judge.judgeInFull(action, sink);
                }
            });
        }
        if (monitorsOfRuns.contains(QuickChecks.WRONG)) {
            return NO_MONITORS;
        }
        if (monitorsOfSafeChanges.size() == MAX_REMEMBERED_CHANGES) {
            monitorsOfSafeChanges.clear();
        }
        // Take the union of the bit sets of all runs.
        int appliedMonitors = monitorsOfRuns.primitiveStream().reduce(0, (first, second) -> first | second);
        monitorsOfSafeChanges.put(change, appliedMonitors);
        return appliedMonitors;
    }
}
