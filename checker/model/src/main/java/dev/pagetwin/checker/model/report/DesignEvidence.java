package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.StatePath;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * What the recorded calls of a user's design show about a failure. Each line states a fact and its place in the source.
 * None claims that the bug is there: the fix for a leak, for one, is seldom at the write.
 */
final class DesignEvidence {
    private static final Set<String> TAG_WRITES = Set.of("writeTags", "zeroTags", "copyTags");
    private static final Set<String> PTE_WRITES = Set.of("write", "exchange", "compareAndExchange");
    private static final Set<String> FLAG_WRITES = Set.of("setTagged", "clearTagFlags", "takeBlock", "releaseBlock");

    /** The steps below the evidence list all writes. */
    private static final int FIELD_WRITES_SHOWN = 3;

    /** Each of these costs a run of the monitor on the events before it. */
    private static final int MAX_CALLS_JUDGED = 2_000;

    /** A call of a hook, and its step. The steps of the progress check follow the last. */
    private record Hook(int step, TracedCall call) {}

    private final Divergence failure;
    private final RecordedRun recording;
    private final DesignProbe probe;

    /** The last call comes first. */
    private final List<Hook> hooks = new ArrayList<>();

    DesignEvidence(Divergence failure, RecordedRun recording, DesignProbe probe) {
        this.failure = failure;
        this.recording = recording;
        this.probe = probe;
        new TreeMap<>(recording.calls())
                .forEach((step, calls) -> calls.hooks().forEach(call -> hooks.add(new Hook(step, call))));
        int step = failure.step();
        for (RecordedRun.LaterStep later : recording.progressCheck()) {
            step++;
            for (TracedCall call : later.calls().hooks()) {
                hooks.add(new Hook(step, call));
            }
        }
        Collections.reverse(hooks);
    }

    /** The lines of a report; none if the design has written nothing that the failure is about. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        writeAfterRace().ifPresent(lines::add);
        brokenMonitor().ifPresent(lines::add);
        writeOfWrongObject().ifPresent(lines::add);
        writeOfLeakedField().ifPresentOrElse(lines::add, () -> lines.addAll(lastFieldWrites()));
        return lines;
    }

    private Optional<String> writeAfterRace() {
        if (!failure.broken().contains(MmuRule.NO_LOST_DIRTY_BIT.title())) {
            return Optional.empty();
        }
        return ofFailingStep().stream()
                .flatMap(hook -> hook.call.services().stream().dropWhile(service -> !service.isOfOtherCpu()))
                .filter(service -> service.byUser() && isWrite(service))
                .findFirst()
                .map(write -> "first write after the racing access: " + placeAndName(write));
    }

    /** The service call of the failing step from which on its events break a monitor. */
    private Optional<String> brokenMonitor() {
        Monitor monitor = Monitors.ALL.stream()
                .filter(candidate -> failure.broken().contains(candidate.name()))
                .findFirst()
                .orElse(null);
        if (monitor == null || recording.firstStep() >= failure.step() || recording.lastStep() != failure.step()) {
            return Optional.empty();
        }
        int judged = 0;
        for (Hook hook : ofFailingStep()) {
            List<TracedCall> services = hook.call.services();
            for (int i = services.size() - 1; i >= 0 && judged++ < MAX_CALLS_JUDGED; i--) {
                TracedCall service = services.get(i);
                boolean loggedAnEvent = i == 0
                        ? isWrite(service)
                        : service.events() > services.get(i - 1).events();
                if (loggedAnEvent && service.byUser() && startsToBreak(monitor, service.events())) {
                    return Optional.of("the call that breaks " + monitor.name() + ": " + placeAndName(service));
                }
            }
        }
        return Optional.empty();
    }

    private boolean startsToBreak(Monitor monitor, int events) {
        return events > 0 && isBroken(monitor, events) && !isBroken(monitor, events - 1);
    }

    /** Judges the failing step as if it had ended after so many of its own events. */
    private boolean isBroken(Monitor monitor, int ownEvents) {
        List<HardwareEvent> events = new ArrayList<>();
        int own = 0;
        for (HardwareEvent event : recording.after(failure.step()).events()) {
            if (!isLogged(event) || ++own <= ownEvents) {
                events.add(event);
            }
        }
        Checks checks = new Checks();
        monitor.judge(recording.after(failure.step() - 1).spec().machine(), events, checks);
        return !checks.broken().isEmpty();
    }

    /** The other events are those of another CPU, and the state that the step has left. */
    private static boolean isLogged(HardwareEvent event) {
        return !(event instanceof HardwareEvent.Marked
                || event instanceof HardwareEvent.Held
                || event instanceof HardwareEvent.ReadLockless
                || event instanceof HardwareEvent.EndedClean
                || event instanceof HardwareEvent.BlockAfterStep);
    }

