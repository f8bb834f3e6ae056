package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.Agent;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Supplies {@link ObjectTimelines} with two things that matter for contpte and that the specification's state lacks:
 * the {@code PTE_CONT} bits of each block of PTEs, and the TLB flushes of each step. Both come from the implementation.
 */
final class ContpteTimelines {
    /** A longer list of addresses is cut short. */
    private static final int MAX_NAMED = 4;

    private ContpteTimelines() {}

    /** Says for each block which of its PTEs have {@code PTE_CONT}. */
    static Map<TimelineKind.Key, String> describeBlocks(RecordedRun.StepSnapshot snapshot) {
        Bounds bounds = snapshot.spec().machine().bounds();
        Map<TimelineKind.Key, String> blocks = new LinkedHashMap<>();
        if (!hasContpte(bounds)) {
            return blocks;
        }
        for (MmId mm : bounds.mmIds()) {
            for (int first = 0; first < bounds.vas(); first += bounds.cont()) {
                List<Va> block = bounds.vaIds().subList(first, Math.min(bounds.vas(), first + bounds.cont()));
                Va start = block.get(0);
                Va end = block.get(block.size() - 1);
                blocks.put(
                        TimelineKind.CONTPTE.key(range(mm, start, end) + " contpte", start, end),
                        describeContBits(snapshot, mm, block));
            }
        }
        return blocks;
    }

    private static boolean hasContpte(Bounds bounds) {
        // cont() is the number of PTEs in a contpte block.
        return bounds.cont() > 1;
    }

    private static String describeContBits(RecordedRun.StepSnapshot snapshot, MmId mm, List<Va> block) {
        List<String> with = new ArrayList<>();
        List<String> without = new ArrayList<>();
        for (Va va : block) {
            long pte = snapshot.implOnly().rawPtes().getOrDefault(mm + " " + va, PteCodec.NONE);
            if (PteCodec.isCont(pte)) {
                with.add(va.symbol());
            } else {
                without.add(va.symbol());
            }
        }
        if (with.isEmpty()) {
            return "no PTE_CONT";
        }
        if (without.isEmpty()) {
            return "PTE_CONT";
        }
        return with.size() <= without.size()
                ? "PTE_CONT only in " + Phrases.first(MAX_NAMED, with)
                : "PTE_CONT except in " + Phrases.first(MAX_NAMED, without);
    }

    /** The timeline of the flushes by core mm and the design; none on a machine without contpte. */
    static List<ObjectTimeline> flushTimeline(RecordedRun recording) {
        Bounds bounds = recording.snapshots().get(0).spec().machine().bounds();
        if (!hasContpte(bounds)) {
            return List.of();
        }
        List<ObjectTimeline.Change> changes = new ArrayList<>();
        for (int step = recording.firstStep() + 1; step <= recording.lastStep(); step++) {
            List<String> ranges = new ArrayList<>();
            for (HardwareEvent event : recording.snapshotAfter(step).events()) {
                if (event instanceof HardwareEvent.Flushed flush) {
                    ranges.add(range(flush.mm(), flush.first(), flush.last())
                            + (flush.agents().contains(Agent.OTHER_CPU) ? "" : " on this CPU"));
                }
            }
            if (!ranges.isEmpty()) {
                changes.add(flushChange(step, ranges));
            }
        }
        return changes.isEmpty() ? List.of() : List.of(new ObjectTimeline(TimelineKind.TLB, "TLB", List.of(), changes));
    }

    /** The change that shows a step's flushes. A flush lasts only for its step, so the value before is always none. */
    private static ObjectTimeline.Change flushChange(int step, List<String> ranges) {
        ObjectTimeline.Attribute before = new ObjectTimeline.Attribute("no flush", /* impl= */ null);
        ObjectTimeline.Attribute after =
                new ObjectTimeline.Attribute("flush " + Phrases.first(MAX_NAMED, ranges), /* impl= */ null);
        return new ObjectTimeline.Change(step, List.of(before), List.of(after));
    }

    /** A range of addresses, such as {@code A v0-v3}. */
    private static String range(MmId mm, Va first, Va last) {
        return mm + " " + first + (first.equals(last) ? "" : "-" + last);
    }
}
