package dev.pagetwin.impl;

import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.bulk.Bulk;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.impl.path.KernelPaths;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.shared.StaleTagPoison;
import dev.pagetwin.impl.path.shared.TagAccess;
import dev.pagetwin.impl.rep.RepCheck;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.RacingAccess;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The reference implementation's model of the kernel's memory management. A call such as
 * {@code kernel.reclaim.unmap(...)} executes one atomic step. Not thread-safe.
 *
 * <p>These rules hold for the arguments of all steps:
 *
 * <ul>
 *   <li>Addresses and lengths are in pages. Data values and tags are 0 to 15.
 *   <li>Any page of a folio identifies the folio.
 *   <li>An index outside the geometry throws {@link IndexOutOfBoundsException}. But if only the end of a range lies
 *       outside the address space, the step is rejected and throws nothing.
 * </ul>
 */
public final class Kernel extends KernelPaths {
    /** Pass this instead of a PFN or a slot to a step that allocates one, to make the allocation fail. */
    public static final int NONE = -1;

    /** The most tag bytes, and the most PTEs, that a snapshot may hold. */
    private static final int MAX_SNAPSHOT_ELEMENTS = 1 << 26;

    private final KernelView view;
    private final RepCheck repCheck;
    private final Snapshot.Writer writer = new Snapshot.Writer();

    /** Whether no code path is replaced. Only then may {@link #bulk()} use its optimised loops instead of the steps. */
    private final boolean hasStandardPaths;

    private @MonotonicNonNull Bulk bulk;

    public Kernel(Geometry geometry, Tuning tuning, ArchHooks design) {
        this(geometry, tuning, design, Paths.REFERENCE);
    }

    /**
     * Boots a kernel with one empty address space, number 0, and with swap enabled.
     *
     * @param design a fresh instance, which this kernel then owns
     * @param paths the code paths. A test may replace some of the standard ones, {@link Paths#REFERENCE}
     */
    public Kernel(Geometry geometry, Tuning tuning, ArchHooks design, Paths paths) {
        super(geometry, tuning, design, paths);
        view = new KernelView(core);
        repCheck = new RepCheck(core);
        hasStandardPaths = paths.isReference();
        design.attach(core.tagAccess);
        core.mms.create(0);
        design.initNewContext(0);
    }

    /** Gives free frames stale tags from now on; see {@link StaleTagPoison}. Call it before the first step. */
    public void leaveStaleTags(int highestTag) {
        core.pages.poison = new StaleTagPoison(core.geometry, core.frames, core.swap, highestTag);
    }

    // ---- whole system calls, and races

    /** Operations that run a whole system call at once, instead of step by step. Always the same instance. */
    public Bulk bulk() {
        if (bulk == null) {
            bulk = new Bulk(this, core, hasStandardPaths);
        }
        return bulk;
    }

    /**
     * Prepares another CPU's access to a page, which is to race with a step. The access happens just before one of the
     * step's reads or writes of a PTE. The exception is a lockless read with {@code beforeWrite} false: then the step
     * runs just before one of the other CPU's reads.
     *
     * @param beforeWrite true if the access happens before a write, false if before a read
     * @param number which of the writes or reads, counted from 1
     */
    public OtherCpu otherCpu(RacingAccess access, int mm, int va, boolean beforeWrite, int number) {
        return OtherCpu.of(core.mms.tables(), access, mm, Ids.vpn(va), beforeWrite, number);
    }

    // ---- inspection and test controls

    /** A live, read-only view of the state. Always the same instance. */
    public KernelView view() {
        return view;
    }

    public Geometry geometry() {
        return core.geometry;
    }

    public Tuning tuning() {
        return core.tuning;
    }

    public DesignHooks designState() {
        return core.designState;
    }

    /** Call it before the first step. */
    public void setDesignState(DesignHooks state) {
        core.designState = state;
    }

    /** Surrounds the checker's calls of the design's {@code expectedTags} and {@code get}. */
    public void watchQueries(QueryWatch ofTags, QueryWatch ofPtes) {
        view.watchQueries(ofTags, ofPtes);
    }

    /** Whether no frame, swap slot or block of tag storage is in use. An offline frame is not. */
    public boolean isEmpty() {
        for (int frame = 0; frame < core.geometry.frames(); frame++) {
            @PfnNo int pfn = Ids.pfn(frame);
            if (!core.frames.isFree(pfn) && core.frames.lock(pfn) != FolioLock.OFFLINE) {
                return false;
            }
        }
        for (int slot = 0; slot < core.geometry.slots(); slot++) {
            if (!core.swap.isFree(Ids.slot(slot))) {
                return false;
            }
        }
        return !core.storage.isAnyBlockTaken();
    }

    public TagAccess tagAccess() {
        return core.tagAccess;
    }

