package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.BusyLock;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.StepGuard;
import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;

/** Runs one step, with its race if any, on an {@link Implementation}'s kernel, and returns the {@code ResultCode}. */
final class KernelStepRunner {
    private final Kernel kernel;
    private final Bounds bounds;

    private final EventLog log;

    private final OwnProperties ownProperties;

    private final BulkCalls bulkCalls;

    private boolean raceOverlapped;

    KernelStepRunner(Kernel kernel, Bounds bounds, EventLog log, OwnProperties ownProperties) {
        this.kernel = kernel;
        this.bounds = bounds;
        this.log = log;
        this.ownProperties = ownProperties;
        this.bulkCalls = new BulkCalls(kernel);
    }

    /** Runs any step but a bulk call. */
    long run(Binding binding, Op op) {
        StepGuard lockGuard = ownProperties.lockGuard();
        return lockGuard == null ? runWithRace(binding, op) : lockGuard.runGuarded(() -> runWithRace(binding, op));
    }

    private long runWithRace(Binding binding, Op op) {
        log.clear();
        if (!(op instanceof Raced raced)) {
            return binding.callWithHangDetection(kernel, op);
        }
        if (raced.race() instanceof LockRace busy) {
            return BusyLock.runStepWithRace(busy, log.stepListener, () -> binding.callWithHangDetection(kernel, op));
        }
        PteRace race = (PteRace) raced.race();
        OtherCpu otherCpu =
                kernel.otherCpu(race.access(), race.mm().index(), race.va().index(), race.beforeWrite(), race.number());
        HangDetector.resetBudget(kernel.geometry());
        long resultCode = otherCpu.raceWith(() -> binding.callWithHangDetection(kernel, op));
        raceOverlapped = otherCpu.overlapped();
        return resultCode;
    }

    /**
     * The kernel uses its fast loops only if nobody listens to its events, so the log is detached. No check is lost,
     * because the monitors apply only to single operations.
     */
    long runBulk(Bulk call) {
        // With dynamic tag storage there are no fast loops, and the log needs the events to track dirty cache lines.
        boolean hasDynamicTagStorage = !bounds.regions().isEmpty();
        kernel.setListener(hasDynamicTagStorage ? log : null);
        try {
            return bulkCalls.run(call);
        } finally {
            kernel.setListener(log);
            log.clear();
        }
    }

    boolean raceOverlapped() {
        return raceOverlapped;
    }
}
