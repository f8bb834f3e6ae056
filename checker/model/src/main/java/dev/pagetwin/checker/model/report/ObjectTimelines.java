package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.report.ObjectTimeline.Attribute;
import dev.pagetwin.checker.model.report.ObjectTimeline.Change;
import dev.pagetwin.spec.state.SlotId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds a timeline, or {@link ObjectTimeline}, for each object that changes during a recorded run. It describes the state after
 * each step in words (see {@link ObjectDescriptions}), and notes each step that changes an object's description.
 * As text, the timeline of a swap slot may read:
 *
 * <pre>
 * s0  3: in-use   9: free
 * </pre>
 */
public final class ObjectTimelines {

    /** The text report shows at most this many timelines. */
    private static final int MAX_TIMELINES_IN_TEXT = 24;

    /** The recorded states, one after each step. A "frame" here is such a state, and not a page frame. */
    private final List<RecordedRun.StepSnapshot> snapshots;

    private final List<ObjectTimeline> timelines = new ArrayList<>();

    /**
     * The attributes of one object in one state.
     *
     * @param impl null if the implementation's state is the same or cannot be read, or if the object has only one side
     */
    private record BothSides(List<String> spec, @Nullable List<String> impl) {
        List<Attribute> attributes() {
            List<Attribute> attributes = new ArrayList<>();
            for (int i = 0; i < spec.size(); i++) {
                String specified = spec.get(i);
                String implIfDifferent = impl == null || impl.get(i).equals(specified) ? null : impl.get(i);
                attributes.add(new Attribute(specified, implIfDifferent));
            }
            return attributes;
        }

        boolean differ() {
            return impl != null && !impl.equals(spec);
        }
    }

    private ObjectTimelines(RecordedRun recording) {
        this.snapshots = recording.snapshots();
    }

    /** The timelines of all objects that changed. Reference counts are included only on a mismatch. */
    public static List<ObjectTimeline> ofChangedObjects(RecordedRun recording) {
        ObjectTimelines lanes = new ObjectTimelines(recording);
        lanes.addTimelines(frame -> describeBothSides(frame, ObjectDescriptions::describeObjects), /* onlyIfSidesDiffer= */ false);
        lanes.addTimelines(ObjectTimelines::savedTags, /* onlyIfSidesDiffer= */ false);
        lanes.addTimelines(ObjectTimelines::contpteBlocks, /* onlyIfSidesDiffer= */ false);
        lanes.timelines.addAll(ContpteTimelines.flushTimeline(recording));
        lanes.addTimelines(frame -> describeBothSides(frame, ObjectDescriptions::describeCounters), /* onlyIfSidesDiffer= */ true);
        return List.copyOf(lanes.timelines);
    }

    /**
     * Keeps at most {@code limit} timelines, in their original order. The priorities are:
     *
     * <ol>
     *   <li>timelines of objects that the failure is about;
     *   <li>timelines in which specification and implementation differ;
     *   <li>timelines that summarise many pages;
     *   <li>timelines with a late change.
     * </ol>
     */
    public static List<ObjectTimeline> mostRelevant(List<ObjectTimeline> lanes, ReportFocus focus, int limit) {
        // False sorts before true.
        Comparator<ObjectTimeline> mostRelevantFirst = Comparator.comparing((ObjectTimeline lane) -> !focus.isAbout(lane.symbols()))
                .thenComparing(lane -> !lane.sidesEverDiffer())
                .thenComparing(lane -> !lane.kind().isSummary())
                .thenComparingInt(lane -> -lane.lastChangedAt());
        Set<ObjectTimeline> kept = lanes.stream().sorted(mostRelevantFirst).limit(limit).collect(Collectors.toSet());
        return lanes.stream().filter(kept::contains).toList();
    }

    /** A sentence on the states and timelines that a report leaves out; empty if there are none. */
    private static String describeOmissions(RecordedRun recording, int hiddenLanes) {
        List<String> parts = new ArrayList<>();
        if (recording.firstStep() > 0) {
            parts.add("the changes before step " + (recording.firstStep() + 1));
        }
        if (hiddenLanes > 0) {
            parts.add(Phrases.count(hiddenLanes, "more object") + " that changed");
        }
        return parts.isEmpty() ? "" : "Left out: " + String.join(", and ", parts) + ".";
    }

