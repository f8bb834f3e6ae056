package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.report.MonitorFindings.FoundAndExpected;
import dev.pagetwin.checker.model.report.ObjectTimeline.Attribute;
import dev.pagetwin.checker.model.report.ObjectTimeline.Change;
import dev.pagetwin.checker.model.report.TimelineKind.Key;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.checker.model.twin.text.RunLengths;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the objects that a failure concerns, and what is wrong with each. A counterexample records the differences
 * between the two sides, but of a broken rule only the name. So the rules are run again on the recorded states.
 */
public final class FailureMarks {
    /** How the implementation's check of its representation names a PTE. */
    private static final Pattern PTE_IN_MESSAGE = Pattern.compile("\\bmm (\\d{1,2}), va (\\d{1,6})\\b");

    private final RecordedRun recording;
    private final Divergence failure;
    private final Counterexample.Step step;
    private final RecordedRun.StepSnapshot after;
    private final Machine impl;
    private final Map<Key, List<Attribute>> state;
    private final Map<Key, List<Attribute>> marked = new LinkedHashMap<>();
    private final List<Difference> atBrokenRules = new ArrayList<>();

    private FailureMarks(Counterexample cex, RecordedRun recording) {
        this.recording = recording;
        this.failure = cex.divergence();
        this.step = cex.steps().getLast();
        this.after = recording.snapshotAfter(recording.lastStep());
        this.impl = after.implOrSpec().machine();
        this.state = ObjectTimelines.stateAfter(after);
    }

    /** The marks of a counterexample's failure. There are none unless the recording fails at the same step. */
    public static FailureMarks of(Counterexample cex, RecordedRun recording) {
        FailureMarks marks = new FailureMarks(cex, recording);
        if (recording.divergence() != null
                && recording.lastStep() == cex.steps().size()) {
            marks.findObjects();
        }
        return marks;
    }

    /** What was found and expected at each broken monitor, and at each broken invariant if the two sides agree. */
    public List<Difference> atBrokenRules() {
        return List.copyOf(atBrokenRules);
    }

    /**
     * The timelines of the marked objects, whose wrong values have the expected ones beside them.
     *
     * @param changed the timelines of all objects that have changed
     */
    public List<ObjectTimeline> timelines(List<ObjectTimeline> changed) {
        List<ObjectTimeline> timelines = new ArrayList<>();
        marked.forEach((object, attributes) -> {
            List<Change> changes = new ArrayList<>();
            changed.stream()
                    .filter(timeline -> timeline.isOf(object.kind(), object.name()))
                    .forEach(timeline -> changes.addAll(timeline.changes()));
            boolean hasJustChanged = !changes.isEmpty() && changes.getLast().step() == after.step();
            List<Attribute> before =
                    hasJustChanged ? changes.removeLast().before() : state.getOrDefault(object, attributes);
            changes.add(new Change(after.step(), before, List.copyOf(attributes)));
            timelines.add(new ObjectTimeline(object.kind(), object.name(), object.symbols(), changes));
        });
        return timelines;
    }

    private void findObjects() {
        state.forEach((object, attributes) -> {
            if (attributes.stream().anyMatch(attribute -> attribute.impl() != null)) {
                mark(object);
            }
        });
        if (recording.firstRecordedStep() < after.step()) {
            judgeRules(recording.snapshotAfter(after.step() - 1).spec().machine());
        }
        failure.differences().stream()
                .filter(difference -> difference.place().isLeak())
                .forEach(this::markLeak);
        if (marked.isEmpty()) {
            failure.differences().forEach(this::markNamedIn);
        }
        if (marked.isEmpty()) {
            markOperands();
        }
    }

    private void judgeRules(Machine before) {
        for (Monitor monitor : Monitors.ALL) {
            if (failure.broken().contains(monitor.name())) {
                add(MonitorFindings.of(monitor, before, after, actor()));
            }
        }
        // A difference between the two sides says more exactly what is wrong than the invariants that it breaks.
        if (!failure.differences().isEmpty()) {
            return;
        }
        Result result = failure.implResultOrElse(step.result());
        for (Invariant invariant : Invariants.ALL) {
            if (failure.broken().contains(invariant.name())) {
                Checks checks = new Checks();
                invariant.judge(impl, after.implOrSpec().accounting(), checks);
                invariant.judge(new TakenStep(before, step.op(), result, impl), checks);
                checks.broken().stream().limit(1).forEach(place -> markPlace(invariant, place.parts()));
            }
        }
    }

    private void markPlace(Invariant invariant, List<Object> place) {
        objectsOf(place).forEach(this::mark);
        boolean isAboutContent = invariant.attributes().contains(Invariant.Attribute.SHOWS_AS_WRONG_READ);
        if (isAboutContent && place.size() == 2 && place.get(0) instanceof MmId mm && place.get(1) instanceof Va va) {
            add(wrongContent(mm, va));
        }
    }

