package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.trace.FieldWrites;
import dev.pagetwin.checker.model.design.trace.TracedCall;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Thrown;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Searches the recorded calls of a user's design for the one that has caused a failure. */
final class CauseSearch {
    private static final Set<String> TAG_WRITES = Set.of("writeTags", "zeroTags", "copyTags");
    private static final Set<String> OTHER_WRITES = Set.of(
            "setTagged", "clearTagFlags", "write", "exchange", "compareAndExchange", "takeBlock", "releaseBlock");

    private static final Pattern NUMBER = Pattern.compile("[0-9]+");
    private static final int IDLE_HOOKS_SHOWN = 3;

    /** Each of these costs a run of the monitor on the events before it. */
    private static final int MAX_CALLS_JUDGED = 2_000;

    /** A call of a hook, and its step. The steps of the progress check follow the last. */
    private record Hook(int step, TracedCall call) {
        String name() {
            return call.name() + "()";
        }

        boolean hasChangedState() {
            return !call.changes().isEmpty() || call.services().stream().anyMatch(CauseSearch::isWrite);
        }
    }

    private final Counterexample cex;
    private final Divergence failure;
    private final RecordedRun recording;
    private final Class<?> design;

    /** The last call comes first. */
    private final List<Hook> hooks = new ArrayList<>();

    /** The pages, slots and addresses that differ. If none is known, every object counts. */
    private final Set<String> wrongObjects;

    CauseSearch(Counterexample cex, RecordedRun recording, Class<?> design) {
        this.cex = cex;
        this.failure = cex.divergence();
        this.recording = recording;
        this.design = design;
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
        wrongObjects = failure.differences().stream()
                .flatMap(difference -> Focus.idsIn(isLeak(difference) ? difference.impl() : difference.path()).stream())
                .collect(Collectors.toSet());
    }

    /** The rules, from the strongest evidence to the weakest. */
    SourceToOpen strongest() {
        return thrown().or(this::writeAfterRace)
                .or(this::brokenMonitor)
                .or(this::writeOfLeakedField)
                .or(this::writeInFailingStep)
                .or(this::lastWriteOfSavedTags)
                .or(this::hookOfFailingStep)
                .or(this::lastHookThatWrote)
                .orElseGet(() ->
                        guess(FailureAdvice.fileOf(design), "none of whose hooks changed anything", hooks.size()));
    }

    private Optional<SourceToOpen> thrown() {
        String where = Thrown.where(failure);
        if (where == null || !Thrown.isInDesign(failure)) {
            return Optional.empty();
        }
        String place = where.replaceFirst("(, in |: ).*", "");
        if (!where.startsWith(place + ", in ")) {
            // An endless loop is stopped wherever it happens to be, perhaps in a method that it calls.
            return Optional.of(new SourceToOpen(place, "where it was stopped", /* isGuess= */ true, List.of()));
        }
        String method = where.substring(place.length() + 2).replaceFirst(": .*", "");
        return Optional.of(new SourceToOpen(place, method, /* isGuess= */ false, List.of()));
    }

    /** Hardware has marked a PTE during the failing step. The mark is most likely lost by the design's next write of a PTE. */
    private Optional<SourceToOpen> writeAfterRace() {
        if (!failure.broken().contains(MmuRule.NO_LOST_DIRTY_BIT.title())) {
            return Optional.empty();
        }
        for (Hook hook : ofFailingStep()) {
            Optional<TracedCall> write = hook.call.services().stream()
                    .dropWhile(service -> !service.isOfOtherCpu())
                    .filter(service -> service.byUser() && isWrite(service))
                    .findFirst();
            if (write.isPresent()) {
                String evidence = "where " + hook.name() + " calls "
                        + write.get().name() + "() just after hardware has marked a PTE";
                return Optional.of(new SourceToOpen(write.get().place(), evidence, /* isGuess= */ false, List.of()));
            }
        }
        return Optional.empty();
    }