    /** The changes in the steps that matter, as lines of at most {@value Wrap#WIDTH} characters. */
    static List<String> lines(RecordedRun recording) {
        List<ObjectTimeline> changed = ofChangedObjects(recording);
        // The focus is the part of a long run that the report shows. Keep only the changes in its steps.
        List<ObjectTimeline> inFocus = changed.stream()
                .flatMap(lane -> lane.restrictedToSteps(recording.focus().steps()).stream())
                .toList();
        List<ObjectTimeline> lanes = mostRelevant(inFocus, recording.focus(), MAX_TIMELINES_IN_TEXT);
        int width = lanes.stream().mapToInt(lane -> lane.name().length()).max().orElse(0);
        List<String> lines = new ArrayList<>();
        for (ObjectTimeline lane : lanes) {
            String prefix = "  " + lane.name() + " ".repeat(width - lane.name().length()) + "  ";
            List<String> changes = lane.changes().stream()
                    .map(change -> change.step() + ": " + change.text())
                    .toList();
            lines.addAll(Wrap.pieces(prefix, changes, "   "));
        }
        String leftOut = describeOmissions(recording, changed.size() - lanes.size());
        if (!leftOut.isEmpty()) {
            lines.addAll(Wrap.words("  ", leftOut));
        }
        return lines;
    }

    /**
     * Adds a timeline for each object that changes.
     *
     * @param view describes some kinds of objects in a state
     * @param onlyIfSidesDiffer whether to leave out the objects on which specification and implementation always agree
     */
    private void addTimelines(Function<RecordedRun.StepSnapshot, Map<TimelineKind.Key, BothSides>> view, boolean onlyIfSidesDiffer) {
        Map<TimelineKind.Key, BothSides> latest = view.apply(snapshots.get(0));
        Map<TimelineKind.Key, List<Change>> changesByObject = new LinkedHashMap<>();
        latest.keySet().forEach(object -> changesByObject.put(object, new ArrayList<>()));
        Set<TimelineKind.Key> everDiffering = new HashSet<>();
        for (RecordedRun.StepSnapshot frame : snapshots.subList(1, snapshots.size())) {
            view.apply(frame).forEach((object, now) -> {
                BothSides before = latest.getOrDefault(object, now);
                // The first test is only a cheap shortcut for the second.
                if (!before.equals(now) && !before.attributes().equals(now.attributes())) {
                    Change change = new Change(frame.step(), before.attributes(), now.attributes());
                    changesByObject
                            .computeIfAbsent(object, key -> new ArrayList<>())
                            .add(change);
                }
                if (now.differ()) {
                    everDiffering.add(object);
                }
                latest.put(object, now);
            });
        }
        changesByObject.forEach((object, changes) -> {
            if (!changes.isEmpty() && (!onlyIfSidesDiffer || everDiffering.contains(object))) {
                timelines.add(new ObjectTimeline(object.kind(), object.name(), object.symbols(), List.copyOf(changes)));
            }
        });
    }

    private static Map<TimelineKind.Key, BothSides> describeBothSides(
            RecordedRun.StepSnapshot frame, Function<RecordedRun.Side, Map<TimelineKind.Key, List<String>>> view) {
        RecordedRun.Side implSide = frame.impl();
        Map<TimelineKind.Key, List<String>> spec = view.apply(frame.spec());
        // The implementation's side is not described if it is unreadable, or the same object as the specification's.
        Map<TimelineKind.Key, List<String>> impl =
                implSide == null || implSide == frame.spec() ? Map.of() : view.apply(implSide);
        Map<TimelineKind.Key, BothSides> objects = new LinkedHashMap<>();
        spec.forEach((lane, attributes) -> objects.put(lane, new BothSides(attributes, impl.get(lane))));
        return objects;
    }

    /** The tags that the implementation has saved for each swap slot. The specification has no such buffers. */
    private static Map<TimelineKind.Key, BothSides> savedTags(RecordedRun.StepSnapshot frame) {
        Map<TimelineKind.Key, BothSides> objects = new LinkedHashMap<>();
        List<String> savedTags = frame.implOnly().savedTags();
        for (int slot = 0; slot < savedTags.size(); slot++) {
            SlotId id = frame.spec().machine().bounds().slotIds().get(slot);
            String tags = savedTags.get(slot);
            objects.put(
                    TimelineKind.SAVED_TAGS.key(id + " tag buffer", id),
                    new BothSides(List.of(tags.isEmpty() ? "none" : "present, tags " + tags), /* impl= */ null));
        }
        return objects;
    }

    private static Map<TimelineKind.Key, BothSides> contpteBlocks(RecordedRun.StepSnapshot frame) {
        Map<TimelineKind.Key, BothSides> objects = new LinkedHashMap<>();
        ContpteTimelines.describeBlocks(frame)
                .forEach((block, bits) -> objects.put(block, new BothSides(List.of(bits), /* impl= */ null)));
        return objects;
    }
}
