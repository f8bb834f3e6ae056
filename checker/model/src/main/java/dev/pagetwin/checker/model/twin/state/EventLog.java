package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Reads the hardware events of one step. For speed they are stored as numbers ({@link EventCodec}), which a search uses
 * in a cache key, to avoid decoding and checking the same log again. Another CPU's events are kept apart.
 */
public final class EventLog extends EventRecorder {
    private final PteAbstraction ptes;

    public EventLog(Bounds bounds, Geometry geometry, PteAbstraction ptes) {
        super(bounds, geometry);
        this.ptes = ptes;
    }

    /** The number of events so far, without those of another CPU. */
    public int size() {
        return log.size() / EventCodec.EVENT_WORDS;
    }

    public boolean isEmpty() {
        return log.isEmpty();
    }

    public List<HardwareEvent> raceEvents() {
        return raceEvents;
    }

    /** The events of another CPU, and then those of {@link #decode()}. */
    public List<HardwareEvent> decodeWithRaceEvents() {
        List<HardwareEvent> events = decode();
        events.addAll(0, raceEvents);
        return events;
    }

    /** Appends the present state of each written contpte block, so that a monitor can check that it is consistent. */
    public List<HardwareEvent> decode() {
        List<HardwareEvent> events = new ArrayList<>();
        List<HardwareEvent> blockStates = new ArrayList<>();
        Set<Integer> blocksSeen = new HashSet<>();
        for (int at = 0; at < log.size(); at += EventCodec.EVENT_WORDS) {
            HardwareEvent event = EventCodec.decode(log, at, bounds);
            events.add(event);
            if (ptes.usesContpte() && event instanceof HardwareEvent.PteWritten written && !isPmdWrite(written)) {
                boolean isNewBlock = blocksSeen.add(PteAbstraction.blockKey(bounds, written.mm(), written.va()));
                // blockAround() returns null if the process has exited.
                HardwareEvent blockState = isNewBlock ? ptes.blockAround(written) : null;
                if (blockState != null) {
                    blockStates.add(blockState);
                }
            }
        }
        events.addAll(blockStates);
        return events;
    }

    private static boolean isPmdWrite(HardwareEvent.PteWritten written) {
        return written.pages() != 1;
    }

    /** The event in which hardware has set a PTE's young or dirty bit for the other CPU, or null if it has not. */
    public HardwareEvent.@Nullable Marked hardwareUpdate() {
        // If the other CPU's one access is a load or store, the update is its only event.
        return !raceEvents.isEmpty() && raceEvents.get(0) instanceof HardwareEvent.Marked mark ? mark : null;
    }

    record PteWrite(MmId mm, Va va, long oldValue) {}

    public List<PteWrite> pteWrites() {
        List<PteWrite> writes = new ArrayList<>();
        for (int at = 0; at < log.size(); at += EventCodec.EVENT_WORDS) {
            if (EventCodec.isPteWrite(log, at)) {
                MmId mm = MmId.of(EventCodec.mmOfPteWrite(log, at));
                Va va = Va.of(EventCodec.vaOfPteWrite(log, at));
                long oldPte = EventCodec.oldValueOfPteWrite(log, at);
                writes.add(new PteWrite(mm, va, oldPte));
            }
        }
        return writes;
    }

    /** Appends to a cache key everything that {@link #decode()} depends on. */
    public void appendToCacheKey(LongArrayList key) {
        key.add(log.size());
        key.addAll(log);
        if (!ptes.usesContpte()) {
            return;
        }
        // decode() also reads the block around each written PTE. This avoids pteWrites(), which would allocate.
        for (int at = 0; at < log.size(); at += EventCodec.EVENT_WORDS) {
            if (EventCodec.isPteWrite(log, at)) {
                int mm = EventCodec.mmOfPteWrite(log, at);
                int va = EventCodec.vaOfPteWrite(log, at);
                ptes.appendBlock(mm, va, key);
            }
        }
    }
}
