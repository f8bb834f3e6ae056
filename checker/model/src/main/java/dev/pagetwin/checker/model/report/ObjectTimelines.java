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
 * Builds the timelines of a failure's report. An {@link ObjectTimeline} lists the steps that have changed one object,
 * such as a PTE, page or swap slot. This class describes every object in words after each step (see
 * {@link ObjectDescriptions}), and notes where a description changes. For example, if swap slot 0 is allocated in step
 * 3 and freed in step 9, its timeline reads:
 *
 * <pre>
 * s0  3: in-use   9: free
 * </pre>
 */
public final class ObjectTimelines {
    /** The text report shows at most this many timelines. */
    private static final int MAX_TIMELINES_IN_TEXT = 24;

    /** The recorded states, one after each step. */
    private final List<RecordedRun.StepSnapshot> snapshots;

    private final List<ObjectTimeline> timelines = new ArrayList<>();

    /**
     * The attributes of one object in one state, in the specification and in the implementation. If only the
     * implementation has the object, its attributes go in {@code spec}, because there is no difference to show.
     *
     * @param impl null if there is nothing to compare, because the implementation's state is the same as the
     *     specification's or cannot be read, or because only the implementation has the object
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

    /** The timelines of all objects that changed. A reference count is included only if the two sides ever differ. */
    public static List<ObjectTimeline> ofChangedObjects(RecordedRun recording) {
        ObjectTimelines builder = new ObjectTimelines(recording);
        builder.addTimelines(ObjectTimelines::commonObjects, /* onlyIfSidesDiffer= */ false);
        builder.addTimelines(ObjectTimelines::savedTags, /* onlyIfSidesDiffer= */ false);
        builder.addTimelines(ObjectTimelines::contpteBlocks, /* onlyIfSidesDiffer= */ false);
        builder.timelines.addAll(ContpteTimelines.flushTimeline(recording));
        builder.addTimelines(ObjectTimelines::counters, /* onlyIfSidesDiffer= */ true);
        return List.copyOf(builder.timelines);
    }

    /**
     * Keeps the {@code limit} most relevant timelines, in their original order. The criteria, in order, prefer:
     *
     * <ol>
     *   <li>timelines of objects that the failure is about;
     *   <li>timelines in which specification and implementation differ;
     *   <li>timelines that cover many pages, such as that of a contpte block;
     *   <li>timelines whose last change is later.
     * </ol>
     */
    public static List<ObjectTimeline> mostRelevant(List<ObjectTimeline> timelines, ReportFocus focus, int limit) {
        // False sorts before true.
        Comparator<ObjectTimeline> mostRelevantFirst = Comparator.comparing(
                        (ObjectTimeline timeline) -> !focus.isAbout(timeline.symbols()))
                .thenComparing(timeline -> !timeline.sidesEverDiffer())
                .thenComparing(timeline -> !timeline.kind().isSummary())
                .thenComparingInt(timeline -> -timeline.lastChangedAt());
        Set<ObjectTimeline> kept =
                timelines.stream().sorted(mostRelevantFirst).limit(limit).collect(Collectors.toSet());
        return timelines.stream().filter(kept::contains).toList();
    }

    /** A sentence on the states and timelines that a report leaves out; empty if there are none. */
    private static String describeOmissions(RecordedRun recording, int hiddenTimelines) {
        List<String> parts = new ArrayList<>();
        if (recording.firstStep() > 0) {
            parts.add("the changes before step " + (recording.firstStep() + 1));
        }
        if (hiddenTimelines > 0) {
            parts.add(Phrases.count(hiddenTimelines, "more object") + " that changed");
        }
        return parts.isEmpty() ? "" : "Left out: " + String.join(", and ", parts) + ".";
    }

    /** The changes in the steps that matter, as lines of at most {@value Wrap#WIDTH} characters. */
    static List<String> lines(RecordedRun recording) {
        List<ObjectTimeline> changed = ofChangedObjects(recording);
        // Of a long run, the report shows only the steps that have to do with the failure. focus() lists these steps.
        List<ObjectTimeline> inFocus = changed.stream()
                .flatMap(
                        timeline -> timeline.restrictedToSteps(recording.focus().steps()).stream())
                .toList();
        List<ObjectTimeline> timelines = mostRelevant(inFocus, recording.focus(), MAX_TIMELINES_IN_TEXT);
        int width = timelines.stream()
                .mapToInt(timeline -> timeline.name().length())
                .max()
                .orElse(0);
        List<String> lines = new ArrayList<>();
        for (ObjectTimeline timeline : timelines) {
            String prefix =
                    "  " + timeline.name() + " ".repeat(width - timeline.name().length()) + "  ";
            List<String> changes = timeline.changes().stream()
                    .map(change -> change.step() + ": " + change.text())
                    .toList();
            lines.addAll(Wrap.pieces(prefix, changes, /* gap= */ "   "));
        }
        String leftOut = describeOmissions(recording, changed.size() - timelines.size());
        if (!leftOut.isEmpty()) {
            lines.addAll(Wrap.words("  ", leftOut));
        }
        return lines;
    }

