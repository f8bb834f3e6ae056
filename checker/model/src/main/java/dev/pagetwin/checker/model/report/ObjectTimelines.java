package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.report.ObjectTimeline.Attribute;
import dev.pagetwin.checker.model.report.ObjectTimeline.Change;
import dev.pagetwin.checker.model.report.RecordedRun.Side;
import dev.pagetwin.checker.model.report.RecordedRun.StepSnapshot;
import dev.pagetwin.checker.model.report.TimelineKind.Key;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Builds each {@link ObjectTimeline} of a report, by comparing the {@link ObjectDescriptions} after each step. */
public final class ObjectTimelines {
    private static final int MAX_TIMELINES_IN_TEXT = 24;

    private ObjectTimelines() {}

    public static List<ObjectTimeline> ofChangedObjects(RecordedRun recording) {
        List<ObjectTimeline> timelines = new ArrayList<>();
        timelines.addAll(findChanges(recording, ObjectTimelines::commonObjects).timelines());
        timelines.addAll(findChanges(recording, ObjectTimelines::contpteBlocks).timelines());
        timelines.addAll(ContpteTimelines.flushTimeline(recording));
        // A count follows from the rest of the state, so it is of interest only if it goes wrong.
        timelines.addAll(findChanges(recording, ObjectTimelines::counters).timelinesWhereSidesDiffer());
        return List.copyOf(timelines);
    }

    /** The timelines of the ghost state. */
    public static List<ObjectTimeline> ofExpectedContent(RecordedRun recording) {
        return findChanges(recording, ObjectTimelines::expectedContent).timelines();
    }

    /** The attributes of every object after a step, whether or not it has changed. */
    static Map<Key, List<Attribute>> stateAfter(StepSnapshot snapshot) {
        Map<Key, List<Attribute>> state = new LinkedHashMap<>(commonObjects(snapshot).byObject);
        state.putAll(contpteBlocks(snapshot).byObject);
        state.putAll(counters(snapshot).byObject);
        return state;
    }

    private static ChangeLog findChanges(RecordedRun recording, Function<StepSnapshot, Descriptions> describer) {
        List<StepSnapshot> snapshots = recording.snapshots();
        ChangeLog log = new ChangeLog(describer.apply(snapshots.get(0)));
        for (StepSnapshot snapshot : snapshots.subList(1, snapshots.size())) {
            log.addStep(snapshot.step(), describer.apply(snapshot));
        }
        return log;
    }

    private static Descriptions commonObjects(StepSnapshot snapshot) {
        return Descriptions.ofBothSides(snapshot, side -> ObjectDescriptions.describeObjects(snapshot, side));
    }

    private static Descriptions counters(StepSnapshot snapshot) {
        return Descriptions.ofBothSides(snapshot, side -> ObjectDescriptions.describeCounters(snapshot, side));
    }

    private static Descriptions expectedContent(StepSnapshot snapshot) {
        Descriptions expected = new Descriptions();
        ObjectDescriptions.describeExpected(snapshot.spec().machine()).forEach(expected::addUncompared);
        return expected;
    }

    private static Descriptions contpteBlocks(StepSnapshot snapshot) {
        Descriptions blocks = new Descriptions();
        ContpteTimelines.describeBlocks(snapshot).forEach(blocks::addUncompared);
        return blocks;
    }

    /** Keeps the {@code limit} most relevant timelines, in their original order. */
    public static List<ObjectTimeline> mostRelevant(List<ObjectTimeline> timelines, ReportFocus focus, int limit) {
        Comparator<Boolean> trueFirst = Comparator.reverseOrder();
        Comparator<Integer> latestFirst = Comparator.reverseOrder();
        Comparator<ObjectTimeline> mostRelevantFirst = Comparator.comparing(
                        (ObjectTimeline timeline) -> focus.isAbout(timeline.symbols()), trueFirst)
                .thenComparing(ObjectTimeline::sidesEverDiffer, trueFirst)
                .thenComparing(timeline -> timeline.kind().isSummary(), trueFirst)
                .thenComparing(ObjectTimeline::lastChangedAt, latestFirst);
        Set<ObjectTimeline> kept =
                timelines.stream().sorted(mostRelevantFirst).limit(limit).collect(Collectors.toSet());
        return timelines.stream().filter(kept::contains).toList();
    }

    static List<String> lines(RecordedRun recording) {
        List<ObjectTimeline> changed = ofChangedObjects(recording);
        // Of a long run, the report shows only the steps that have to do with the failure.
        List<Integer> shownSteps = recording.focus().steps();
        List<ObjectTimeline> inShownSteps = new ArrayList<>();
        for (ObjectTimeline timeline : changed) {
            timeline.restrictedToSteps(shownSteps).ifPresent(inShownSteps::add);
        }
        List<ObjectTimeline> shown = mostRelevant(inShownSteps, recording.focus(), MAX_TIMELINES_IN_TEXT);
        List<String> lines = format(shown);
        String leftOut = describeOmissions(recording, changed.size() - shown.size());
        if (!leftOut.isEmpty()) {
            lines.addAll(Wrap.words("  ", leftOut));
        }
        return lines;
    }

