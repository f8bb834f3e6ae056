package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.model.report.ObjectTimeline;
import dev.pagetwin.checker.model.report.ObjectTimelines;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.TimelineKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The JSON from which {@code cex.js} draws the state before and after any step.
 *
 * @param from the first step with a recorded state; 0 is boot
 * @param to the last step with a recorded state
 * @param isReadable whether the design's state can be read after the last step
 * @param objects the PTEs, pages, slots and so on that change between these steps
 * @param leftOut by step, the number of further objects that it changes
 */
record StateData(int from, int to, boolean isReadable, List<Timeline> objects, Map<Integer, Integer> leftOut) {
    /** The page leaves out further objects. A step such as a fork of 1,024 pages would otherwise add megabytes. */
    private static final int MAX_OBJECTS = 200;

    /**
     * The values of one object. An attribute is one text if both sides agree, and else a list of two: the
     * specification's and the design's.
     *
     * @param isEvent whether a value lasts only for its step, as a TLB flush does
     * @param isSuspect whether the failure is about this object
     * @param values all attributes, at first and after each step that changes any, by step
     */
    record Timeline(String name, String kind, boolean isEvent, boolean isSuspect, Map<Integer, List<Object>> values) {}

    static StateData of(RecordedRun recording) {
        List<ObjectTimeline> changed = ObjectTimelines.ofChangedObjects(recording);
        List<ObjectTimeline> shown = ObjectTimelines.mostRelevant(changed, recording.focus(), MAX_OBJECTS);
        Set<ObjectTimeline> kept = new HashSet<>(shown);
        Map<Integer, Integer> leftOut = new TreeMap<>();
        for (ObjectTimeline object : changed) {
            if (!kept.contains(object)) {
                object.changes().forEach(change -> leftOut.merge(change.step(), 1, Integer::sum));
            }
        }
        // A timeline that sums up many pages comes first. A call in progress matters least, and comes last.
        Comparator<ObjectTimeline> displayOrder = Comparator.comparing(
                        (ObjectTimeline object) -> !object.kind().isSummary())
                .thenComparing(object -> object.kind() == TimelineKind.CALL);
        List<Timeline> timelines = shown.stream()
                .sorted(displayOrder)
                .map(object -> timeline(object, recording))
                .toList();
        boolean isReadable = recording.snapshotAfter(recording.lastStep()).impl() != null;
        return new StateData(recording.firstStep(), recording.lastStep(), isReadable, timelines, leftOut);
    }

    private static Timeline timeline(ObjectTimeline object, RecordedRun recording) {
        Map<Integer, List<Object>> values = new TreeMap<>();
        values.put(recording.firstStep(), attributes(object.changes().get(0).before()));
        object.changes().forEach(change -> values.put(change.step(), attributes(change.after())));
        return new Timeline(
                object.name(),
                object.kind().words(),
                object.kind() == TimelineKind.TLB,
                recording.focus().isAbout(object.symbols()),
                values);
    }

    private static List<Object> attributes(List<ObjectTimeline.Attribute> attributes) {
        List<Object> texts = new ArrayList<>();
        for (ObjectTimeline.Attribute attribute : attributes) {
            String impl = attribute.impl();
            texts.add(impl == null ? attribute.spec() : List.of(attribute.spec(), impl));
        }
        return texts;
    }
}
