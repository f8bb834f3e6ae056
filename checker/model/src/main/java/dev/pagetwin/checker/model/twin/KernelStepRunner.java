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

/**
 * Runs one step on the model kernel of an {@link Implementation}, and returns the kernel's {@code ResultCode}. There
 * are four kinds of step:
 *
 * <ul>
 *   <li>a single operation, for which a {@link Binding} calls the kernel's method;
 *   <li>an operation with a {@link LockRace}: another CPU holds a lock that the design under test tries to take;
 *   <li>an operation with a {@link PteRace}: another CPU accesses a page in the middle of the step;
 *   <li>a {@link Bulk} call, which is a whole system call over many pages.
 * </ul>
 */
final class KernelStepRunner {
    private final Kernel kernel;
    private final Bounds bounds;

    /** Records the hardware events of the running step. */
    private final EventLog log;

    /** What the design's author has added to the checks. Only the check of the design's own locks is used here. */
    private final OwnProperties ownProperties;

    private final BulkCalls bulkCalls;

    /** Whether the other CPU of the last {@link PteRace} acted during the step, and not only after it. */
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
        // If the design has locks of its own, run the step inside a guard that checks how the design uses them.
        StepGuard lockGuard = ownProperties.lockGuard();
        return lockGuard == null ? runWithRace(binding, op) : lockGuard.runGuarded(() -> runWithRace(binding, op));
    }

    /** Runs a step together with its race, if it has one: a lock that is busy, or another CPU's access to a page. */
    private long runWithRace(Binding binding, Op op) {
        log.clear();
        if (!(op instanceof Raced raced)) {
            return binding.callWithHangDetection(kernel, op);
        }
        if (raced.race() instanceof LockRace busy) {
            // Run the step while another CPU appears to hold a lock that the design tries to take.
            return BusyLock.runStepWithRace(busy, log.stepListener, () -> binding.callWithHangDetection(kernel, op));
        }
        // The race says when the other CPU makes its access. For example, beforeWrite() with number() 2 means just
        // before the step's second write of the PTE. Without beforeWrite(), reads are counted instead.
        PteRace race = (PteRace) raced.race();
        OtherCpu otherCpu =
                kernel.otherCpu(race.access(), race.mm().index(), race.va().index(), race.beforeWrite(), race.number());
        // Restart the count of loop iterations, by which an endless loop is detected.
        HangDetector.resetBudget(kernel.geometry());
        long resultCode = otherCpu.raceWith(() -> binding.callWithHangDetection(kernel, op));
        raceOverlapped = otherCpu.overlapped();
        return resultCode;
    }

    /**
     * Runs a bulk call, which is meant to test the kernel's optimised loops over whole ranges. The kernel uses these
     * loops only if nobody listens to its hardware events, so the log is detached during the call. No check is lost,
     * because the rules about hardware events apply only to single operations.
     */
    long runBulk(Bulk call) {
        // The exception is a machine with dynamic tag storage (RAM that holds either tags or data). There the kernel
        // never uses the optimised loops, and the log needs the events to track the dirty cache lines.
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
