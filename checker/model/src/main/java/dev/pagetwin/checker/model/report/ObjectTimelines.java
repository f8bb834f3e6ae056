package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.report.ObjectTimeline.Attribute;
import dev.pagetwin.checker.model.report.ObjectTimeline.Change;
import dev.pagetwin.checker.model.report.TimelineKind.Key;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Builds each {@link ObjectTimeline} of a report, by comparing the {@link ObjectDescriptions} after each step. */
public final class ObjectTimelines {
    private static final int MAX_TIMELINES_IN_TEXT = 24;

    private ObjectTimelines() {}

    /** The objects that have changed, and those that the failure marks. */
    public static List<ObjectTimeline> of(RecordedRun recording, FailureMarks marks) {
        Set<String> holdings = new LinkedHashSet<>();
        recording
                .snapshots()
                .forEach(snapshot -> holdings.addAll(holdingsIn(snapshot).keySet()));
        List<ObjectTimeline> timelines = new ArrayList<>();
        for (ObjectTimeline timeline : follow(recording, snapshot -> stateAfter(snapshot, holdings))) {
            // A count follows from the rest of the state, so it is of interest only if it goes wrong.
            boolean isOfInterest = timeline.kind() == TimelineKind.COUNTER
                    ? timeline.sidesEverDiffer()
                    : !timeline.changes().isEmpty();
            if (isOfInterest || marks.isMarked(timeline)) {
                timelines.add(timeline);
            }
        }
        timelines.addAll(ContpteTimelines.flushTimeline(recording));
        return timelines;
    }

    /** The timelines of the ghost state. */
    public static List<ObjectTimeline> ofExpectedContent(RecordedRun recording) {
        return follow(recording, snapshot -> uncompared(ObjectDescriptions.describeExpected(snapshot.withStores())))
                .stream()
                .filter(timeline -> !timeline.changes().isEmpty())
                .toList();
    }

    private static Map<String, String> holdingsIn(StepSnapshot snapshot) {
        StepSnapshot.Actual actual = snapshot.actual();
        return actual == null ? Map.of() : actual.holdings();
    }

    private static Map<Key, List<Attribute>> stateAfter(StepSnapshot snapshot, Set<String> holdings) {
        Map<Key, List<Attribute>> state = new LinkedHashMap<>();
        ObjectDescriptions.describeActual(snapshot)
                .forEach((object, texts) ->
                        state.put(object, texts.stream().map(Attribute::of).collect(Collectors.toList())));
        addDifferences(snapshot, state);

        Map<Key, String> ofDesign = new LinkedHashMap<>(ContpteTimelines.describeBlocks(snapshot));
        String absent = snapshot.actual() == null ? "cannot be read" : "none";
        for (String name : holdings) {
            ofDesign.put(TimelineKind.holding(name), holdingsIn(snapshot).getOrDefault(name, absent));
        }
        state.putAll(uncompared(ofDesign));
        return state;
    }

    /** Puts the specification's value beside each that the comparison does not accept. */
    private static void addDifferences(StepSnapshot snapshot, Map<Key, List<Attribute>> state) {
        if (snapshot.implOrSpec() == snapshot.spec()) {
            return;
        }
        Map<Key, List<String>> spec = ObjectDescriptions.describeCompared(snapshot, snapshot.spec());
        Map<Key, List<String>> impl = ObjectDescriptions.describeCompared(snapshot, snapshot.implOrSpec());
        state.forEach((object, attributes) -> {
            List<String> specified = spec.getOrDefault(object, List.of());
            List<String> compared = impl.getOrDefault(object, specified);
            for (int i = 0; i < specified.size(); i++) {
                if (!compared.get(i).equals(specified.get(i))) {
                    // Each swap entry of a slot may have its own saved tags. If only a later one's are wrong, show
                    // those.
                    String actual = attributes.get(i).impl();
                    String found = actual.equals(specified.get(i)) ? compared.get(i) : actual;
                    attributes.set(i, new Attribute(found, specified.get(i)));
                }
            }
        });
    }

    private static Map<Key, List<Attribute>> uncompared(Map<Key, String> texts) {
        Map<Key, List<Attribute>> state = new LinkedHashMap<>();
        texts.forEach((object, text) -> state.put(object, List.of(Attribute.of(text))));
        return state;
    }

    /** A timeline for each object, also for one that never changes. */
    private static List<ObjectTimeline> follow(
            RecordedRun recording, Function<StepSnapshot, Map<Key, List<Attribute>>> describer) {
        Map<Key, ObjectTimeline> timelines = new LinkedHashMap<>();
        for (StepSnapshot snapshot : recording.snapshots()) {
            describer.apply(snapshot).forEach((object, after) -> {
                ObjectTimeline timeline = timelines.computeIfAbsent(
                        object,
                        _ -> new ObjectTimeline(
                                object.kind(), object.name(), object.symbols(), after, new ArrayList<>()));
                List<Change> changes = timeline.changes();
                List<Attribute> before = changes.isEmpty()
                        ? timeline.initial()
                        : changes.getLast().after();
                if (!before.equals(after)) {
                    changes.add(new Change(snapshot.step(), before, after));
                }
            });
        }
        return List.copyOf(timelines.values());
    }

    /** Keeps the {@code limit} most relevant timelines, in their original order. */
    public static List<ObjectTimeline> mostRelevant(
            List<ObjectTimeline> timelines, ReportFocus focus, FailureMarks marks, int limit) {
        Comparator<Boolean> trueFirst = Comparator.reverseOrder();
        Comparator<Integer> latestFirst = Comparator.reverseOrder();
        Comparator<ObjectTimeline> mostRelevantFirst = Comparator.comparing(marks::isMarked, trueFirst)
                .thenComparing(timeline -> focus.isAbout(timeline.symbols()), trueFirst)
                .thenComparing(ObjectTimeline::sidesEverDiffer, trueFirst)
                .thenComparing(timeline -> timeline.kind().isSummary(), trueFirst)
                .thenComparing(ObjectTimeline::lastChangedAt, latestFirst);
        Set<ObjectTimeline> kept =
                timelines.stream().sorted(mostRelevantFirst).limit(limit).collect(Collectors.toSet());
        return timelines.stream().filter(kept::contains).toList();
    }

    static List<String> lines(RecordedRun recording, FailureMarks marks) {
        List<ObjectTimeline> changed = of(recording, marks).stream()
                .filter(timeline -> !timeline.changes().isEmpty())
                .toList();
        // Of a long run, the report shows only the steps that have to do with the failure.
        List<Integer> shownSteps =
                recording.stepsToPrint().stream().map(RecordedStep::number).toList();
        List<ObjectTimeline> inShownSteps = new ArrayList<>();
        for (ObjectTimeline timeline : changed) {
            timeline.restrictedToSteps(shownSteps).ifPresent(inShownSteps::add);
        }
        List<ObjectTimeline> shown = mostRelevant(inShownSteps, recording.focus(), marks, MAX_TIMELINES_IN_TEXT);
        List<String> lines = format(shown);
        String leftOut = describeOmissions(recording, changed.size() - shown.size());
        if (!leftOut.isEmpty()) {
            lines.addAll(Wrap.words("  ", leftOut));
        }
        for (StepSnapshot snapshot : recording.snapshots()) {
            if (snapshot.impl() == null) {
                String unreadable = "The design's state cannot be read after step " + snapshot.step();
                lines.addAll(Wrap.words("  ", unreadable + ". Its changes are the specification's."));
            }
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
}
