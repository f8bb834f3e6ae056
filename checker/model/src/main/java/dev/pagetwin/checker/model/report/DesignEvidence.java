package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.StatePath;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Points to the lines of a user's design that have to do with a failure, from the recorded calls in the user's own
 * code. A line only says what has happened, not that the bug is there: the fix for a leak is seldom at the write.
 */
final class DesignEvidence {
    private static final Set<String> TAG_WRITES = Set.of("writeTags", "zeroTags", "copyTags");

    private static final Set<String> PTE_WRITES = Set.of("write", "exchange", "compareAndExchange");

    private static final Set<String> FLAG_WRITES = Set.of("setTagged", "clearTagFlags", "takeBlock", "releaseBlock");

    private static final int FIELD_WRITES_SHOWN = 3;

    private record HookCall(TracedCall call, String when, boolean isBeforeFailure) {}

    private final Divergence failure;
    private final RecordedRun recording;

    private final DesignProbe probe;

    /** All recorded calls of hooks, the latest first. */
    private final List<HookCall> hooks;

    private final List<HookCall> hooksSinceFailure;

    DesignEvidence(Divergence failure, RecordedRun recording, DesignProbe probe) {
        this.failure = failure;
        this.recording = recording;
        this.probe = probe;
        this.hooks = hookCallsLatestFirst(recording, failure.step());
        this.hooksSinceFailure =
                hooks.stream().filter(hook -> !hook.isBeforeFailure()).toList();
    }

    private static List<HookCall> hookCallsLatestFirst(RecordedRun recording, int failingStep) {
        List<HookCall> calls = new ArrayList<>();
        for (RecordedStep step : recording.steps()) {
            TracedStep traced = step.calls();
            // The steps towards the harm only bring out what has gone wrong before.
            if (traced == null || step.phase() == RecordedStep.Phase.TOWARDS_HARM) {
                continue;
            }
            // After the failing step, a teardown may have tried to finish all system calls and to free all memory.
            String when = step.number() > failingStep ? "at teardown" : "in step " + step.number();
            for (TracedCall call : traced.hooks()) {
                calls.add(new HookCall(call, when, /* isBeforeFailure= */ step.number() < failingStep));
            }
        }
        return calls.reversed();
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        findWriteAfterRace().ifPresent(lines::add);
        findCallThatBreaksMonitor().ifPresent(lines::add);
        findWriteToWrongPageOrPte().ifPresent(lines::add);
        Optional<String> writeOfLeakedField = findWriteOfLeakedField();
        if (writeOfLeakedField.isPresent()) {
            lines.add(writeOfLeakedField.get());
        } else if (!isLeak(failure)) {
            // The last write before a leak shows is often a correct one, long after the count went wrong.
            lines.addAll(lastFieldWrites());
        }
        return lines;
    }

    // ---- calls of services

    /** If a dirty bit is lost, the design's first write after another CPU has accessed the page. */
    private Optional<String> findWriteAfterRace() {
        if (!failure.broken().contains(MmuRule.NO_LOST_DIRTY_BIT.title())) {
            return Optional.empty();
        }
        for (HookCall hook : hooksSinceFailure) {
            // The accesses of other CPUs are recorded among the hook's service calls.
            boolean isAfterRace = false;
            for (TracedCall service : hook.call().services()) {
                isAfterRace |= service.isOfOtherCpu();
                if (isAfterRace && service.byUser() && isWrite(service)) {
                    return Optional.of("first write after the racing access: " + sourceLineAndName(service));
                }
            }
        }
        return Optional.empty();
    }

    private Optional<String> findCallThatBreaksMonitor() {
        Monitor monitor = Monitors.ALL.stream()
                .filter(candidate -> failure.broken().contains(candidate.name()))
                .findFirst()
                .orElse(null);
        // A recording may cover only some steps, but the monitor needs the failing step's events and the state before.
        if (monitor == null || !recording.hasStatesAround(failure.step())) {
            return Optional.empty();
        }
        List<TracedCall> calls = hooksSinceFailure.stream().map(HookCall::call).toList();
        return new MonitorBreachSearch(monitor, recording, failure.step())
                .findBreakingCall(calls)
                .map(service -> "the call that breaks " + monitor.name() + ": " + sourceLineAndName(service));
    }

    private Optional<String> findWriteToWrongPageOrPte() {
        for (Difference difference : failure.differences()) {
            Optional<String> write = findLastWriteTo(difference.place());
            if (write.isPresent()) {
                return write;
            }
        }
        return Optional.empty();
    }

