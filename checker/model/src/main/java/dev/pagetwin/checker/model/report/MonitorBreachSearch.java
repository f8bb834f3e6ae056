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
 * Finds the call in a user's design that breaks a <em>monitor</em>, for {@link DesignEvidence}. A monitor is a rule
 * about the order of the hardware events in one step, such as PTE writes and TLB flushes.
 *
 * <p>The kernel calls the design's <em>hooks</em>, and a hook causes events by calling <em>services</em> (methods of
 * the kernel). To judge a service call, this class runs the monitor twice: on the step's events up to the end of that
 * call, and on one event fewer. The call is the culprit if only the first run breaks the monitor.
 *
 * @param recording a replay of the failure, which must have the states before and after the failing step
 * @param failingStep the number of the step that has broken the monitor
 */
record MonitorBreachSearch(Monitor monitor, RecordedRun recording, int failingStep) {
    /** The search gives up after this many service calls, because it runs the monitor again for each call. */
    private static final int MAX_CALLS_JUDGED = 2_000;

    /**
     * Returns the last service call in the user's own code that breaks the monitor.
     *
     * @param hooks the hook calls of the failing step, the latest first
     */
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

    /**
     * Whether the service call with this index has caused a hardware event, such as a PTE write or a TLB flush. A
     * call's {@code events()} is the number of events that the step had logged when the call returned. So a call has
     * caused an event if its number is higher than that of the call before. The first call of a hook has no call before
     * it, and is assumed to have caused an event if it is a write.
     */
    private static boolean hasCausedEvent(List<TracedCall> services, int index) {
        TracedCall service = services.get(index);
        return index == 0
                ? DesignEvidence.isWrite(service)
                : service.events() > services.get(index - 1).events();
    }

    /** Whether the monitor holds before the code's event number {@code count}, and is broken after that event. */
    private boolean startsToBreak(int count) {
        return count > 0 && isBrokenAfter(count) && !isBrokenAfter(count - 1);
    }

    /**
     * Whether the monitor would be broken if the step's code had stopped after {@code count} events. Events that do not
     * come from the step's code (see {@link #isCausedByCode}) are not counted, and are all kept.
     */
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

    /**
     * Whether the step's own code has caused the event. The other events are a PTE update by the hardware
     * ({@code Marked}), what a lockless reader on another CPU saw ({@code Held} and {@code ReadLockless}), and
     * descriptions of the final state ({@code EndedClean} and {@code BlockAfterStep}).
     */
    private static boolean isCausedByCode(HardwareEvent event) {
        return !(event instanceof HardwareEvent.Marked
                || event instanceof HardwareEvent.Held
                || event instanceof HardwareEvent.ReadLockless
                || event instanceof HardwareEvent.EndedClean
                || event instanceof HardwareEvent.BlockAfterStep);
    }
}
