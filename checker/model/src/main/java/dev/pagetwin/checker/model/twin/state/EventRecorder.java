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
import java.util.List;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Records the hardware events of one step, for {@link EventLog} to read. A {@code block} is named by its first frame.
 */
public abstract class EventRecorder implements HardwareListener {
    // A step may have a fixed number of events, plus some for each page frame and PTE of the machine.
    private static final int BASE_EVENT_LIMIT = 1_000_000;
    private static final int EVENTS_PER_PAGE_OR_PTE = 100;

    final Bounds bounds;

    final LongArrayList log = new LongArrayList();

    /** The other CPU's events. Keeping them out of {@code log} lets many repeats of a raced step share a cache key. */
    final List<HardwareEvent> raceEvents = new ArrayList<>();

    private final DirtyLines dirtyLines;

    /** A step with more events than this is taken to be in an endless loop, and is aborted before it fills the heap. */
    private final long maxEventsOfStep;

    private long eventsOfStep;

    public StepListener stepListener = StepListener.NONE;

    EventRecorder(Bounds bounds, Geometry geometry) {
        this.bounds = bounds;
        this.dirtyLines = new DirtyLines(geometry);
        long pagesAndPtes = bounds.pages() + (long) bounds.mms() * bounds.vas();
        this.maxEventsOfStep = BASE_EVENT_LIMIT + EVENTS_PER_PAGE_OR_PTE * pagesAndPtes;
    }

    public void clear() {
        log.clear();
        raceEvents.clear();
        eventsOfStep = 0;
    }

    private void add(EventType type, int argument) {
        add(type, argument, 0, 0, 0);
    }

    private void add(EventType type, int arg1, int arg2, long arg3, long arg4) {
        eventsOfStep++;
        if (eventsOfStep > maxEventsOfStep) {
            throw HangDetector.abortAsHang();
        }
        EventCodec.append(log, type, arg1, arg2, arg3, arg4);
    }

    // ---- events for the log. Unused arguments are 0.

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
        add(EventType.TAGGED_FLAG_SET, pfn);
    }

    @Override
    public void tagsWrittenWithoutStorage(int pfn) {
        add(EventType.TAGS_WRITTEN_WITHOUT_STORAGE, pfn);
    }

    // The next two events also record whether the cache still has dirty lines from the block's previous use.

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

    // ---- writes and cleaning, which only change the dirty cache lines

    /** Unlike {@link #tagsWritten}, this also reports the write of only some tags, if the page has tag storage. */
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

    public DirtyLines dirtyLines() {
        return dirtyLines;
    }

    // ---- events of the other CPU in a race

    /** Hardware has made a PTE young, and perhaps dirty. */
    @Override
    public void marked(int mm, int va, boolean dirty, long newPte) {
        raceEvents.add(new HardwareEvent.Marked(Va.of(va), dirty, PteCodec.isCont(newPte)));
        stepListener.hardwareMarks(MmId.of(mm), Va.of(va), dirty);
    }

    /** The PTE has held this value at some moment while the other CPU was reading PTEs without a lock. */
    @Override
    public void pteValueDuringLocklessRead(int va, long pte) {
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.Held(Va.of(va), PteAbstraction.validTranslation(bounds, pte)));
        }
    }

    /** The other CPU's lockless read ({@code ptep_get_lockless}) has returned this PTE. */
    @Override
    public void readLockless(int va, long pte) {
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.ReadLockless(Va.of(va), PteAbstraction.validTranslation(bounds, pte)));
        }
    }

    // ---- snapshots

    /** Only the dirty cache lines outlast a step. */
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