    private Optional<String> findLastWriteTo(StatePath part) {
        for (HookCall hook : hooksSinceFailure) {
            List<TracedCall> services = hook.call().services();
            for (int i = services.size() - 1; i >= 0; i--) {
                TracedCall service = services.get(i);
                if (service.byUser() && writesTo(service, part)) {
                    return Optional.of(
                            "last write to " + nameOf(part) + ": " + sourceLineAndName(service) + ", " + hook.when());
                }
            }
        }
        return Optional.empty();
    }

    private static boolean writesTo(TracedCall service, StatePath part) {
        if (!isWrite(service) || !writesAllObjects(service, part.symbols())) {
            return false;
        }
        boolean isPte = part.process() != null;
        if (isPte) {
            boolean isSameProcess = service.operands().process().equals(part.process());
            return isSameProcess && PTE_WRITES.contains(service.name());
        }
        return part.endsAt("tags") ? TAG_WRITES.contains(service.name()) : FLAG_WRITES.contains(service.name());
    }

    private static boolean writesAllObjects(TracedCall service, Set<String> objects) {
        TracedCall.Operands operands = service.operands();
        // copyTags writes only to its first argument, and reads the other.
        Set<String> written = service.name().equals("copyTags") ? operands.firstArgument() : operands.symbols();
        return !objects.isEmpty() && written.containsAll(objects);
    }

    /** A compare-and-exchange that has lost a race writes nothing. */
    static boolean isWrite(TracedCall service) {
        return TAG_WRITES.contains(service.name())
                || (PTE_WRITES.contains(service.name()) && !service.lostRace())
                || FLAG_WRITES.contains(service.name());
    }

    private static String nameOf(StatePath part) {
        String object = String.join(" ", part.symbols());
        return part.process() == null ? object : object + " of " + part.process();
    }

    private static String sourceLineAndName(TracedCall service) {
        return service.place() + ", " + service.name() + "()";
    }

    // ---- writes of the design's own Java fields

    static boolean isLeak(Divergence failure) {
        return !descriptionsOfLeaks(failure).isEmpty();
    }

    /** In the design's own words, which may name a field such as {@code saved[3]}. */
    private static List<String> descriptionsOfLeaks(Divergence failure) {
        return failure.differences().stream()
                .filter(difference -> difference.place().isLeak())
                .map(Difference::impl)
                .toList();
    }

    private Optional<String> findWriteOfLeakedField() {
        List<String> leaks = descriptionsOfLeaks(failure);
        for (HookCall hook : hooks) {
            for (FieldChange change : hook.call().changes()) {
                if (leaks.stream().anyMatch(leak -> mentions(leak, change.field()))) {
                    return Optional.of("last write of the leaked " + describeFieldWrite(hook, change));
                }
            }
        }
        return Optional.empty();
    }

    /** {@code saved} is not in {@code saved[3]} or {@code pool.saved}. */
    private static boolean mentions(String text, String field) {
        String notAfterNameOrDot = "(?<![\\w.])";
        String notBeforeNameOrIndex = "(?![\\w\\[])";
        return Pattern.compile(notAfterNameOrDot + Pattern.quote(field) + notBeforeNameOrIndex)
                .matcher(text)
                .find();
    }

    private List<String> lastFieldWrites() {
        for (HookCall hook : hooks) {
            List<FieldChange> changes = hook.call().changes();
            if (!changes.isEmpty() && (!hook.isBeforeFailure() || wasCalledForWrongSlot(hook))) {
                return changes.stream()
                        .limit(FIELD_WRITES_SHOWN)
                        .map(change -> "write of " + describeFieldWrite(hook, change))
                        .toList();
            }
        }
        return List.of();
    }

    private boolean wasCalledForWrongSlot(HookCall hook) {
        Set<String> arguments = hook.call().operands().symbols();
        return failure.differences().stream()
                .map(Difference::place)
                .anyMatch(part -> part.isInSlot() && arguments.containsAll(part.symbols()));
    }

    private String describeFieldWrite(HookCall hook, FieldChange change) {
        return change.field() + ": " + sourceLineOf(hook.call(), change) + ", " + hook.when();
    }

    private String sourceLineOf(TracedCall hook, FieldChange change) {
        String line = probe.findLineOfChange(hook.name(), change);
        if (line != null) {
            return line;
        }
        String name = hook.name() + "()";
        return hook.byUser() ? "within " + name + " at " + hook.place() : "within the inherited " + name;
    }

    /**
     * Finds the service call in a design that breaks a monitor: the monitor fails on the step's events up to the end of
     * that call, but not on one event fewer.
     *
     * @param recording must have the states before and after the failing step
     */
    private record MonitorBreachSearch(Monitor monitor, RecordedRun recording, int failingStep) {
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

        /**
         * A hook's first call has no count to compare with, and is assumed to have caused an event if it is a write.
         */
        private static boolean hasCausedEvent(List<TracedCall> services, int index) {
            TracedCall service = services.get(index);
            return index == 0
                    ? isWrite(service)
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
}