    /** The service call of the failing step from which on its events break a monitor. */
    private Optional<SourceToOpen> brokenMonitor() {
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
                    String evidence =
                            "where " + hook.name() + " calls " + service.name() + "(), which breaks " + monitor.name();
                    return Optional.of(new SourceToOpen(service.place(), evidence, /* isGuess= */ false, List.of()));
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
    private Optional<SourceToOpen> writeOfLeakedField() {
        for (Hook hook : hooks) {
            for (String change : hook.call.changes()) {
                String field = TracedCall.fieldOf(change);
                if (failure.differences().stream().anyMatch(leak -> isLeak(leak) && names(leak.impl(), field))) {
                    return Optional.of(fieldWrite(hook, change, /* isGuess= */ false));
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
        return failure.differences().stream().anyMatch(CauseSearch::isLeak);
    }

    private static boolean isLeak(Difference difference) {
        return difference.path().startsWith("leaked") || difference.path().startsWith("memory in use");
    }

    /** The state was right before the failing step, so what that step wrote to the wrong object has made it wrong. */
    private Optional<SourceToOpen> writeInFailingStep() {
        for (Hook hook : ofFailingStep()) {
            TracedCall write = lastOf(hook.call.services(), this::writesWrongObject);
            if (write != null) {
                String evidence =
                        "where " + hook.name() + " calls " + write.text().replaceFirst(" = .*", "");
                return Optional.of(new SourceToOpen(write.place(), evidence, /* isGuess= */ false, List.of()));
            }
        }
        // A page's tags and its PTEs are not in the design's fields. Saved tags and counts are.
        if (failure.differences().stream()
                .anyMatch(difference -> difference.path().matches("(page|mm|folio) .*"))) {
            return Optional.empty();
        }
        for (Hook hook : ofFailingStep()) {
            Optional<SourceToOpen> write =
                    likeliestWrite(hook, this::hasNumberOfWrongObject).or(() -> likeliestWrite(hook, change -> true));
            if (write.isPresent()) {
                return write;
            }
        }
        return Optional.empty();
    }

    private boolean writesWrongObject(TracedCall service) {
        boolean areTagsWrong = failure.differences().stream()
                .anyMatch(difference -> difference.path().endsWith("/ tags"));
        return service.byUser()
                && (areTagsWrong ? TAG_WRITES.contains(service.name()) : isWrite(service))
                && isAboutWrongObject(service);
    }

    private static boolean isWrite(TracedCall service) {
        return TAG_WRITES.contains(service.name()) || OTHER_WRITES.contains(service.name());
    }

    private boolean isAboutWrongObject(TracedCall call) {
        return wrongObjects.isEmpty() || !Collections.disjoint(Focus.idsIn(call.text()), wrongObjects);
    }

    private boolean hasNumberOfWrongObject(String change) {
        return NUMBER.matcher(TracedCall.fieldOf(change))
                .results()
                .anyMatch(number ->
                        wrongObjects.stream().anyMatch(id -> id.substring(1).equals(number.group())));
    }

    /**
     * Wrong saved tags go unnoticed while the page is in memory, so they may have been saved in an earlier step. If the hook that saved
     * them ran again for the slot and changed nothing, they are more likely stale than wrongly saved.
     */
    private Optional<SourceToOpen> lastWriteOfSavedTags() {
        if (failure.differences().stream()
                .noneMatch(difference -> difference.path().startsWith("slot "))) {
            return Optional.empty();
        }
        List<Hook> givenTheSlot = new ArrayList<>();
        for (Hook hook : hooks) {
            boolean hasSlot = isAboutWrongObject(hook.call);
            Optional<SourceToOpen> write = likeliestWrite(hook, change -> hasSlot || hasNumberOfWrongObject(change));
            if (write.isPresent()) {
                return givenTheSlot.stream()
                        .filter(later -> later.name().equals(hook.name()))
                        .findFirst()
                        .map(this::guessAt)
                        .or(() -> write);
            }
            if (hasSlot && hook.call.byUser()) {
                givenTheSlot.add(hook);
            }
        }
        return givenTheSlot.stream().findFirst().map(this::guessAt);
    }

    /** A hook that was given the wrong object, and should perhaps have written it. */
    private Optional<SourceToOpen> hookOfFailingStep() {
        List<Hook> own = ofFailingStep().stream()
                .filter(hook -> hook.call.byUser() && !isPteRead(hook))
                .toList();
        return own.stream()
                .filter(hook -> isAboutWrongObject(hook.call))
                .findFirst()
                .or(() -> own.stream().findFirst())
                .map(this::guessAt);
    }

    private SourceToOpen guessAt(Hook hook) {
        String evidence = hook.name() + ", which runs in step " + hook.step
                + (hook.hasChangedState() ? "" : " and changes nothing");
        return guess(
                hook.call.place(),
                evidence,
                Math.max(hooks.indexOf(hook), ofFailingStep().size()));
    }

    private Optional<SourceToOpen> lastHookThatWrote() {
        return hooks.stream()
                .filter(hook -> hook.call.byUser() && hook.hasChangedState())
                .findFirst()
                .map(hook -> guess(
                        hook.call.place(),
                        hook.name() + ", the last hook that changed anything, in step " + hook.step,
                        hooks.indexOf(hook)));
    }

    /** Chooses among a hook's changes. One that holds bytes has the tags, and the others are bookkeeping. With several left, the last is a guess. */
    private Optional<SourceToOpen> likeliestWrite(Hook hook, Predicate<String> wanted) {
        List<String> changes = hook.call.changes().stream().filter(wanted).toList();
        List<String> ofTags =
                changes.stream().filter(change -> change.contains(" bytes ")).toList();
        List<String> likely = ofTags.isEmpty() ? changes : ofTags;
        return likely.isEmpty()
                ? Optional.empty()
                : Optional.of(fieldWrite(hook, likely.get(likely.size() - 1), likely.size() > 1));
    }

    private SourceToOpen fieldWrite(Hook hook, String change, boolean isGuess) {
        String field = TracedCall.fieldOf(change);
        String line = FieldWrites.lineOf(design, hook.call.name(), change);
        String write = hook.name() + " wrote " + field + " in step " + hook.step;
        int laterHooks = hooks.indexOf(hook);
        if (line != null) {
            return new SourceToOpen(line, "where " + write, isGuess, idleAmongLast(laterHooks, line, field));
        }
        String place = hook.call.byUser() ? hook.call.place() : FailureAdvice.fileOf(design);
        String evidence = (hook.call.byUser() ? "whose " : "whose inherited ") + write;
        return new SourceToOpen(place, evidence, /* isGuess= */ true, idleAmongLast(laterHooks, place, field));
    }

    private SourceToOpen guess(String place, String evidence, int laterHooks) {
        return new SourceToOpen(place, evidence, /* isGuess= */ true, idleAmongLast(laterHooks, place, ""));
    }

    /**
     * The hooks among the last so many that changed nothing, and then those that the design lacks. Most hooks are optional, so a missing
     * one counts only for a leak, or if the design has no part in the failing step.
     *
     * @param field the field that has leaked or is wrong, or empty. A hook of the failing step that changed only others counts too
     */
    private List<String> idleAmongLast(int count, String besidesPlace, String field) {
        boolean mayLackHook = isLeak(failure) || ofFailingStep().stream().noneMatch(hook -> hook.call.byUser());
        Map<String, String> idle = new LinkedHashMap<>();
        Map<String, String> missing = new LinkedHashMap<>();
        for (int i = count - 1; i >= 0; i--) {
            Hook hook = hooks.get(i);
            String when = hook.step > failure.step() ? "at teardown" : "in step " + hook.step;
            if (mayLackHook && hook.call.isMissing() && hook.call.returnsNothing()) {
                missing.put(hook.name(), hook.name() + ", which is called " + when + " and not implemented");
            } else if (hook.call.byUser()
                    && !hook.hasChangedState()
                    && !isPteRead(hook)
                    && !hook.call.place().equals(besidesPlace)) {
                idle.put(hook.name(), hook.call.place() + ", " + hook.name() + ", which changed nothing " + when);
            } else if (hook.call.byUser() && hook.step >= failure.step() && changesOnlyOthers(hook, field)) {
                idle.put(
                        hook.name(),
                        hook.call.place() + ", " + hook.name() + ", which left " + field + " alone " + when);
            }
        }
        return Stream.concat(idle.values().stream(), missing.values().stream())
                .limit(IDLE_HOOKS_SHOWN)
                .toList();
    }

    private static boolean changesOnlyOthers(Hook hook, String field) {
        List<String> changes = hook.call.changes();
        return !field.isEmpty()
                && !changes.isEmpty()
                && changes.stream().map(TracedCall::fieldOf).noneMatch(field::equals);
    }

    private static boolean isPteRead(Hook hook) {
        return hook.call.name().equals("get") && !hook.hasChangedState();
    }

    private List<Hook> ofFailingStep() {
        return hooks.stream().filter(hook -> hook.step >= failure.step()).toList();
    }

    private static <T extends Object> @Nullable T lastOf(List<T> list, Predicate<T> wanted) {
        return list.stream().filter(wanted).reduce((earlier, later) -> later).orElse(null);
    }
}
