package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import org.eclipse.collections.impl.list.mutable.primitive.IntArrayList;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Takes one action of a {@link PairExpander} again and again, each time with an access of another CPU racing at another
 * <em>moment</em>: just before one of the operation's PTE writes or reads. There are two kinds of racing access:
 *
 * <ul>
 *   <li>A load or store, for which the hardware may set the access flag or the dirty bit of a PTE. Such a run can lead
 *       to a new state, which is emitted as a successor by the same action.
 *   <li>A lockless <em>reader</em>, such as fast GUP. A reader changes nothing, so such a run is only checked.
 * </ul>
 *
 * <p>A value named {@code monitorsMet} has one bit for each hardware monitor whose precondition held, or is
 * {@link QuickChecks#WRONG} if the quick checks did not accept the run.
 */
final class RacedSteps {
    /** The size at which {@link #monitorsOfSafeChanges} is emptied. */
    private static final int MAX_REMEMBERED_CHANGES = 1 << 15;

    /** What a run with a racing access has done: its result, the bit that hardware set, and the state after it. */
    private record RaceEffect(Result result, HardwareEvent.Marked mark, Snapshot state) {}

    private final PairExpander expander;

    /** The state of the specification in which the action is taken. */
    private final Machine machine;

    private final int action;
    private final Sink sink;

    /**
     * A cache. A key is a <em>change</em>: an encoding of the writes of one step, as a reader could see them. The value
     * is the {@code monitorsMet} of the readers, which all passed. The same change occurs in many states, and is raced
     * only once. The expander keeps this cache from one action to the next.
     */
    private final Map<LongArrayList, Integer> monitorsOfSafeChanges;

    RacedSteps(PairExpander expander, int action, Map<LongArrayList, Integer> monitorsOfSafeChanges, Sink sink) {
        this.expander = expander;
        this.machine = expander.machine;
        this.action = action;
        this.monitorsOfSafeChanges = monitorsOfSafeChanges;
        this.sink = sink;
    }

    /**
     * Takes the action with each race at each moment.
     *
     * @param change encodes what a reader could see of the action. This method appends a word, and then uses the list
     *     as the cache key
     * @param loadsSetFlags whether a racing load can set the access flag. If not, loads are not raced
     */
    void takeAll(Set<PteRace> races, LongArrayList change, boolean loadsSetFlags) {
        List<PteRace> readers = new ArrayList<>();
        for (PteRace race : races) {
            if (!race.isPossible(machine)) {
                continue;
            }
            if (race.access() == RacingAccess.GUP) {
                readers.add(race);
            } else if (race.access() == RacingAccess.STORE || loadsSetFlags) {
                Set<RaceEffect> seenEffects = new HashSet<>();
                atEachMoment(race, (op, run) -> judgeLoadOrStore(op, race, run, seenEffects));
            }
        }
        // The cache key also covers the number of readers and the kind of operation, packed into one word.
        change.add(Ops.KINDS.size() * readers.size() + expander.actionTable.kind(action));
        Integer cached = monitorsOfSafeChanges.get(change);
        int monitorsMet = cached == null ? judgeReaders(readers, change) : cached;
        PairExpander.countMonitors(monitorsMet, sink);
    }

    /**
     * Runs the action with the race before its first PTE write, then before its second, and so on until the operation
     * ends before the race. Then does the same for its PTE reads. Passes each run to {@code judgeRun}.
     */
    private void atEachMoment(PteRace race, BiConsumer<Raced, QuickChecks.Race> judgeRun) {
        for (boolean beforeWrite : List.of(true, false)) {
            boolean reachedMoment = true;
            for (int number = 1; reachedMoment; number++) {
                Raced op = new Raced(expander.actionTable.op(action), race.at(beforeWrite, number));
                QuickChecks.Race run = expander.runRacedVariant(op);
                judgeRun.accept(op, run);
                reachedMoment = run.overlapped();
            }
        }
        expander.endRacedVariants();
    }

    /**
     * Judges a run in which a load or store has raced, and emits its successor. A run is skipped if the access set no
     * bit in a PTE, or if an earlier run had the same effect. Otherwise it must match one of the outcomes that the
     * specification allows for this race.
     */
    private void judgeLoadOrStore(Raced op, PteRace race, QuickChecks.Race run, Set<RaceEffect> seenEffects) {
        if (run.monitorsMet() == QuickChecks.WRONG) {
            expander.judgeInFull(action, sink);
            return;
        }
        HardwareEvent.Marked mark = run.mark();
        if (mark == null) {
            return;
        }
        boolean isNewEffect = seenEffects.add(new RaceEffect(run.result(), mark, expander.currentSnapshot()));
        if (!isNewEffect) {
            return;
        }
        for (Outcome allowed : race.outcomes(machine, mark.contiguous(), op::apply)) {
            if (allowed.result().equals(run.result()) && expander.emitIfBothAgree(action, allowed, sink)) {
                PairExpander.countMonitors(run.monitorsMet(), sink);
                return;
            }
            expander.forgetRefusedState();
        }
        expander.judgeInFull(action, sink);
    }

    /**
     * Races each reader with the action at each moment, and caches the change if all runs pass. Returns the combined
     * {@code monitorsMet} of the runs, or 0 (no monitor) after a failure.
     */
    private int judgeReaders(List<PteRace> readers, LongArrayList change) {
        IntArrayList monitorsOfRuns = new IntArrayList();
        for (PteRace reader : readers) {
            atEachMoment(reader, (op, run) -> {
                monitorsOfRuns.add(run.monitorsMet());
                if (run.monitorsMet() == QuickChecks.WRONG) {
                    expander.judgeInFull(action, sink);
                }
            });
        }
        if (monitorsOfRuns.contains(QuickChecks.WRONG)) {
            return 0;
        }
        if (monitorsOfSafeChanges.size() == MAX_REMEMBERED_CHANGES) {
            monitorsOfSafeChanges.clear();
        }
        // Take the union of the bit sets of all runs.
        int monitorsMet = monitorsOfRuns.primitiveStream().reduce(0, (first, second) -> first | second);
        monitorsOfSafeChanges.put(change, monitorsMet);
        return monitorsMet;
    }
}