    /** The last write of a field that the failure names as leaked, such as {@code saved[3]}. */
    private Optional<String> writeOfLeakedField() {
        for (Hook hook : hooks) {
            for (FieldChange change : hook.call.changes()) {
                String field = change.field();
                if (failure.differences().stream().anyMatch(leak -> leak.place().isLeak() && names(leak.impl(), field))) {
                    return Optional.of(
                            "last write of the leaked " + field + ": " + placeOf(hook, change) + ", " + when(hook));
                }
            }
        }
        return Optional.empty();
    }

    private static boolean names(String text, String field) {
        return Pattern.compile("(?<![\\w.])" + Pattern.quote(field) + "(?![\\w\\[])")
                .matcher(text)
                .find();
    }

    /** Whether something is never freed. */
    static boolean isLeak(Divergence failure) {
        return failure.differences().stream().anyMatch(difference -> difference.place().isLeak());
    }

    /** The failing step's last write to a wrong page or PTE: the first in the list of differences that it wrote. */
    private Optional<String> writeOfWrongObject() {
        List<Hook> failing = ofFailingStep();
        for (Difference difference : failure.differences()) {
            for (Hook hook : failing) {
                List<TracedCall> services = hook.call.services();
                for (int i = services.size() - 1; i >= 0; i--) {
                    TracedCall service = services.get(i);
                    if (service.byUser() && writesTo(service, difference.place())) {
                        return Optional.of("last write to " + objectAt(difference.place()) + ": " + placeAndName(service) + ", "
                                + when(hook));
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Names the page or PTE at a place, such as {@code p0} or {@code v0 of A}. */
    private static String objectAt(StatePath place) {
        String object = String.join(" ", place.symbols());
        return place.process() == null ? object : object + " of " + place.process();
    }

    /** Whether a service call has written the PTE, the tags or the page flags at a place. */
    private static boolean writesTo(TracedCall service, StatePath place) {
        TracedCall.Operands operands = service.operands();
        Set<String> writers = FLAG_WRITES;
        if (place.process() != null) {
            // Each process has a PTE at this address.
            if (!operands.process().equals(place.process())) {
                return false;
            }
            writers = PTE_WRITES;
        } else if (place.endsAt("tags")) {
            writers = TAG_WRITES;
        }
        // The first argument of copyTags is its destination.
        Set<String> written = service.name().equals("copyTags") ? operands.firstArgument() : operands.symbols();
        Set<String> wrong = place.symbols();
        return writers.contains(service.name()) && isWrite(service) && !wrong.isEmpty() && written.containsAll(wrong);
    }

    private static boolean isWrite(TracedCall service) {
        return TAG_WRITES.contains(service.name())
                || (PTE_WRITES.contains(service.name()) && !service.lostRace())
                || FLAG_WRITES.contains(service.name());
    }

    /**
     * The writes of the last hook that has changed a field, in the failing step or for a slot whose saved tags are
     * wrong.
     */
    private List<String> lastFieldWrites() {
        for (Hook hook : hooks) {
            if (!hook.call.changes().isEmpty() && (hook.step >= failure.step() || isGivenWrongSlot(hook))) {
                return hook.call.changes().stream()
                        .limit(FIELD_WRITES_SHOWN)
                        .map(change -> "write of " + change.field() + ": " + placeOf(hook, change) + ", "
                                + when(hook))
                        .toList();
            }
        }
        return List.of();
    }

    private boolean isGivenWrongSlot(Hook hook) {
        Set<String> arguments = hook.call.operands().symbols();
        return failure.differences().stream()
                .map(Difference::place)
                .anyMatch(place -> place.isInSlot() && arguments.containsAll(place.symbols()));
    }

    /** The line that has made a change, or its hook if several lines can have. */
    private String placeOf(Hook hook, FieldChange change) {
        String line = probe.findLineOfChange(hook.call.name(), change);
        if (line != null) {
            return line;
        }
        String name = hook.call.name() + "()";
        return hook.call.byUser() ? "within " + name + " at " + hook.call.place() : "within the inherited " + name;
    }

    private static String placeAndName(TracedCall service) {
        return service.place() + ", " + service.name() + "()";
    }

    private String when(Hook hook) {
        return hook.step > failure.step() ? "at teardown" : "in step " + hook.step;
    }

    private List<Hook> ofFailingStep() {
        return hooks.stream().filter(hook -> hook.step >= failure.step()).toList();
    }
}