    private static List<String> format(List<ObjectTimeline> timelines) {
        int nameWidth = timelines.stream()
                .mapToInt(timeline -> timeline.name().length())
                .max()
                .orElse(0);
        List<String> lines = new ArrayList<>();
        for (ObjectTimeline timeline : timelines) {
            String name = timeline.name();
            String paddedName = name + " ".repeat(nameWidth - name.length());
            List<String> changes = timeline.changes().stream()
                    .map(change -> change.step() + ": " + change.text())
                    .toList();
            lines.addAll(Wrap.pieces("  " + paddedName + "  ", changes, /* gap= */ "   "));
        }
        return lines;
    }

    private static String describeOmissions(RecordedRun recording, int hiddenTimelines) {
        List<String> parts = new ArrayList<>();
        if (recording.firstRecordedStep() > 0) {
            parts.add("the changes before step " + (recording.firstRecordedStep() + 1));
        }
        if (hiddenTimelines > 0) {
            parts.add(Phrases.count(hiddenTimelines, "more object") + " that changed");
        }
        return parts.isEmpty() ? "" : "Left out: " + String.join(", and ", parts) + ".";
    }

    private static final class Descriptions {
        final Map<Key, List<Attribute>> byObject = new LinkedHashMap<>();

        static Descriptions ofBothSides(StepSnapshot snapshot, Function<Side, Map<Key, List<String>>> describer) {
            Map<Key, List<String>> spec = describer.apply(snapshot.spec());
            // Null means that the implementation's state could not be read.
            Side implSide = snapshot.impl();
            boolean mayDiffer = implSide != snapshot.spec();
            Map<Key, List<String>> impl = (implSide != null && mayDiffer) ? describer.apply(implSide) : spec;
            Descriptions descriptions = new Descriptions();
            spec.forEach((object, texts) -> descriptions.addCompared(object, texts, impl.getOrDefault(object, texts)));
            return descriptions;
        }

        private void addCompared(Key object, List<String> specTexts, List<String> implTexts) {
            List<Attribute> attributes = new ArrayList<>();
            for (int i = 0; i < specTexts.size(); i++) {
                String implIfDifferent = implTexts.get(i).equals(specTexts.get(i)) ? null : implTexts.get(i);
                attributes.add(new Attribute(specTexts.get(i), implIfDifferent));
            }
            byObject.put(object, attributes);
        }

        /** Adds an object that only one side has, with a single attribute. */
        void addUncompared(Key object, String text) {
            byObject.put(object, List.of(new Attribute(text, /* impl= */ null)));
        }
    }

    private static final class ChangeLog {
        private final Map<Key, List<Attribute>> latest = new LinkedHashMap<>();
        private final Map<Key, List<Change>> changesByObject = new LinkedHashMap<>();

        private final Set<Key> everDiffering = new HashSet<>();

        ChangeLog(Descriptions initial) {
            latest.putAll(initial.byObject);
            // This fixes the order of the timelines.
            for (Key object : initial.byObject.keySet()) {
                changesByObject.put(object, new ArrayList<>());
            }
        }

        void addStep(int step, Descriptions afterStep) {
            for (Map.Entry<Key, List<Attribute>> entry : afterStep.byObject.entrySet()) {
                Key object = entry.getKey();
                List<Attribute> after = entry.getValue();
                List<Attribute> before = latest.get(object);
                latest.put(object, after);
                if (before != null && !before.equals(after)) {
                    changesByObject
                            .computeIfAbsent(object, _ -> new ArrayList<>())
                            .add(new Change(step, before, after));
                }
                if (after.stream().anyMatch(attribute -> attribute.impl() != null)) {
                    everDiffering.add(object);
                }
            }
        }

        List<ObjectTimeline> timelines() {
            return timelinesOf(changesByObject.keySet());
        }

        List<ObjectTimeline> timelinesWhereSidesDiffer() {
            return timelinesOf(everDiffering);
        }

        private List<ObjectTimeline> timelinesOf(Set<Key> wanted) {
            List<ObjectTimeline> timelines = new ArrayList<>();
            changesByObject.forEach((object, changes) -> {
                if (wanted.contains(object) && !changes.isEmpty()) {
                    timelines.add(
                            new ObjectTimeline(object.kind(), object.name(), object.symbols(), List.copyOf(changes)));
                }
            });
            return timelines;
        }
    }
}
