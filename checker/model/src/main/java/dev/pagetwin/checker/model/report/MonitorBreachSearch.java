package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the service call in a design that breaks a monitor: the monitor fails on the step's events up to the end of
 * that call, but not on one event fewer.
 *
 * @param recording must have the states before and after the failing step
 */
record MonitorBreachSearch(Monitor monitor, RecordedRun recording, int failingStep) {
    /** The search runs the monitor again for each call, so it gives up after this many. */
    private static final int MAX_CALLS_JUDGED = 2_000;

    /** Returns the last breaking call in the user's own code. {@code hooks} has the latest first. */
    Optional<TracedCall> findBreakingCall(List<TracedCall> hooks) {
        int callsJudged = 0;
        for (TracedCall hook : hooks) {
            // The accesses of other CPUs are recorded among the service calls, but have no count of events.
            List<TracedCall> services = hook.services().stream()
                    .filter(entry -> !entry.isOfOtherCpu())
                    .toList();
            for (int i = services.size() - 1; i >= 0; i--) {
                if (callsJudged == MAX_CALLS_JUDGED) {
                    return Optional.empty();
                }
                callsJudged++;
                TracedCall service = services.get(i);
                if (hasCausedEvent(services, i) && service.byUser() && startsToBreak(service.events())) {
                    return Optional.of(service);
                }
            }
        }
        return Optional.empty();
    }

    /** A hook's first call has no count to compare with, and is assumed to have caused an event if it is a write. */
    private static boolean hasCausedEvent(List<TracedCall> services, int index) {
        TracedCall service = services.get(index);
        return index == 0
                ? DesignEvidence.isWrite(service)
                : service.events() > services.get(index - 1).events();
    }

    private boolean startsToBreak(int count) {
        return count > 0 && isBrokenAfter(count) && !isBrokenAfter(count - 1);
    }

    /** Events that do not come from the step's code are not counted, and are all kept. */
    private boolean isBrokenAfter(int count) {
        List<HardwareEvent> events = new ArrayList<>();
        int counted = 0;
        for (HardwareEvent event : recording.snapshotAfter(failingStep).events()) {
            if (!isCausedByCode(event)) {
                events.add(event);
            } else if (counted < count) {
                events.add(event);
                counted++;
            }
        }
        Checks checks = new Checks();
        Machine beforeStep = recording.snapshotAfter(failingStep - 1).spec().machine();
        monitor.judge(beforeStep, events, checks);
        return !checks.broken().isEmpty();
    }

    /** The other events come from the hardware, from a lockless reader, or describe the final state. */
    private static boolean isCausedByCode(HardwareEvent event) {
        return !(event instanceof HardwareEvent.Marked
                || event instanceof HardwareEvent.Held
                || event instanceof HardwareEvent.ReadLockless
                || event instanceof HardwareEvent.EndedClean
                || event instanceof HardwareEvent.BlockAfterStep);
    }
}
