package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.report.FailureMarks;
import dev.pagetwin.checker.model.report.ObjectTimeline;
import dev.pagetwin.checker.model.report.ObjectTimelines;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.StepSnapshot;
import dev.pagetwin.checker.model.report.TimelineKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The states of a run, as the JSON from which {@code cex.js} draws the state before and after any step.
 *
 * @param from the first step with a recorded state; 0 is boot
 * @param unreadable the steps after which the implementation's state could not be read
 * @param leftOut for each step number, how many objects change in that step but are missing from {@code objects}
 */
record StateData(int from, int to, List<Integer> unreadable, List<Timeline> objects, Map<Integer, Integer> leftOut) {
    /** Without a limit, a step such as a fork of 1,024 pages would add megabytes. */
    private static final int MAX_OBJECTS = 200;

    private static final int MAX_EXPECTED = 50;

    /**
     * The history of one object. An object has several attributes, such as a page's tags. If specification and
     * implementation agree on an attribute, its value is a string. Otherwise its value is a list of two strings: first
     * the specification's, then the implementation's.
     *
     * @param isEvent whether a value lasts only for its step, as a TLB flush does
     * @param isExpected whether this is ghost state
     * @param markedAt the steps after which a rule is broken at this object
     * @param isSuspect whether the object shares a page, address or slot with the failure
     * @param values maps a step number to the values of all attributes after that step. It has an entry for the first
     *     recorded state, and for each step that changes the object
     */
    record Timeline(
            String name,
            String kind,
            boolean isEvent,
            boolean isExpected,
            List<Integer> markedAt,
            boolean isSuspect,
            Map<Integer, List<Object>> values) {}

    static StateData of(RecordedRun recording, FailureMarks marks) {
        List<ObjectTimeline> changed = ObjectTimelines.of(recording, marks);
        List<ObjectTimeline> shown =
                new ArrayList<>(ObjectTimelines.mostRelevant(changed, recording.focus(), marks, MAX_OBJECTS));
        shown.addAll(ObjectTimelines.mostRelevant(
                ObjectTimelines.ofExpectedContent(recording), recording.focus(), marks, MAX_EXPECTED));

        Set<ObjectTimeline> kept = new HashSet<>(shown);
        Map<Integer, Integer> leftOut = new TreeMap<>();
        for (ObjectTimeline object : changed) {
            if (!kept.contains(object)) {
                object.changes().forEach(change -> leftOut.merge(change.step(), 1, Integer::sum));
            }
        }
        // Objects that cover many pages come first, and calls in progress last. False sorts before true.
        Comparator<ObjectTimeline> displayOrder = Comparator.comparing(
                        (ObjectTimeline object) -> !object.kind().isSummary())
                .thenComparing(object -> object.kind() == TimelineKind.CALL)
                .thenComparing(ObjectTimeline::kind);
        List<Timeline> timelines = shown.stream()
                .sorted(displayOrder)
                .map(object -> timeline(object, marks, recording))
                .toList();
        List<Integer> unreadable = recording.snapshots().stream()
                .filter(snapshot -> snapshot.impl() == null)
                .map(StepSnapshot::step)
                .toList();
        return new StateData(recording.firstRecordedStep(), recording.lastStep(), unreadable, timelines, leftOut);
    }

    private static Timeline timeline(ObjectTimeline object, FailureMarks marks, RecordedRun recording) {
        Map<Integer, List<Object>> values = new TreeMap<>();
        values.put(recording.firstRecordedStep(), jsonValues(object.initial()));
        object.changes().forEach(change -> values.put(change.step(), jsonValues(change.after())));
        return new Timeline(
                object.name(),
                object.kind().words(),
                /* isEvent= */ object.kind() == TimelineKind.TLB,
                /* isExpected= */ object.kind() == TimelineKind.EXPECTED,
                marks.stepsThatMark(object),
                /* isSuspect= */ recording.focus().isAbout(object.symbols()),
                values);
    }

    private static List<Object> jsonValues(List<ObjectTimeline.Attribute> attributes) {
        List<Object> texts = new ArrayList<>();
        for (ObjectTimeline.Attribute attribute : attributes) {
            String spec = attribute.spec();
            texts.add(spec == null ? attribute.impl() : List.of(spec, attribute.impl()));
        }
        return texts;
    }
}
