package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.text.Phrases;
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
 * The timelines of {@code PTE_CONT} and TLB flushes. The specification has neither, so they come from the
 * implementation.
 */
final class ContpteTimelines {
    private static final int MAX_NAMED = 4;

    private static final List<ObjectTimeline.Attribute> NO_FLUSH = List.of(ObjectTimeline.Attribute.of("no flush"));

    private ContpteTimelines() {}

    static Map<TimelineKind.Key, String> describeBlocks(StepSnapshot snapshot) {
        Bounds bounds = snapshot.spec().machine().bounds();
        Map<TimelineKind.Key, String> blocks = new LinkedHashMap<>();
        if (!hasContpte(bounds)) {
            return blocks;
        }
        for (MmId mm : bounds.mmIds()) {
            for (int first = 0; first < bounds.vas(); first += bounds.cont()) {
                List<Va> block = addressesOfBlock(bounds, Va.of(first));
                blocks.put(block(bounds, mm, block.getFirst()), describeContBits(snapshot, mm, block));
            }
        }
        return blocks;
    }

    /** The addresses of the block around an address. The address space may end before the block does. */
    static List<Va> addressesOfBlock(Bounds bounds, Va va) {
        int first = va.index() - va.index() % bounds.contPtes();
        return bounds.vaIds().subList(first, Math.min(bounds.vas(), first + bounds.contPtes()));
    }

    static TimelineKind.Key block(Bounds bounds, MmId mm, Va va) {
        List<Va> block = addressesOfBlock(bounds, va);
        String name = range(mm, block.getFirst(), block.getLast()) + " contpte";
        return TimelineKind.CONTPTE.key(name, block.getFirst(), block.getLast());
    }

    private static boolean hasContpte(Bounds bounds) {
        return bounds.cont() > 1;
    }

    static String describeContBits(StepSnapshot snapshot, MmId mm, List<Va> block) {
        List<String> with = new ArrayList<>();
        List<String> without = new ArrayList<>();
        for (Va va : block) {
            if (snapshot.hasPteCont(mm, va)) {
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

    static List<ObjectTimeline> flushTimeline(RecordedRun recording) {
        Bounds bounds = recording.snapshots().get(0).spec().machine().bounds();
        if (!hasContpte(bounds)) {
            return List.of();
        }
        List<ObjectTimeline.Change> changes = new ArrayList<>();
        for (int step = recording.firstRecordedStep() + 1; step <= recording.lastStep(); step++) {
            List<String> ranges = new ArrayList<>();
            for (HardwareEvent event : recording.snapshotAfter(step).events()) {
                if (event instanceof HardwareEvent.Flushed flush) {
                    ranges.add(describeFlush(flush));
                }
            }
            if (!ranges.isEmpty()) {
                changes.add(flushChange(step, ranges));
            }
        }
        if (changes.isEmpty()) {
            return List.of();
        }
        return List.of(new ObjectTimeline(TimelineKind.TLB, "TLB", /* symbols= */ List.of(), NO_FLUSH, changes));
    }

    /** The flushed range, and the TLBs that the flush has missed. */
    static String describeFlush(HardwareEvent.Flushed flush) {
        String range = range(flush.mm(), flush.first(), flush.last());
        if (!flush.agents().contains(Agent.OTHER_CPU)) {
            return range + " on this CPU only";
        }
        return flush.agents().contains(Agent.DEVICE) ? range : range + " but not in devices";
    }

    private static ObjectTimeline.Change flushChange(int step, List<String> ranges) {
        ObjectTimeline.Attribute flush = ObjectTimeline.Attribute.of("flush " + Phrases.first(MAX_NAMED, ranges));
        return new ObjectTimeline.Change(step, NO_FLUSH, List.of(flush));
    }

    static String range(MmId mm, Va first, Va last) {
        return mm + " " + first + (first.equals(last) ? "" : "-" + last);
    }
}
