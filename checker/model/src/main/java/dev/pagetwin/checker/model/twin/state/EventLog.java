package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.checker.model.twin.state.EventCodec.EventType;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.mm.PteCodec;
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
 * Records the hardware events of one step, such as PTE writes, TLB flushes and tag writes. The implementation reports
 * them through {@link HardwareListener}. After the step, they are checked against the <em>monitors</em>, which are the
 * rules about such events.
 *
 * <p>For speed, an event is stored as a few numbers (see {@link EventCodec}). Only {@link #decode()} turns these into
 * {@link HardwareEvent} objects. Many steps log the same numbers. So an exhaustive search uses the numbers as a cache
 * key, and decodes and checks each distinct log only once.
 *
 * <p>In a race, a second simulated CPU accesses a page or reads a PTE in the middle of the step. The events of that
 * other CPU are kept in a list of their own.
 *
 * <p>Two kinds of block occur here. A <em>contpte block</em> is a group of PTEs that share a TLB entry. A <em>tag
 * storage block</em> is a group of frames that is either reserved for the tags of other pages, or released for data.
 */
public final class EventLog implements HardwareListener {
    // A step may have a fixed number of events, plus some for each page frame and PTE of the machine.
    private static final int BASE_EVENT_LIMIT = 1_000_000;
    private static final int EVENTS_PER_PAGE_OR_PTE = 100;

    private final Bounds bounds;

    /** Reads the implementation's current PTEs, for the state of contpte blocks after the step. */
    private final PteAbstraction ptes;

    /**
     * The dirty cache lines of the tag storage blocks. Writes to these blocks and cache cleaning are not logged as
     * events, and only update this object.
     */
    private final DirtyLines dirtyLines;

    /** The step's events in their order, in the format of {@link EventCodec}. */
    private final LongArrayList log = new LongArrayList();

    /**
     * What the other CPU did during the step. A search repeats a step with the other CPU's access at many different
     * moments. Keeping these events out of {@link #log} gives all those repeats the same cache key.
     */
    private final List<HardwareEvent> raceEvents = new ArrayList<>();

    /** A step with more events than this is taken to be in an endless loop, and is aborted before it fills the heap. */
    private final long maxEventsOfStep;

    /** The number of events since {@link #clear} or {@link #load}. It must not exceed {@link #maxEventsOfStep}. */
    private long eventsOfStep;

    /** Is told when hardware updates a PTE for another CPU. */
    public StepListener stepListener = StepListener.NONE;

    public EventLog(Bounds bounds, Geometry geometry, PteAbstraction ptes) {
        this.bounds = bounds;
        this.ptes = ptes;
        this.dirtyLines = new DirtyLines(geometry);
        long pagesAndPtes = bounds.pages() + (long) bounds.mms() * bounds.vas();
        this.maxEventsOfStep = BASE_EVENT_LIMIT + EVENTS_PER_PAGE_OR_PTE * pagesAndPtes;
    }

    /** Forgets the events, before a new step. */
    public void clear() {
        log.clear();
        raceEvents.clear();
        eventsOfStep = 0;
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
            // An event for several pages is the write of a PMD, which belongs to no contpte block.
            if (ptes.usesContpte() && event instanceof HardwareEvent.PteWritten written && written.pages() == 1) {
                boolean isFirstWriteToBlock =
                        blocksSeen.add(PteAbstraction.blockNumber(bounds, written.mm(), written.va()));
                if (isFirstWriteToBlock) {
                    // Null if the process has exited.
                    HardwareEvent blockState = ptes.blockAround(written);
                    if (blockState != null) {
                        blockStates.add(blockState);
                    }
                }
            }
        }
        events.addAll(blockStates);
        return events;
    }

    /** The event in which hardware has set a PTE's young or dirty bit for the other CPU, or null if it has not. */
    public HardwareEvent.@Nullable Marked hardwareUpdate() {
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
        // With contpte, decode() also reads the contpte block around each written PTE.
        for (int at = 0; at < log.size(); at += EventCodec.EVENT_WORDS) {
            if (EventCodec.isPteWrite(log, at)) {
                int mm = EventCodec.mmOfPteWrite(log, at);
                int va = EventCodec.vaOfPteWrite(log, at);
                ptes.appendBlock(mm, va, key);
            }
        }
    }

    // ---- recording. Each event has up to four arguments, and the unused arguments are 0.

    private void add(EventType type, int argument) {
        add(type, argument, 0, 0, 0);
    }

    /** Appends an event to the log, or aborts the step if it has had too many. */
    private void add(EventType type, int first, int second, long third, long fourth) {
        eventsOfStep++;
        if (eventsOfStep > maxEventsOfStep) {
            throw HangDetector.abortAsHang();
        }
        EventCodec.append(log, type, first, second, third, fourth);
    }

    @Override
    public void allocated(int pfn) {
        add(EventType.ALLOCATED, pfn);
    }

    @Override
    public void tagsWritten(int pfn) {
        add(EventType.TAGS_WRITTEN, pfn);
    }

    @Override
    public void flagSet(int pfn) {
        add(EventType.FLAG_SET, pfn);
    }

    @Override
    public void tagsWrittenWithoutStorage(int pfn) {
        add(EventType.TAGS_WRITTEN_WITHOUT_STORAGE, pfn);
    }

    @Override
    public void tagsWrittenInStorage(int pfn) {
        dirtyLines.tagsWritten(pfn);
    }

    @Override
    public void dataWritten(int frame) {
        dirtyLines.dataWritten(frame);
    }

    @Override
    public void dataCleaned(int block) {
        dirtyLines.cleanData(block);
    }

    @Override
    public void tagsCleaned(int pfn) {
        dirtyLines.cleanTags(pfn);
    }

    // In the next two events, "block" is the first frame of a tag storage block. Each event also records whether the
    // cache still has dirty lines from the block's previous use.

    @Override
    public void blockReserved(int block) {
        add(EventType.BLOCK_RESERVED, block, dirtyLines.hasDirtyData(block) ? 1 : 0, 0, 0);
    }

    @Override
    public void blockReleased(int block) {
        add(EventType.BLOCK_RELEASED, block, dirtyLines.firstWithDirtyTags(block), 0, 0);
    }

    @Override
    public void mightSleep(boolean atomic) {
        add(EventType.MIGHT_SLEEP, atomic ? 1 : 0);
    }

    @Override
    public void pteWritten(int mm, int va, long was, long now) {
        add(EventType.PTE_WRITTEN, mm, va, was, now);
    }

    @Override
    public void pmdWritten(int mm, int va, long was, long now) {
        add(EventType.PMD_WRITTEN, mm, va, was, now);
    }

    @Override
    public void flushed(int mm, int first, int last, boolean devices) {
        add(EventType.FLUSHED, mm, first, last, devices ? 1 : 0);
    }

    @Override
    public void flushedLocally(int mm, int first, int last) {
        add(EventType.FLUSHED_LOCALLY, mm, first, last, 0);
    }

    // The next three events come from the other CPU of a race.

    @Override
    public void marked(int mm, int va, boolean dirty, long now) {
        // Hardware has made a PTE young, and perhaps dirty. "now" is the new PTE.
        raceEvents.add(new HardwareEvent.Marked(Va.of(va), dirty, PteCodec.isCont(now)));
        stepListener.hardwareMarks(MmId.of(mm), Va.of(va), dirty);
    }

    @Override
    public void pteValueDuringLocklessRead(int va, long pte) {
        // The other CPU is reading a contpte block without a lock. This is one of the values that the PTE had
        // meanwhile.
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.Held(Va.of(va), PteAbstraction.validTranslation(bounds, pte)));
        }
    }

    @Override
    public void readLockless(int va, long pte) {
        // The other CPU's lockless read (ptep_get_lockless) has returned this PTE.
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.ReadLockless(Va.of(va), PteAbstraction.validTranslation(bounds, pte)));
        }
    }

    public DirtyLines dirtyLines() {
        return dirtyLines;
    }

    /** Saves the dirty cache lines in a snapshot of the implementation. No other state here outlasts a step. */
    @Override
    public void save(Snapshot.Writer out) {
        dirtyLines.save(out);
    }

    @Override
    public void load(Snapshot.Reader in) {
        dirtyLines.load(in);
        // A search goes back to a snapshot between the steps that it tries, so start counting anew.
        eventsOfStep = 0;
    }
}
