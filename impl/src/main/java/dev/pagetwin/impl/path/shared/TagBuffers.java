package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.FolioLock;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Allocates the buffers in which a design saves memory tags, and finds leaks and double frees. A <em>design</em> is the
 * mechanism under test for keeping tags across swap, and its <em>hooks</em> are the methods by which core mm calls it.
 *
 * <p>For example, before a page is written to swap, a hook takes a buffer from {@link #allocate} and fills it with the
 * page's tags. If no later hook passes that buffer to {@link #free}, {@link #reportLeaks} reports it.
 *
 * <p>A hook may allocate only if the kernel calls it between {@link #beginAllocations} and {@link #endAllocations}.
 */
public final class TagBuffers {
    /** The garbage with which a new buffer is filled, so that reading it before writing it gives wrong tags. */
    private static final byte UNINITIALISED_BYTE = 0x5a;

    private final Geometry geometry;
    private final Frames frames;
    private final SwapMap swap;

    /** The buffers that are allocated and not freed yet, by identity. */
    private final Set<byte[]> liveBuffers = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * The number of buffers that had already leaked when the checker saved the current <em>snapshot</em>, a copy of the
     * kernel's state to which it can return. For example, a snapshot records that 3 buffers were allocated. When the
     * design loads the snapshot, it allocates again the 2 buffers that it knows of. So 1 buffer had leaked.
     */
    private int leakedBeforeSnapshot;

    /** Scratch space for the number of buffers in a snapshot. */
    private final byte[] snapshotByte = new byte[1];

    /**
     * Tests whether the design has lost its reference to one of the given live buffers. Null if
     * {@link #findLostBuffersBy} has not been called.
     */
    private @Nullable Predicate<Set<byte[]>> lostBufferTest;

    /** Which allocations of the running hook are made to fail. Null while allocations are forbidden. */
    private @Nullable FailNth injectedFailures;

    /** The number of allocations that were tried since {@link #beginAllocations}. */
    private int allocations;

    TagBuffers(Geometry geometry, Frames frames, SwapMap swap) {
        this.geometry = geometry;
        this.frames = frames;
        this.swap = swap;
    }

    // ---- allocation

    /** Permits allocations until {@link #endAllocations}, and counts them. {@code injected} says which are to fail. */
    void beginAllocations(FailNth injected) {
        injectedFailures = injected;
        allocations = 0;
    }

    /** Forbids allocations. */
    void endAllocations() {
        injectedFailures = null;
    }

    /** The number of allocations that were tried since the last {@link #beginAllocations}. */
    public int allocations() {
        return allocations;
    }

    /**
     * Counts an allocation by the running hook, and returns false if it is made to fail. Allocates nothing itself.
     *
     * @throws IllegalStateException if the running hook was not permitted to allocate by {@link #beginAllocations}
     */
    boolean tryAllocation() {
        FailNth injected = injectedFailures;
        if (injected == null) {
            throw new IllegalStateException("allocates memory in a hook that must not sleep, or cannot fail");
        }
        allocations++;
        return !injected.fails(allocations);
    }

    /** A new buffer for the saved tags of one page, or null if the allocation is made to fail. */
    byte @Nullable [] allocate() {
        if (!tryAllocation()) {
            return null;
        }
        byte[] buffer = new byte[geometry.tagBytes()];
        Arrays.fill(buffer, UNINITIALISED_BYTE);
        liveBuffers.add(buffer);
        return buffer;
    }

    /** @throws IllegalStateException if the buffer was never allocated, or is already freed */
    void free(byte[] buffer) {
        if (!liveBuffers.remove(buffer)) {
            throw new IllegalStateException("frees a tag buffer that is not allocated");
        }
        // Poison, so that a use after free reads wrong tags.
        for (int i = 0; i < buffer.length; i++) {
            buffer[i] = (byte) ~buffer[i];
        }
    }

    /** Whether the buffer is from {@link #allocate}, and not freed yet. */
    public boolean isAllocated(byte[] buffer) {
        return liveBuffers.contains(buffer);
    }

    // ---- leaks

    /** Passes a message to {@code report} if the design has leaked a tag buffer. */
    public void reportLeaks(Consumer<String> report) {
        if (hasLostLiveBuffer() || hasLeakedBeforeSnapshot()) {
            report.accept("a tag buffer that was never freed");
        }
    }

    /**
     * Whether the design has leaked a buffer of {@link #liveBuffers}. {@link #lostBufferTest} decides that, if it is
     * set. Otherwise a live buffer counts as leaked once no page can need saved tags any more.
     */
    private boolean hasLostLiveBuffer() {
        if (liveBuffers.isEmpty()) {
            return false;
        }
        return lostBufferTest == null ? !mayNeedSavedTags() : lostBufferTest.test(liveBuffers);
    }

    /** Whether a buffer had leaked when the current snapshot was saved, and no page can need saved tags now. */
    private boolean hasLeakedBeforeSnapshot() {
        return leakedBeforeSnapshot > 0 && !mayNeedSavedTags();
    }

    /** Sets the test of whether the design has lost any of the allocated buffers. */
    public void findLostBuffersBy(Predicate<Set<byte[]>> test) {
        lostBufferTest = test;
    }

    /**
     * Whether any page may still need saved tags, because it is swapped out or migrating. The test is cautious: it is
     * true if any swap slot is in use, or if any folio is locked, as it is during reclaim and migration.
     */
    public boolean mayNeedSavedTags() {
        for (int slot = 0; slot < geometry.slots(); slot++) {
            if (!swap.isFree(Ids.slot(slot))) {
                return true;
            }
        }
        for (int pfn = 0; pfn < geometry.frames(); pfn++) {
            if (frames.locked(Ids.pfn(pfn)) && frames.lock(Ids.pfn(pfn)) != FolioLock.OFFLINE) {
                return true;
            }
        }
        return false;
    }

    // ---- snapshots

    /**
     * Writes the number of buffers that were never freed, at most 127, to a snapshot. The design saves their contents.
     */
    public void save(Snapshot.Writer out) {
        snapshotByte[0] = (byte) Math.min(liveBuffers.size() + leakedBeforeSnapshot, Byte.MAX_VALUE);
        out.put(snapshotByte);
    }

    /**
     * Returns to a snapshot: forgets all buffers, and lets the design load its state and allocate its buffers again.
     * Buffers that the snapshot counts but the design does not allocate are recorded as leaked.
     */
    public void restore(DesignHooks design, Snapshot.Reader in) {
        in.get(snapshotByte);
        if (!liveBuffers.isEmpty()) {
            liveBuffers.clear();
        }
        beginAllocations(FailNth.NEVER);
        design.load(in.rest());
        endAllocations();
        int buffersInSnapshot = snapshotByte[0];
        leakedBeforeSnapshot = Math.max(buffersInSnapshot - liveBuffers.size(), 0);
    }
}
