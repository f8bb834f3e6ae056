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
 * The hardware events of one step, such as PTE writes, TLB flushes and tag writes. The superclass records them, and
 * this class reads them. After the step, they are checked against the <em>monitors</em>, the rules about such events.
 *
 * <p>For speed, an event is stored as a few numbers (see {@link EventCodec}). Only {@link #decode()} turns these into
 * {@link HardwareEvent} objects. Many steps log the same numbers. So an exhaustive search uses the numbers in a cache
 * key, to avoid decoding and checking the same log again.
 *
 * <p>In a race, a second simulated CPU accesses a page or reads a PTE in the middle of the step. The events of that
 * other CPU are kept in a list of their own.
 *
 * <p>A <em>contpte block</em> is a group of neighbouring PTEs that can share one TLB entry.
 */
public final class EventLog extends EventRecorder {
    /** Reads the implementation's current PTEs, for the state of contpte blocks after the step. */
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

    /** What the other CPU did during the step. */
    public List<HardwareEvent> raceEvents() {
        return raceEvents;
    }

    /** The events of another CPU, and then those of {@link #decode()}. */
    public List<HardwareEvent> decodeWithRaceEvents() {
        List<HardwareEvent> events = decode();
        events.addAll(0, raceEvents);
        return events;
    }

    /**
     * The events in order. They are followed by one more event for each contpte block in which a PTE was written. That
     * event describes the block's present state, so that a monitor can check that the block is consistent.
     */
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
        // The other CPU makes only one access. If that is a load or store, the update is its only event.
        return !raceEvents.isEmpty() && raceEvents.get(0) instanceof HardwareEvent.Marked mark ? mark : null;
    }

    /** A write to a PTE, with the PTE's earlier value. */
    record PteWrite(MmId mm, Va va, long oldValue) {}

    /** The step's writes to PTEs, in their order. */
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
        // With contpte, decode() also reads the block around each written PTE. This loop avoids pteWrites(), which
        // would allocate a list.
        for (int at = 0; at < log.size(); at += EventCodec.EVENT_WORDS) {
            if (EventCodec.isPteWrite(log, at)) {
                int mm = EventCodec.mmOfPteWrite(log, at);
                int va = EventCodec.vaOfPteWrite(log, at);
                ptes.appendBlock(mm, va, key);
            }
        }
    }
}
