package dev.pagetwin.checker.model.report;

import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.report.Lane.Attribute;
import dev.pagetwin.checker.model.report.Lane.Change;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Builds a timeline for each object that changed during a run. */
public final class Lanes {

    private static final int LANES_IN_TEXT = 24;

    private final List<RecordedRun.Frame> frames;
    private final List<Lane> lanes = new ArrayList<>();

    /** An object's attributes in specification and implementation. */
    private record Held(List<String> spec, @Nullable List<String> impl) {
        List<Attribute> attributes() {
            List<Attribute> attributes = new ArrayList<>();
            for (int i = 0; i < spec.size(); i++) {
                String same = spec.get(i);
                attributes.add(new Attribute(same, impl == null || impl.get(i).equals(same) ? null : impl.get(i)));
            }
            return attributes;
        }

        boolean split() {
            return impl != null && !impl.equals(spec);
        }
    }

    private Lanes(RecordedRun recording) {
        this.frames = recording.frames();
    }

    /** The timelines of all objects that changed. Reference counts are included only on a mismatch. */
    public static List<Lane> of(RecordedRun recording) {
        Lanes lanes = new Lanes(recording);
        lanes.follow(frame -> held(frame, Cells::of), /* onlySplit= */ false);
        lanes.follow(Lanes::savedTags, /* onlySplit= */ false);
        lanes.follow(Lanes::contpteBlocks, /* onlySplit= */ false);
        lanes.lanes.addAll(ContpteLanes.flushes(recording));
        lanes.follow(frame -> held(frame, Cells::counters), /* onlySplit= */ true);
        return List.copyOf(lanes.lanes);
    }

    /**
     * At most this many timelines, in their order. Those that differ or are about the failure are kept first, then
     * those that changed last.
     */
    public static List<Lane> mostRelevant(List<Lane> lanes, Focus focus, int limit) {
        Set<Lane> kept = lanes.stream()
                .sorted(Comparator.comparing((Lane lane) -> !focus.isAbout(lane.symbols()))
                        .thenComparing(lane -> !lane.differs())
                        .thenComparing(lane -> !lane.kind().isSummary())
                        .thenComparingInt(lane ->
                                -lane.changes().get(lane.changes().size() - 1).step()))
                .limit(limit)
                .collect(Collectors.toSet());
        return lanes.stream().filter(kept::contains).toList();
    }

    /** A sentence on the states and timelines that a report leaves out; empty if there are none. */
    private static String leftOut(RecordedRun recording, int hiddenLanes) {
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
        String leftOut = leftOut(recording, changed.size() - lanes.size());
        if (!leftOut.isEmpty()) {
            lines.addAll(Wrap.words("  ", leftOut));
        }
        return lines;
    }

    private void follow(Function<RecordedRun.Frame, Map<LaneKind.Key, Held>> view, boolean onlySplit) {
        RecordedRun.Frame boot = frames.get(0);
        Map<LaneKind.Key, Held> before = view.apply(boot);
        Map<LaneKind.Key, List<Change>> found = new LinkedHashMap<>();
        before.keySet().forEach(lane -> found.put(lane, new ArrayList<>()));
        Map<LaneKind.Key, Boolean> split = new LinkedHashMap<>();
        for (RecordedRun.Frame frame : frames.subList(1, frames.size())) {
            view.apply(frame).forEach((lane, now) -> {
                Held old = before.getOrDefault(lane, now);
                if (!old.equals(now) && !old.attributes().equals(now.attributes())) {
                    found.computeIfAbsent(lane, name -> new ArrayList<>())
                            .add(new Change(frame.step(), old.attributes(), now.attributes()));
                }
                split.merge(lane, now.split(), Boolean::logicalOr);
                before.put(lane, now);
            });
        }
        found.forEach((lane, list) -> {
            if (!list.isEmpty() && (!onlySplit || split.getOrDefault(lane, false))) {
                lanes.add(new Lane(lane.kind(), lane.name(), lane.symbols(), List.copyOf(list)));
            }
        });
    }

    private static Map<LaneKind.Key, Held> held(
            RecordedRun.Frame frame, Function<RecordedRun.Side, Map<LaneKind.Key, List<String>>> view) {
        RecordedRun.Side other = frame.impl();
        Map<LaneKind.Key, List<String>> spec = view.apply(frame.spec());
        Map<LaneKind.Key, List<String>> impl = other == null || other == frame.spec() ? Map.of() : view.apply(other);
        Map<LaneKind.Key, Held> held = new LinkedHashMap<>();
        spec.forEach((lane, attributes) -> held.put(lane, new Held(attributes, impl.get(lane))));
        return held;
    }

    /** Saved tags exist only in the implementation; the specification has expected tags. */
    private static Map<LaneKind.Key, Held> savedTags(RecordedRun.Frame frame) {
        Map<LaneKind.Key, Held> held = new LinkedHashMap<>();
        List<String> savedTags = frame.implOnly().savedTags();
        for (int slot = 0; slot < savedTags.size(); slot++) {
            SlotId id = frame.spec().machine().bounds().slotIds().get(slot);
            String tags = savedTags.get(slot);
            held.put(
                    LaneKind.SAVED_TAGS.named(id + " tag buffer", id),
                    new Held(List.of(tags.isEmpty() ? "none" : "present, tags " + tags), null));
        }
        return held;
    }

    private static Map<LaneKind.Key, Held> contpteBlocks(RecordedRun.Frame frame) {
        Map<LaneKind.Key, Held> held = new LinkedHashMap<>();
        ContpteLanes.blocks(frame)
                .forEach((block, bits) -> held.put(block, new Held(List.of(bits), null)));
        return held;
    }
}
