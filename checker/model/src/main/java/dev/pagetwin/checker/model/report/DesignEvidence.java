package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.code.DesignProbe;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.StatePath;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Points to the lines of a user's design that have to do with a failure, such as "last write to p0: MyTags.java:31,
 * writeTags(), in step 7". {@link FailureAdvice} prints them above the steps.
 *
 * <p>The lines come from the calls that were recorded during the run. A <em>hook</em> is a method of the design that
 * the kernel calls. A <em>service</em> is a method of the kernel that a hook calls, for example to write a PTE or tags.
 * A call is {@code byUser()} if it is in the user's own code, and not in code that the design inherits.
 *
 * <p>{@link #lines} looks for four things:
 *
 * <ol>
 *   <li>if a dirty bit is lost, the first write after the racing access of another CPU;
 *   <li>if a <em>monitor</em> (a rule about the order of PTE writes and TLB flushes) is broken, the service call that
 *       breaks it;
 *   <li>the last write to a page or PTE that differs from the specification's;
 *   <li>if a field of the design holds leaked memory, the last write of that field. Otherwise, the latest writes of
 *       any fields.
 * </ol>
 *
 * <p>Each line only says what has happened, and does not claim that the bug is there. For example, the fix for a leak
 * is seldom at the write.
 */
final class DesignEvidence {
    /** The names of the services that write tags. */
    private static final Set<String> TAG_WRITES = Set.of("writeTags", "zeroTags", "copyTags");

    /** The names of the services that write a PTE. */
    private static final Set<String> PTE_WRITES = Set.of("write", "exchange", "compareAndExchange");

    /** The names of the services that write page flags. */
    private static final Set<String> FLAG_WRITES = Set.of("setTagged", "clearTagFlags", "takeBlock", "releaseBlock");

    /** The most field writes that are listed. The steps further down in the report list all writes. */
    private static final int FIELD_WRITES_SHOWN = 3;

    /**
     * A call of a hook, and the number of its step. A failure may be followed by a <em>teardown</em>: further steps
     * that try to finish all system calls and free all memory. These steps are numbered on from the failing step.
     */
    private record HookCall(int step, TracedCall call) {}

    private final Divergence failure;
    private final RecordedRun recording;

    /** Finds the line of the design's source that has changed a field. */
    private final DesignProbe probe;

    /** All recorded calls of hooks, the latest first. */
    private final List<HookCall> hooks = new ArrayList<>();

    DesignEvidence(Divergence failure, RecordedRun recording, DesignProbe probe) {
        this.failure = failure;
        this.recording = recording;
        this.probe = probe;
        // Collect the calls in the order of their steps, and reverse the list at the end.
        Map<Integer, TracedStep> callsByStep = new TreeMap<>(recording.calls());
        callsByStep.forEach((step, calls) -> calls.hooks().forEach(call -> hooks.add(new HookCall(step, call))));
        int step = failure.step();
        for (RecordedRun.LaterStep teardownStep : recording.progressCheckSteps()) {
            step++;
            for (TracedCall call : teardownStep.calls().hooks()) {
                hooks.add(new HookCall(step, call));
            }
        }
        Collections.reverse(hooks);
    }

    /** The lines for the report. There are none if no write of the design has to do with the failure. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        findWriteAfterRace().ifPresent(lines::add);
        findCallThatBreaksMonitor().ifPresent(lines::add);
        findWriteToDifferingPageOrPte().ifPresent(lines::add);
        findWriteOfLeakedField().ifPresentOrElse(lines::add, () -> lines.addAll(lastFieldWrites()));
        return lines;
    }

    /** For a lost dirty bit, the design's first write after the other CPU has accessed the page. */
    private Optional<String> findWriteAfterRace() {
        if (!failure.broken().contains(MmuRule.NO_LOST_DIRTY_BIT.title())) {
            return Optional.empty();
        }
        // A hook's list of services also has the accesses of other CPUs. Skip all entries before the first access.
        return hooksOfFailingStep().stream()
                .flatMap(hook -> hook.call.services().stream().dropWhile(service -> !service.isOfOtherCpu()))
                .filter(service -> service.byUser() && isWrite(service))
                .findFirst()
                .map(write -> "first write after the racing access: " + sourceLineAndName(write));
    }

    /** If the failing step breaks a monitor, the service call that breaks it. */
    private Optional<String> findCallThatBreaksMonitor() {
        Monitor monitor = Monitors.ALL.stream()
                .filter(candidate -> failure.broken().contains(candidate.name()))
                .findFirst()
                .orElse(null);
        // A recording may cover only some steps. The monitor needs the state before the failing step and its events.
        boolean hasStatesAroundFailure =
                recording.firstStep() < failure.step() && recording.lastStep() == failure.step();
        if (monitor == null || !hasStatesAroundFailure) {
            return Optional.empty();
        }
        List<TracedCall> calls =
                hooksOfFailingStep().stream().map(HookCall::call).toList();
        return new MonitorBreachSearch(monitor, recording, failure.step())
                .findBreakingCall(calls)
                .map(service -> "the call that breaks " + monitor.name() + ": " + sourceLineAndName(service));
    }

    /** If the failure is a leak of a field, such as {@code saved[3]}, finds the last write of that field. */
    private Optional<String> findWriteOfLeakedField() {
        for (HookCall hook : hooks) {
            for (FieldChange change : hook.call.changes()) {
                String field = change.field();
                // For a leak, impl() is the design's own description of what it has not freed.
                boolean hasLeaked = failure.differences().stream()
                        .filter(difference -> difference.place().isLeak())
                        .anyMatch(leak -> mentions(leak.impl(), field));
                if (hasLeaked) {
                    return Optional.of("last write of the leaked " + field + ": " + sourceLineOf(hook, change) + ", "
                            + describeStepOf(hook));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Whether a design's description of a leak names exactly this field. For example, {@code saved} does not match
     * {@code saved[3]} or {@code pool.saved}.
     */
    private static boolean mentions(String text, String field) {
        String notAfterNameOrDot = "(?<![\\w.])";
        String notBeforeNameOrIndex = "(?![\\w\\[])";
        return Pattern.compile(notAfterNameOrDot + Pattern.quote(field) + notBeforeNameOrIndex)
                .matcher(text)
                .find();
    }

    /** Whether the failure is a leak: something is never freed. */
    static boolean isLeak(Divergence failure) {
        return failure.differences().stream()
                .anyMatch(difference -> difference.place().isLeak());
    }

    /**
     * Goes through the pages and PTEs that differ from the specification. Finds the first of them that the design has
     * written in the failing step, and describes the last write to it.
     */
    private Optional<String> findWriteToDifferingPageOrPte() {
        List<HookCall> failingHooks = hooksOfFailingStep();
        for (Difference difference : failure.differences()) {
            StatePath wrongPart = difference.place();
            for (HookCall hook : failingHooks) {
                List<TracedCall> services = hook.call.services();
                for (int i = services.size() - 1; i >= 0; i--) {
                    TracedCall service = services.get(i);
                    if (service.byUser() && writesTo(service, wrongPart)) {
                        return Optional.of("last write to " + objectAt(wrongPart) + ": "
                                + sourceLineAndName(service) + ", " + describeStepOf(hook));
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Names the page or PTE at a path, such as {@code p0} (frame 0) or {@code v0 of A} (address 0 of process A). */
    private static String objectAt(StatePath path) {
        String object = String.join(" ", path.symbols());
        return path.process() == null ? object : object + " of " + path.process();
    }

    /** Whether a service call has written this part of the state: a PTE, a page's tags, or a page's flags. */
    private static boolean writesTo(TracedCall service, StatePath path) {
        TracedCall.Operands operands = service.operands();
        // Choose the services that can write such a part. A path that names a process leads to a PTE.
        Set<String> writers = FLAG_WRITES;
        if (path.process() != null) {
            // A write to the same address in another process does not count.
            if (!operands.process().equals(path.process())) {
                return false;
            }
            writers = PTE_WRITES;
        } else if (path.endsAt("tags")) {
            writers = TAG_WRITES;
        }
        // A symbol is the name of a frame, an address or a slot, such as p0 or v1. The call must have written every
        // object that the path names. copyTags writes only to its first argument, and reads the other.
        Set<String> written = service.name().equals("copyTags") ? operands.firstArgument() : operands.symbols();
        Set<String> named = path.symbols();
        return writers.contains(service.name()) && isWrite(service) && !named.isEmpty() && written.containsAll(named);
    }

    /** Whether the service call has written anything. A compare-and-exchange that has lost a race writes nothing. */
    static boolean isWrite(TracedCall service) {
        return TAG_WRITES.contains(service.name())
                || (PTE_WRITES.contains(service.name()) && !service.lostRace())
                || FLAG_WRITES.contains(service.name());
    }

    /**
     * Finds the last relevant hook that has written fields, and lists these writes. A hook is relevant if it ran in or
     * after the failing step, or was called for a slot that is now wrong.
     */
    private List<String> lastFieldWrites() {
        for (HookCall hook : hooks) {
            if (hook.call.changes().isEmpty()) {
                continue;
            }
            if (hook.step >= failure.step() || wasCalledForDifferingSlot(hook)) {
                return hook.call.changes().stream()
                        .limit(FIELD_WRITES_SHOWN)
                        .map(change -> "write of " + change.field() + ": " + sourceLineOf(hook, change) + ", "
                                + describeStepOf(hook))
                        .toList();
            }
        }
        return List.of();
    }

    /** Whether the hook was called for a swap slot that differs from the specification's. */
    private boolean wasCalledForDifferingSlot(HookCall hook) {
        Set<String> arguments = hook.call.operands().symbols();
        return failure.differences().stream()
                .map(Difference::place)
                .anyMatch(place -> place.isInSlot() && arguments.containsAll(place.symbols()));
    }

    /** The source line that has made a change. If that line cannot be determined, names the hook instead. */
    private String sourceLineOf(HookCall hook, FieldChange change) {
        String line = probe.findLineOfChange(hook.call.name(), change);
        if (line != null) {
            return line;
        }
        String name = hook.call.name() + "()";
        return hook.call.byUser() ? "within " + name + " at " + hook.call.place() : "within the inherited " + name;
    }

    private static String sourceLineAndName(TracedCall service) {
        return service.place() + ", " + service.name() + "()";
    }

    private String describeStepOf(HookCall hook) {
        // A step after the failing step belongs to the teardown.
        return hook.step > failure.step() ? "at teardown" : "in step " + hook.step;
    }

    /** The hook calls of the failing step and of the teardown after it, the latest first. */
    private List<HookCall> hooksOfFailingStep() {
        return hooks.stream().filter(hook -> hook.step >= failure.step()).toList();
    }
}
