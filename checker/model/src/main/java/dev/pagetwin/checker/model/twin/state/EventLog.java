package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.monitor.Agent;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Records the hardware events of one step, such as PTE writes, TLB flushes and tag writes. The kernel reports them
 * through {@link HardwareListener}, and the monitors (the rules about such events) judge them after the step.
 *
 * <p>For speed, an event is stored as five numbers: its type and four arguments. Only {@link #decode()} turns these
 * into {@link HardwareEvent} objects. Many steps have the same numbers, so an exhaustive search uses them as a cache
 * key, and decodes and judges each distinct log once.
 *
 * <p>Two kinds of block occur here. A <i>contpte block</i> is an aligned group of PTEs that arm64 can <i>fold</i> into
 * one TLB entry. A <i>storage block</i> is a group of frames that holds either the tags of other pages or data, on a
 * machine with <i>dynamic tag storage</i>. In a <i>race</i>, a second simulated CPU accesses a page or reads a PTE in
 * the middle of the step.
 */
public final class EventLog implements HardwareListener {
    /** The types of event, each with its arguments. Booleans are 0 or 1, and unused arguments are 0. */
    private enum EventType {
        /** A frame was allocated: PFN. */
        ALLOCATED,
        /** All tags of a page were written: PFN. */
        TAGS_WRITTEN,
        /** {@code PG_mte_tagged} was set: PFN. */
        FLAG_SET,
        /** Tags were written for a page that has no storage block reserved: PFN. */
        TAGS_WRITTEN_WITHOUT_STORAGE,
        /** A storage block begins to hold tags: its first PFN, and whether dirty data of it is still cached. */
        BLOCK_RESERVED,
        /** A storage block is free for data: its first PFN, and a page whose dirty tags are still cached, or -1. */
        BLOCK_RELEASED,
        /** The kernel has called {@code might_sleep}: whether it was in atomic context. */
        MIGHT_SLEEP,
        /** A PTE was written: mm, virtual page, old PTE, new PTE. */
        PTE_WRITTEN,
        /** A PMD was written: mm, first virtual page, old value, new value. */
        PMD_WRITTEN,
        /** A TLB flush on all CPUs: mm, first and last virtual page, and whether devices were flushed too. */
        FLUSHED,
        /** A TLB flush that leaves out the other CPU: mm, first and last virtual page. */
        FLUSHED_LOCALLY
    }

    /** An event is its type and four arguments. */
    private static final int EVENT_WORDS = 5;

    // A step may have a fixed number of events, plus some for each page frame and PTE of the machine.
    private static final int BASE_EVENT_LIMIT = 1_000_000;
    private static final int EVENTS_PER_PAGE_OR_PTE = 100;

    /** An <i>agent</i> is something with a TLB: this CPU, the other CPU, or a device. */
    private static final Set<Agent> ALL_AGENTS = Set.of(Agent.values());

    private static final Set<Agent> ALL_CPUS = Set.of(Agent.CPU, Agent.OTHER_CPU);
    private static final Set<Agent> ALL_BUT_OTHER_CPU = Set.of(Agent.CPU, Agent.DEVICE);

    private final Bounds bounds;

    /** Reads the kernel's current PTEs, for the state of contpte blocks after the step. */
    private final Abstraction abstraction;

    /** The dirty cache lines of dynamic tag storage. Writes and cache cleaning only update this, and are not logged. */
    private final DirtyLines dirtyLines;

    /** The step's events in their order, as {@link #EVENT_WORDS} numbers each. */
    private final LongArrayList log = new LongArrayList();

    /**
     * What the other CPU did during the step. These events are kept out of {@link #log}. A search tries the same race
     * at many moments, and the log should be the same cache key for all of them.
     */
    private final List<HardwareEvent> raceEvents = new ArrayList<>();

    /** A step with more events than this is taken to be in an endless loop, and is aborted before it fills the heap. */
    private final long maxEventsOfStep;

    /** The number of events since the step began or a snapshot was loaded, to compare with the limit. */
    private long eventsOfStep;

    /** Is told when hardware updates a PTE for another CPU. */
    public StepListener stepListener = StepListener.NONE;

    public EventLog(Bounds bounds, Geometry geometry, Abstraction abstraction) {
        this.bounds = bounds;
        this.abstraction = abstraction;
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
        return log.size() / EVENT_WORDS;
    }

    public boolean isEmpty() {
        return log.isEmpty();
    }

    public List<HardwareEvent> raceEvents() {
        return raceEvents;
    }

    /** The events of another CPU, and then those of {@link #decode()}. */
    public List<HardwareEvent> all() {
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
        List<HardwareEvent> blocks = new ArrayList<>();
        Set<Integer> blocksSeen = new HashSet<>();
        for (int at = 0; at < log.size(); at += EVENT_WORDS) {
            HardwareEvent event = decodeEventAt(at);
            events.add(event);
            // An event for several pages is the write of a PMD, which belongs to no contpte block.
            if (abstraction.folds() && event instanceof HardwareEvent.PteWritten written && written.pages() == 1) {
                boolean isFirstWriteToBlock = blocksSeen.add(blockNumber(written));
                // The block is null too if its process has exited.
                HardwareEvent block = isFirstWriteToBlock ? abstraction.block(written) : null;
                if (block != null) {
                    blocks.add(block);
                }
            }
        }
        events.addAll(blocks);
        return events;
    }

    /** A number that identifies the contpte block of a written PTE among the blocks of all processes. */
    private int blockNumber(HardwareEvent.PteWritten written) {
        // Round down to the start of the block, whose size is a power of two.
        int firstVa = written.va().index() & ~(bounds.contPtes() - 1);
        return written.mm().index() * bounds.vas() + firstVa;
    }

    /** Hardware's update of a young or dirty bit for another CPU's access, or null if there was none. */
    public HardwareEvent.@Nullable Marked mark() {
        return !raceEvents.isEmpty() && raceEvents.get(0) instanceof HardwareEvent.Marked mark ? mark : null;
    }

    /** A write to a PTE, with the PTE's earlier value. */
    record PteWrite(MmId mm, Va va, long was) {}

    /** The step's writes to PTEs, in their order. */
    public List<PteWrite> pteWrites() {
        List<PteWrite> writes = new ArrayList<>();
        for (int at = 0; at < log.size(); at += EVENT_WORDS) {
            if (log.get(at) == EventType.PTE_WRITTEN.ordinal()) {
                MmId mm = MmId.of((int) log.get(at + 1));
                Va va = Va.of((int) log.get(at + 2));
                long oldPte = log.get(at + 3);
                writes.add(new PteWrite(mm, va, oldPte));
            }
        }
        return writes;
    }

    /** Appends to a cache key everything that {@link #decode()} depends on. */
    public void appendTo(LongArrayList key) {
        key.add(log.size());
        key.addAll(log);
        // If the implementation folds PTEs, decode() also reads the contpte block around each written PTE.
        for (int at = 0; abstraction.folds() && at < log.size(); at += EVENT_WORDS) {
            if (log.get(at) == EventType.PTE_WRITTEN.ordinal()) {
                int mm = (int) log.get(at + 1);
                int va = (int) log.get(at + 2);
                abstraction.appendBlock(mm, va, key);
            }
        }
    }

    /** Decodes the event that begins at this index of the log. {@link EventType} lists its four arguments. */
    private HardwareEvent decodeEventAt(int at) {
        int first = (int) log.get(at + 1);
        int second = (int) log.get(at + 2);
        long third = log.get(at + 3);
        long fourth = log.get(at + 4);
        EventType type = EventType.values()[(int) log.get(at)];
        return switch (type) {
            case ALLOCATED -> new HardwareEvent.Allocated(Pfn.of(first));
            case TAGS_WRITTEN -> new HardwareEvent.TagsWritten(Pfn.of(first));
            case FLAG_SET -> new HardwareEvent.FlagSet(Pfn.of(first));
            case TAGS_WRITTEN_WITHOUT_STORAGE -> new HardwareEvent.TagsWrittenWithoutStorage(Pfn.of(first));
            case BLOCK_RESERVED -> {
                boolean hasDirtyData = second == 1;
                yield new HardwareEvent.BlockReserved(Pfn.of(first), hasDirtyData);
            }
            case BLOCK_RELEASED -> {
                Pfn pageWithDirtyTags = Abstraction.pfnOrNull(second);
                yield new HardwareEvent.BlockReleased(Pfn.of(first), pageWithDirtyTags);
            }
            case MIGHT_SLEEP -> new HardwareEvent.MightSleep(/* atomic= */ first == 1);
            case PTE_WRITTEN, PMD_WRITTEN -> {
                int pages = type == EventType.PMD_WRITTEN ? 1 << bounds.order() : 1;
                // A translation is a decoded PTE, and is null if the PTE is invalid.
                HardwareEvent.Translation before = Abstraction.translation(bounds, third);
                HardwareEvent.Translation after = Abstraction.translation(bounds, fourth);
                yield new HardwareEvent.PteWritten(MmId.of(first), Va.of(second), pages, before, after);
            }
            case FLUSHED -> {
                boolean reachesDevices = fourth == 1;
                yield flush(first, second, (int) third, reachesDevices ? ALL_AGENTS : ALL_CPUS);
            }
            case FLUSHED_LOCALLY -> flush(first, second, (int) third, ALL_BUT_OTHER_CPU);
        };
    }

    /** A flush of a range of addresses from the TLBs of these agents. */
    private static HardwareEvent flush(int mm, int firstVa, int lastVa, Set<Agent> agents) {
        return new HardwareEvent.Flushed(MmId.of(mm), Va.of(firstVa), Va.of(lastVa), agents);
    }

    private void add(EventType type, int argument) {
        add(type, argument, 0, 0, 0);
    }

    /** Appends an event to the log, or aborts the step if it has had too many. */
    private void add(EventType type, int first, int second, long third, long fourth) {
        if (++eventsOfStep > maxEventsOfStep) {
            throw HangDetector.hang();
        }
        log.add(type.ordinal());
        log.add(first);
        log.add(second);
        log.add(third);
        log.add(fourth);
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
    public void held(int va, long pte) {
        // The PTE had this value at some time while a lockless reader was reading its contpte block.
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.Held(Va.of(va), Abstraction.validTranslation(bounds, pte)));
        }
    }

    @Override
    public void readLockless(int va, long pte) {
        // The lockless reader has returned this PTE.
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.ReadLockless(Va.of(va), Abstraction.validTranslation(bounds, pte)));
        }
    }

    public DirtyLines dirtyLines() {
        return dirtyLines;
    }

    /** Saves the dirty cache lines in the kernel's snapshot. They are the only state here that outlasts a step. */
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