    /** Null removes the listener. */
    public void setListener(@Nullable HardwareListener listener) {
        core.frames.setListener(listener);
        core.mms.tables().setListener(listener);
        core.storage.setListener(listener);
    }

    /** Call it before the first step. */
    public void setFreeListener(FreeListener listener) {
        core.frames.setFreeListener(listener);
        core.swap.setFreeListener(listener);
    }

    /** Call it before the first step. */
    public void setMappingListener(MappingListener listener) {
        core.rmap = listener;
    }

    /**
     * Acts like memory pressure on tag storage: if the design has a {@code reclaim} hook, asks it to release each block
     * that holds no tags. {@code report} gets a description of each that it keeps.
     */
    public void reclaimTagStorage(Consumer<String> report) {
        core.storage.reclaimIdleBlocks(report);
    }

    // ---- consistency checks

    /**
     * Checks that the kernel's data structures agree with each other (the representation invariant):
     *
     * <ul>
     *   <li>{@code _refcount} matches the references, and {@code _mapcount} matches the page tables.
     *   <li>Swap counts match the swap entries.
     *   <li>{@code SWAP_HAS_CACHE} is set just for the slots that are in the swap cache, in the swap slot cache, or in
     *       a swap-in that bypasses the swap cache.
     *   <li>The back pointers of caches and migrations are right.
     *   <li>Free frames and slots are cleared.
     *   <li>PTEs are well formed, and migration entries refer to locked pages.
     *   <li>System calls and faults in progress have valid arguments.
     * </ul>
     *
     * <p>State that is stored only once has nothing to be compared with, and is not checked: data, tags, saved tags,
     * tag flags, dirty bits, and whether a PTE maps the right page.
     *
     * @throws RepError at the first inconsistency
     */
    public void checkRep() {
        repCheck.run();
    }

    /**
     * The part of {@link #checkRep} for the counters that are kept only for speed, such as the number of PMD mappings.
     * {@link #snapshot} omits these counters, and {@link #restore} computes them anew.
     */
    public void checkCounts() {
        repCheck.checkCounts();
    }

    // ---- snapshots

    /**
     * Whether {@link #snapshot} is supported: the design can save its state, and there are at most 2^26 tag bytes
     * and 2^26 PTEs. A snapshot stores every value, so a larger snapshot would be too slow.
     */
    public boolean canSnapshot() {
        return core.designState.canSave() && !isTooLargeForSnapshot();
    }

    private boolean isTooLargeForSnapshot() {
        Geometry geometry = core.geometry;
        long tagBytes = (long) geometry.frames() * geometry.tagBytes();
        long ptes = (long) geometry.mms() * geometry.vas();
        return tagBytes > MAX_SNAPSHOT_ELEMENTS || ptes > MAX_SNAPSHOT_ELEMENTS;
    }

    /**
     * Captures the exact state, including the state of the design.
     *
     * @throws UnsupportedOperationException unless {@link #canSnapshot}
     */
    public Snapshot snapshot() {
        save();
        return writer.take();
    }

    /**
     * Like {@link #snapshot()}, but returns {@code earlier} itself if the state equals it, which avoids a new copy.
     *
     * @throws UnsupportedOperationException unless {@link #canSnapshot}
     */
    public Snapshot snapshot(Snapshot earlier) {
        save();
        return writer.take(earlier);
    }

    /**
     * Whether {@link #snapshot} would equal the given snapshot.
     *
     * @throws UnsupportedOperationException unless {@link #canSnapshot}
     */
    public boolean isAt(Snapshot snapshot) {
        // snapshot(earlier) returns the very same object if the state equals it.
        return snapshot(snapshot) == snapshot;
    }

    private void save() {
        // A design that cannot save its state throws its own exception below, whatever the size.
        if (core.designState.canSave() && isTooLargeForSnapshot()) {
            throw new UnsupportedOperationException("the kernel is too large for a snapshot");
        }
        long[] designState = core.designState.save();
        core.frames.save(writer);
        core.swap.save(writer);
        core.cache.save(writer);
        core.mms.save(writer);
        core.calls.save(writer);
        core.storage.save(writer);
        if (core.pages.poison != null) {
            core.pages.poison.save(writer);
        }
        core.tagAccess.buffers().save(writer);
        writer.put(designState);
    }

    /**
     * Restores a snapshot of this kernel, or of another kernel with the same geometry, design and kind of listener.
     */
    public void restore(Snapshot snapshot) {
        Snapshot.Reader reader = new Snapshot.Reader(snapshot);
        core.frames.load(reader);
        core.swap.load(reader);
        core.cache.load(reader);
        core.mms.load(reader);
        core.calls.load(reader);
        core.storage.load(reader);
        if (core.pages.poison != null) {
            core.pages.poison.load(reader);
        }
        // The buffers also load the design's state, because the design allocates its tag buffers again as it loads.
        core.tagAccess.buffers().restore(core.designState, reader);
    }
}
