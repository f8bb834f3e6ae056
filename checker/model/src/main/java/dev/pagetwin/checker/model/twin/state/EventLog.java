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
 * The hardware events of one step, as numbers. Many steps have the same log, so an exhaustive search decodes and judges
 * it once.
 */
public final class EventLog implements HardwareListener {
    private enum EventType {
        ALLOCATED,
        TAGS_WRITTEN,
        FLAG_SET,
        TAGS_WRITTEN_WITHOUT_STORAGE,
        BLOCK_RESERVED,
        BLOCK_RELEASED,
        MIGHT_SLEEP,
        PTE_WRITTEN,
        PMD_WRITTEN,
        FLUSHED,
        FLUSHED_LOCALLY
    }

    /** An event is its type and four arguments. */
    private static final int EVENT_WORDS = 5;

    private static final Set<Agent> ALL_AGENTS = Set.of(Agent.values());

    private final Bounds bounds;
    private final Abstraction abstraction;
    private final DirtyLines dirtyLines;
    private final LongArrayList log = new LongArrayList();

    /** What another CPU did. These events differ for each moment of a race, while the log seldom does. */
    private final List<HardwareEvent> raceEvents = new ArrayList<>();

    /** A step with more events is in an endless loop, which would else fill the heap. */
    private final long maxEventsOfStep;

    private long eventsOfStep;

    public StepListener stepListener = StepListener.NONE;

    public EventLog(Bounds bounds, Geometry geometry, Abstraction abstraction) {
        this.bounds = bounds;
        this.abstraction = abstraction;
        this.dirtyLines = new DirtyLines(geometry);
        this.maxEventsOfStep = 1_000_000 + 100 * (bounds.pages() + (long) bounds.mms() * bounds.vas());
    }

    public void clear() {
        log.clear();
        raceEvents.clear();
        eventsOfStep = 0;
    }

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

    /** The events in order, then the current state of each contpte block that they wrote. */
    public List<HardwareEvent> decode() {
        List<HardwareEvent> events = new ArrayList<>();
        List<HardwareEvent> blocks = new ArrayList<>();
        Set<Integer> blocksSeen = new HashSet<>();
        for (int at = 0; at < log.size(); at += EVENT_WORDS) {
            HardwareEvent event = decode(at);
            events.add(event);
            if (abstraction.folds()
                    && event instanceof HardwareEvent.PteWritten written
                    && written.pages() == 1
                    && blocksSeen.add(
                            written.mm().index() * bounds.vas() + (written.va().index() & -bounds.contPtes()))) {
                HardwareEvent block = abstraction.block(written);
                if (block != null) {
                    blocks.add(block);
                }
            }
        }
        events.addAll(blocks);
        return events;
    }

    /** The hardware update for another CPU's access, or null if there was none. */
    public HardwareEvent.@Nullable Marked mark() {
        return !raceEvents.isEmpty() && raceEvents.get(0) instanceof HardwareEvent.Marked mark ? mark : null;
    }

    /** A write to a PTE, with the PTE's earlier value. */
    record PteWrite(MmId mm, Va va, long was) {}

    public List<PteWrite> pteWrites() {
        List<PteWrite> writes = new ArrayList<>();
        for (int at = 0; at < log.size(); at += EVENT_WORDS) {
            if (log.get(at) == EventType.PTE_WRITTEN.ordinal()) {
                writes.add(new PteWrite(MmId.of((int) log.get(at + 1)), Va.of((int) log.get(at + 2)), log.get(at + 3)));
            }
        }
        return writes;
    }

    /** Appends all that {@link #decode()} depends on. */
    public void appendTo(LongArrayList key) {
        key.add(log.size());
        key.addAll(log);
        for (int at = 0; abstraction.folds() && at < log.size(); at += EVENT_WORDS) {
            if (log.get(at) == EventType.PTE_WRITTEN.ordinal()) {
                abstraction.appendBlock((int) log.get(at + 1), (int) log.get(at + 2), key);
            }
        }
    }

    private HardwareEvent decode(int at) {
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
            case BLOCK_RESERVED -> new HardwareEvent.BlockReserved(Pfn.of(first), second == 1);
            case BLOCK_RELEASED -> new HardwareEvent.BlockReleased(Pfn.of(first), second < 0 ? null : Pfn.of(second));
            case MIGHT_SLEEP -> new HardwareEvent.MightSleep(first == 1);
            case PTE_WRITTEN, PMD_WRITTEN ->
                new HardwareEvent.PteWritten(
                        MmId.of(first),
                        Va.of(second),
                        type == EventType.PMD_WRITTEN ? 1 << bounds.order() : 1,
                        Abstraction.translation(bounds, third),
                        Abstraction.translation(bounds, fourth));
            case FLUSHED ->
                new HardwareEvent.Flushed(
                        MmId.of(first),
                        Va.of(second),
                        Va.of((int) third),
                        fourth == 1 ? ALL_AGENTS : Set.of(Agent.CPU, Agent.OTHER_CPU));
            case FLUSHED_LOCALLY ->
                new HardwareEvent.Flushed(
                        MmId.of(first), Va.of(second), Va.of((int) third), Set.of(Agent.CPU, Agent.DEVICE));
        };
    }

    private void add(EventType type, int argument) {
        add(type, argument, 0, 0, 0);
    }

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

    @Override
    public void marked(int mm, int va, boolean dirty, long now) {
        raceEvents.add(new HardwareEvent.Marked(Va.of(va), dirty, PteCodec.isCont(now)));
        stepListener.hardwareMarks(MmId.of(mm), Va.of(va), dirty);
    }

    @Override
    public void held(int va, long pte) {
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.Held(Va.of(va), Abstraction.validTranslation(bounds, pte)));
        }
    }

    @Override
    public void readLockless(int va, long pte) {
        if (PteCodec.isValid(pte)) {
            raceEvents.add(new HardwareEvent.ReadLockless(Va.of(va), Abstraction.validTranslation(bounds, pte)));
        }
    }

    public DirtyLines dirtyLines() {
        return dirtyLines;
    }

    @Override
    public void save(Snapshot.Writer out) {
        dirtyLines.save(out);
    }

    @Override
    public void load(Snapshot.Reader in) {
        dirtyLines.load(in);
        eventsOfStep = 0;
    }
}