    /** Compares the page at an address with what the process has stored there. */
    private List<FoundAndExpected> wrongContent(MmId mm, Va va) {
        Pfn pfn = impl.alive(mm) ? impl.mm(mm).page(va) : null;
        if (pfn == null) {
            return List.of();
        }
        Page page = impl.page(pfn);
        Content stored = impl.stored(mm, va);
        Key frame = TimelineKind.PAGE.of(pfn);
        if (!page.tags().equals(stored.tags())) {
            String expected = "tags " + RunLengths.ofTags(stored.tags().toString());
            return List.of(new FoundAndExpected(frame, ObjectDescriptions.tagsText(page), expected));
        }
        return page.data() == stored.data()
                ? List.of()
                : List.of(new FoundAndExpected(
                        frame, ObjectDescriptions.dataText(page.data()), ObjectDescriptions.dataText(stored.data())));
    }

    private void markLeak(Difference leak) {
        List<String> symbols = new ArrayList<>(leak.symbols());
        after.implOnly().savedTags().forEach((slot, tags) -> {
            boolean isUnused = impl.slot(slot).state() != SlotState.IN_USE;
            if (isUnused && recording.focus().isAbout(List.of(slot.symbol()))) {
                Key buffer = TimelineKind.savedTags(slot);
                new FoundAndExpected(buffer, ObjectDescriptions.savedTagsText(impl, tags), "none").addTo(mark(buffer));
                symbols.remove(slot.symbol());
            }
        });
        for (Key object : objectsNamed(symbols)) {
            boolean isBlock = object.kind() == TimelineKind.TAG_BLOCK;
            if (isBlock == leak.impl().contains("block " + object.symbols().getFirst())) {
                mark(object);
            }
        }
    }

    private void markNamedIn(Difference difference) {
        for (MmId mm : impl.bounds().mmIds()) {
            if (difference.place().process() == null && difference.place().mentions(mm.symbol())) {
                mark(TimelineKind.call(mm));
            }
        }
        Matcher pte = PTE_IN_MESSAGE.matcher(difference.impl());
        if (pte.find()) {
            int mm = Integer.parseInt(String.valueOf(pte.group(1)));
            int va = Integer.parseInt(String.valueOf(pte.group(2)));
            if (mm < impl.bounds().mms() && va < impl.bounds().vas()) {
                mark(TimelineKind.address(MmId.of(mm), Va.of(va)));
            }
        }
        markSymbols(difference.symbols());
    }

    /** If nothing else names an object, the failure concerns those that the step acts on. */
    private void markOperands() {
        markSymbols(ObjectSymbols.ofValue(OpText.ids(step.op())));
        if (marked.isEmpty()) {
            boolean hasProcess = OpText.ids(step.op()).stream().anyMatch(MmId.class::isInstance);
            state.keySet().stream()
                    .filter(object -> hasProcess
                            ? object.equals(TimelineKind.call(actor()))
                            : object.kind() == TimelineKind.DEVICE)
                    .forEach(this::mark);
        }
    }

    private void markSymbols(Collection<String> symbols) {
        objectsNamed(symbols).stream()
                .filter(object -> object.kind() != TimelineKind.TAG_BLOCK)
                .forEach(this::mark);
    }

    /** The frames, tag blocks, slots and file offsets with these symbols, and the actor's addresses. */
    private List<Key> objectsNamed(Collection<String> symbols) {
        return state.keySet().stream()
                .filter(object -> object.symbols().stream().anyMatch(symbols::contains))
                .filter(object -> switch (object.kind()) {
                    case PAGE, TAG_BLOCK, SLOT, OFFSET -> true;
                    case ADDRESS -> object.name().startsWith(actor() + " ");
                    default -> false;
                })
                .toList();
    }

    /** The objects of the place where an invariant is broken. */
    private List<Key> objectsOf(List<Object> place) {
        List<Key> objects = new ArrayList<>();
        MmId process = actor();
        for (Object part : place) {
            if (part instanceof MmId mm) {
                process = mm;
            } else if (part instanceof Va va) {
                objects.add(TimelineKind.address(process, va));
            } else if (part instanceof Pfn page) {
                objects.add(TimelineKind.PAGE.of(page));
            } else if (part instanceof SlotId slot) {
                objects.add(TimelineKind.SLOT.of(slot));
            } else if (part instanceof Offset offset) {
                objects.add(TimelineKind.OFFSET.of(offset));
            }
        }
        return objects;
    }

    /** The process that takes the failing step, or the first process if the kernel acts by itself. */
    private MmId actor() {
        for (Object id : OpText.ids(step.op())) {
            if (id instanceof MmId mm) {
                return mm;
            }
        }
        return MmId.of(0);
    }

    /** Adds the findings of one rule, of which the first is the main one. */
    private void add(List<FoundAndExpected> findings) {
        findings.forEach(finding -> finding.addTo(mark(finding.object())));
        if (!findings.isEmpty()) {
            FoundAndExpected main = findings.getFirst();
            atBrokenRules.add(new Difference(main.object().name(), main.expected(), main.found()));
        }
    }

    /** Marks an object, and returns its attributes. */
    private List<Attribute> mark(Key object) {
        return marked.computeIfAbsent(object, _ -> new ArrayList<>(state.getOrDefault(object, List.of())));
    }
}
