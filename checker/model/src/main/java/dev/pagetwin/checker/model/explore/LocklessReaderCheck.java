package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.QuickChecks;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Checks what a lockless reader, such as GUP-fast, sees at each of the {@link RaceMoments} of a step. A reader changes
 * nothing, so these runs give no new states. An operation makes the same writes in many states, so passes are cached.
 */
final class LocklessReaderCheck {
    /** The size at which the cache is emptied. */
    private static final int MAX_CACHED_STEPS = 1 << 15;

    private final ActionTable actionTable;
    private final LoadedState loaded;
    private final LoadedKernel kernel;
    private final QuickChecks quick;
    private final PairStepJudge judge;

    /** For the key of each step that has passed, the bit mask of the monitors that applied. */
    private final Map<LongArrayList, Integer> monitorsOfPassedSteps = new HashMap<>();

    private long[] loadedDesignState = {};

    LocklessReaderCheck(PairSearchParts search, PairStepJudge judge) {
        this.actionTable = search.actionTable();
        this.loaded = search.loaded();
        this.kernel = search.kernel();
        this.quick = search.quick();
        this.judge = judge;
    }

    /** Call this before the first step from each state, while the kernel is still in the loaded state. */
    void beginState() {
        loadedDesignState = kernel.saveDesignState();
    }

    /** What a reader sees depends on these. Call this at once, because the next step overwrites the events. */
    LongArrayList cacheKeyOfLastStep() {
        LongArrayList key = new LongArrayList();
        quick.appendLastEventsToCacheKey(key);
        key.addAll(loadedDesignState);
        return key;
    }

    /** {@code key} is the action's {@link #cacheKeyOfLastStep}, to which this appends. */
    void check(int action, List<PteRace> readers, LongArrayList key, Sink sink) {
        key.add(packIntoOneWord(readers.size(), actionTable.kind(action)));
        Integer cached = monitorsOfPassedSteps.get(key);
        if (cached != null) {
            CoverageCounters.countMonitors(cached, sink);
            return;
        }
        int appliedMonitors = runAtEachMoment(action, readers, sink);
        boolean hasFailed = appliedMonitors == QuickChecks.CHECK_FAILED;
        if (hasFailed) {
            return;
        }
        if (monitorsOfPassedSteps.size() == MAX_CACHED_STEPS) {
            monitorsOfPassedSteps.clear();
        }
        monitorsOfPassedSteps.put(key, appliedMonitors);
        CoverageCounters.countMonitors(appliedMonitors, sink);
    }

    private static int packIntoOneWord(int readerCount, int operationKind) {
        return readerCount * Ops.KINDS.size() + operationKind;
    }

    /** The bit mask of the monitors that applied to any run; {@link QuickChecks#CHECK_FAILED} if a run failed. */
    private int runAtEachMoment(int action, List<PteRace> readers, Sink sink) {
        int appliedMonitors = 0;
        boolean hasFailed = false;
        for (PteRace reader : readers) {
            PteRace timedRead = RaceMoments.first(reader);
            while (timedRead != null) {
                QuickChecks.RacedStepResult run = runWithRace(action, timedRead);
                if (run.hasFailed()) {
                    hasFailed = true;
                    judge.judgeInFull(action, sink);
                } else {
                    appliedMonitors |= run.appliedMonitors();
                }
                boolean accessWasDuringStep = run.overlapped();
                timedRead = RaceMoments.next(timedRead, accessWasDuringStep);
            }
            loaded.endVariant();
            kernel.setNeedsRestore(true);
        }
        return hasFailed ? QuickChecks.CHECK_FAILED : appliedMonitors;
    }

    private QuickChecks.RacedStepResult runWithRace(int action, PteRace race) {
        Raced op = new Raced(actionTable.op(action), race);
        loaded.beginVariant(op);
        kernel.restore();
        return quick.runWithRace(op, loaded.machine());
    }
}
