package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.report.Lane.Attribute;
import dev.pagetwin.checker.model.report.Lane.Change;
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
 * Builds a timeline, or {@link Lane}, for each object that changes during a recorded run. It describes the state after
 * each step in words (see {@link Cells}), and notes each step that changes an object's description.
 * As text, the timeline of a swap slot may read:
 *
 * <pre>
 * s0  3: in-use   9: free
 * </pre>
 */
public final class Lanes {

    /** The text report shows at most this many timelines. */
    private static final int LANES_IN_TEXT = 24;

    /** The recorded states, one after each step. A "frame" here is such a state, and not a page frame. */
    private final List<RecordedRun.Frame> frames;

    private final List<Lane> lanes = new ArrayList<>();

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

    private Lanes(RecordedRun recording) {
        this.frames = recording.frames();
    }

    /** The timelines of all objects that changed. Reference counts are included only on a mismatch. */
    public static List<Lane> of(RecordedRun recording) {
        Lanes lanes = new Lanes(recording);
        lanes.addLanes(frame -> describeBothSides(frame, Cells::of), /* onlyIfSidesDiffer= */ false);
        lanes.addLanes(Lanes::savedTags, /* onlyIfSidesDiffer= */ false);
        lanes.addLanes(Lanes::contpteBlocks, /* onlyIfSidesDiffer= */ false);
        lanes.lanes.addAll(ContpteLanes.flushes(recording));
        lanes.addLanes(frame -> describeBothSides(frame, Cells::counters), /* onlyIfSidesDiffer= */ true);
        return List.copyOf(lanes.lanes);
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
    public static List<Lane> mostRelevant(List<Lane> lanes, Focus focus, int limit) {
        // False sorts before true.
        Comparator<Lane> mostRelevantFirst = Comparator.comparing((Lane lane) -> !focus.isAbout(lane.symbols()))
                .thenComparing(lane -> !lane.differs())
                .thenComparing(lane -> !lane.kind().isSummary())
                .thenComparingInt(lane -> -lane.lastChangedAt());
        Set<Lane> kept = lanes.stream().sorted(mostRelevantFirst).limit(limit).collect(Collectors.toSet());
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
        List<Lane> changed = of(recording);
        // The focus is the part of a long run that the report shows. Keep only the changes in its steps.
        List<Lane> inFocus = changed.stream()
                .flatMap(lane -> lane.during(recording.focus().steps()).stream())
                .toList();
        List<Lane> lanes = mostRelevant(inFocus, recording.focus(), LANES_IN_TEXT);
        int width = lanes.stream().mapToInt(lane -> lane.name().length()).max().orElse(0);
        List<String> lines = new ArrayList<>();
        for (Lane lane : lanes) {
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
    private void addLanes(Function<RecordedRun.Frame, Map<LaneKind.Key, BothSides>> view, boolean onlyIfSidesDiffer) {
        Map<LaneKind.Key, BothSides> latest = view.apply(frames.get(0));
        Map<LaneKind.Key, List<Change>> changesByObject = new LinkedHashMap<>();
        latest.keySet().forEach(object -> changesByObject.put(object, new ArrayList<>()));
        Set<LaneKind.Key> everDiffering = new HashSet<>();
        for (RecordedRun.Frame frame : frames.subList(1, frames.size())) {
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
                lanes.add(new Lane(object.kind(), object.name(), object.symbols(), List.copyOf(changes)));
            }
        });
    }

    private static Map<LaneKind.Key, BothSides> describeBothSides(
            RecordedRun.Frame frame, Function<RecordedRun.Side, Map<LaneKind.Key, List<String>>> view) {
        RecordedRun.Side implSide = frame.impl();
        Map<LaneKind.Key, List<String>> spec = view.apply(frame.spec());
        // The implementation's side is not described if it is unreadable, or the same object as the specification's.
        Map<LaneKind.Key, List<String>> impl =
                implSide == null || implSide == frame.spec() ? Map.of() : view.apply(implSide);
        Map<LaneKind.Key, BothSides> objects = new LinkedHashMap<>();
        spec.forEach((lane, attributes) -> objects.put(lane, new BothSides(attributes, impl.get(lane))));
        return objects;
    }

    /** The tags that the implementation has saved for each swap slot. The specification has no such buffers. */
    private static Map<LaneKind.Key, BothSides> savedTags(RecordedRun.Frame frame) {
        Map<LaneKind.Key, BothSides> objects = new LinkedHashMap<>();
        List<String> savedTags = frame.implOnly().savedTags();
        for (int slot = 0; slot < savedTags.size(); slot++) {
            SlotId id = frame.spec().machine().bounds().slotIds().get(slot);
            String tags = savedTags.get(slot);
            objects.put(
                    LaneKind.SAVED_TAGS.named(id + " tag buffer", id),
                    new BothSides(List.of(tags.isEmpty() ? "none" : "present, tags " + tags), /* impl= */ null));
        }
        return objects;
    }

    private static Map<LaneKind.Key, BothSides> contpteBlocks(RecordedRun.Frame frame) {
        Map<LaneKind.Key, BothSides> objects = new LinkedHashMap<>();
        ContpteLanes.blocks(frame)
                .forEach((block, bits) -> objects.put(block, new BothSides(List.of(bits), /* impl= */ null)));
        return objects;
    }
}
