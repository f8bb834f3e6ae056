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

/** Describes what contpte adds to a run, and the specification's state lacks: {@code PTE_CONT} and TLB flushes. */
final class ContpteLanes {

    private static final int NAMED = 4;

    private ContpteLanes() {}

    /** Says for each block which of its PTEs have {@code PTE_CONT}. */
    static Map<LaneKind.Key, String> blocks(RecordedRun.Frame frame) {
        Bounds bounds = frame.spec().machine().bounds();
        Map<LaneKind.Key, String> blocks = new LinkedHashMap<>();
        for (MmId mm : bounds.mmIds()) {
            for (int first = 0; bounds.cont() > 1 && first < bounds.vas(); first += bounds.cont()) {
                List<Va> block = bounds.vaIds().subList(first, Math.min(bounds.vas(), first + bounds.cont()));
                Va start = block.get(0);
                Va end = block.get(block.size() - 1);
                blocks.put(LaneKind.CONTPTE.named(range(mm, start, end) + " contpte", start, end), contBits(frame, mm, block));
            }
        }
        return blocks;
    }

    private static String contBits(RecordedRun.Frame frame, MmId mm, List<Va> block) {
        List<String> with = new ArrayList<>();
        List<String> without = new ArrayList<>();
        for (Va va : block) {
            long pte = frame.implOnly().words().getOrDefault(mm + " " + va, PteCodec.NONE);
            (PteCodec.isCont(pte) ? with : without).add(va.symbol());
        }
        if (with.isEmpty() || without.isEmpty()) {
            return with.isEmpty() ? "no PTE_CONT" : "PTE_CONT";
        }
        return with.size() <= without.size()
                ? "PTE_CONT only in " + Phrases.first(NAMED, with)
                : "PTE_CONT except in " + Phrases.first(NAMED, without);
    }

    /** The timeline of the flushes by core mm and the design; none on a machine without contpte. */
    static List<Lane> flushes(RecordedRun recording) {
        Bounds bounds = recording.frames().get(0).spec().machine().bounds();
        List<Lane.Change> changes = new ArrayList<>();
        for (int step = recording.firstStep() + 1; bounds.cont() > 1 && step <= recording.lastStep(); step++) {
            List<String> ranges = new ArrayList<>();
            for (HardwareEvent event : recording.after(step).events()) {
                if (event instanceof HardwareEvent.Flushed flush) {
                    ranges.add(range(flush.mm(), flush.first(), flush.last())
                            + (flush.agents().contains(Agent.OTHER_CPU) ? "" : " on this CPU"));
                }
            }
            if (!ranges.isEmpty()) {
                changes.add(new Lane.Change(
                        step,
                        List.of(new Lane.Attribute("no flush", null)),
                        List.of(new Lane.Attribute("flush " + Phrases.first(NAMED, ranges), null))));
            }
        }
        return changes.isEmpty() ? List.of() : List.of(new Lane(LaneKind.TLB, "TLB", List.of(), changes));
    }

    private static String range(MmId mm, Va first, Va last) {
        return mm + " " + first + (first.equals(last) ? "" : "-" + last);
    }
}
