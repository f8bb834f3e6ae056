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
 * the kernel). This class runs the monitor on the step's events up to each service call. The culprit is the call whose
 * last event turns the monitor from satisfied to broken.
 *
 * @param recording a replay of the failure, which must have the states before and after the failing step
 * @param failingStep the number of the step that has broken the monitor
 */
record MonitorBreachSearch(Monitor monitor, RecordedRun recording, int failingStep) {
    /** Limits the search for the call that breaks a monitor, which runs the monitor again for each call. */
    private static final int MAX_CALLS_JUDGED = 2_000;

    /**
     * Returns the last service call in the user's own code that breaks the monitor.
     *
     * @param hooks the hook calls of the failing step, the latest first
     */
    Optional<TracedCall> findBreakingCall(List<TracedCall> hooks) {
        int callsJudged = 0;
        for (TracedCall hook : hooks) {
            List<TracedCall> services = hook.services();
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
     * call's {@code events()} is the number of events so far, so the call has caused an event if that number has grown.
     * The first call of a hook has no earlier number to compare with. It is assumed to have caused an event if it is a
     * write.
     */
    private static boolean hasCausedEvent(List<TracedCall> services, int index) {
        TracedCall service = services.get(index);
        return index == 0
                ? DesignEvidence.isWrite(service)
                : service.events() > services.get(index - 1).events();
    }

    /**
     * Whether the monitor holds after {@code events - 1} of the step's own events, and is broken after {@code events}
     * of them. See {@link #isOwnEvent}.
     */
    private boolean startsToBreak(int events) {
        return events > 0 && isBroken(events) && !isBroken(events - 1);
    }

    /**
     * Runs the monitor on the failing step as if the step had ended after {@code ownEvents} of its own events. All
     * other events are kept. Returns whether the monitor is then broken.
     */
    private boolean isBroken(int ownEvents) {
        List<HardwareEvent> events = new ArrayList<>();
        int own = 0;
        for (HardwareEvent event : recording.snapshotAfter(failingStep).events()) {
            if (!isOwnEvent(event)) {
                events.add(event);
            } else if (own < ownEvents) {
                events.add(event);
                own++;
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
    private static boolean isOwnEvent(HardwareEvent event) {
        return !(event instanceof HardwareEvent.Marked
                || event instanceof HardwareEvent.Held
                || event instanceof HardwareEvent.ReadLockless
                || event instanceof HardwareEvent.EndedClean
                || event instanceof HardwareEvent.BlockAfterStep);
    }
}