    /**
     * Adds a timeline for each object that changes.
     *
     * @param describer describes the objects of some kinds, in the state after one step
     * @param onlyIfSidesDiffer whether to leave out the objects on which specification and implementation always agree
     */
    private void addTimelines(
            Function<RecordedRun.StepSnapshot, Map<TimelineKind.Key, BothSides>> describer, boolean onlyIfSidesDiffer) {
        Map<TimelineKind.Key, BothSides> latest = describer.apply(snapshots.get(0));
        Map<TimelineKind.Key, List<Change>> changesByObject = new LinkedHashMap<>();
        latest.keySet().forEach(object -> changesByObject.put(object, new ArrayList<>()));
        Set<TimelineKind.Key> everDiffering = new HashSet<>();
        for (RecordedRun.StepSnapshot snapshot : snapshots.subList(1, snapshots.size())) {
            describer.apply(snapshot).forEach((object, now) -> {
                BothSides before = latest.getOrDefault(object, now);
                // The first test is only a cheap shortcut for the second.
                if (!before.equals(now) && !before.attributes().equals(now.attributes())) {
                    Change change = new Change(snapshot.step(), before.attributes(), now.attributes());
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
            boolean isWanted = !onlyIfSidesDiffer || everDiffering.contains(object);
            if (isWanted && !changes.isEmpty()) {
                timelines.add(new ObjectTimeline(object.kind(), object.name(), object.symbols(), List.copyOf(changes)));
            }
        });
    }

    /** The objects that specification and implementation both have, such as PTEs, pages and swap slots. */
    private static Map<TimelineKind.Key, BothSides> commonObjects(RecordedRun.StepSnapshot snapshot) {
        return describeBothSides(snapshot, ObjectDescriptions::describeObjects);
    }

    private static Map<TimelineKind.Key, BothSides> counters(RecordedRun.StepSnapshot snapshot) {
        return describeBothSides(snapshot, ObjectDescriptions::describeCounters);
    }

    private static Map<TimelineKind.Key, BothSides> describeBothSides(
            RecordedRun.StepSnapshot snapshot,
            Function<RecordedRun.Side, Map<TimelineKind.Key, List<String>>> describer) {
        RecordedRun.Side implSide = snapshot.impl();
        Map<TimelineKind.Key, List<String>> spec = describer.apply(snapshot.spec());
        // implSide is null if it could not be read. If both sides are equal, the snapshot holds one instance for both.
        Map<TimelineKind.Key, List<String>> impl =
                implSide == null || implSide == snapshot.spec() ? Map.of() : describer.apply(implSide);
        Map<TimelineKind.Key, BothSides> objects = new LinkedHashMap<>();
        spec.forEach((object, attributes) -> objects.put(object, new BothSides(attributes, impl.get(object))));
        return objects;
    }

    /** The tags that the implementation has saved for each swap slot. The specification has no such buffers. */
    private static Map<TimelineKind.Key, BothSides> savedTags(RecordedRun.StepSnapshot snapshot) {
        Map<TimelineKind.Key, BothSides> objects = new LinkedHashMap<>();
        List<String> savedTags = snapshot.implOnly().savedTags();
        for (int slot = 0; slot < savedTags.size(); slot++) {
            SlotId id = snapshot.spec().machine().bounds().slotIds().get(slot);
            String tags = savedTags.get(slot);
            objects.put(
                    TimelineKind.SAVED_TAGS.key(id + " tag buffer", id),
                    new BothSides(List.of(tags.isEmpty() ? "none" : "present, tags " + tags), /* impl= */ null));
        }
        return objects;
    }

    private static Map<TimelineKind.Key, BothSides> contpteBlocks(RecordedRun.StepSnapshot snapshot) {
        Map<TimelineKind.Key, BothSides> objects = new LinkedHashMap<>();
        ContpteTimelines.describeBlocks(snapshot)
                .forEach((block, bits) -> objects.put(block, new BothSides(List.of(bits), /* impl= */ null)));
        return objects;
    }
}
