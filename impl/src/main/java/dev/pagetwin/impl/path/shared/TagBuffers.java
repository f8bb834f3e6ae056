package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Holdings;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Allocates the buffers in which a design saves memory tags, and finds leaks and double frees.
 *
 * <p>A hook may allocate only if the kernel calls it between {@link #beginAllocations} and {@link #endAllocations}.
 */
public final class TagBuffers implements Holdings {
    /** The garbage with which a new buffer is filled, so that reading it before writing it gives wrong tags. */
    private static final byte UNINITIALISED_BYTE = 0x5a;

    private final Geometry geometry;
    private final Frames frames;
    private final SwapMap swap;

    private final Set<byte[]> liveBuffers = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * The buffers that had leaked before the current snapshot was saved: those that it counts, less those that the
     * design allocates again as it loads.
     */
    private int leakedBeforeSnapshot;

    private final byte[] snapshotByte = new byte[1];

    /** Tests whether the design has lost its reference to one of the live buffers. */
    private @Nullable Predicate<Set<byte[]>> lostBufferTest;

    /** Which allocations of the running hook are made to fail. Null while allocations are forbidden. */
    private @Nullable FailNth injectedFailures;

    /** The allocations tried since {@code beginAllocations}. */
    private int allocations;

    TagBuffers(Geometry geometry, Frames frames, SwapMap swap) {
        this.geometry = geometry;
        this.frames = frames;
        this.swap = swap;
    }

    // ---- allocation

    void beginAllocations(FailNth injected) {
        injectedFailures = injected;
        allocations = 0;
    }

    void endAllocations() {
        injectedFailures = null;
    }

    /** Counts those tried since the last {@code beginAllocations}. */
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

    public boolean isAllocated(byte[] buffer) {
        return liveBuffers.contains(buffer);
    }

    // ---- leaks

    public void reportLeaks(Consumer<String> report) {
        if (hasLostLiveBuffer() || hasLeakedBeforeSnapshot()) {
            report.accept("a tag buffer that was never freed");
        }
    }

    @Override
    public void listHoldings(BiConsumer<String, String> out) {
        if (!liveBuffers.isEmpty()) {
            out.accept("tag buffer", liveBuffers.size() + " allocated");
        }
    }

    /** Without a {@link #lostBufferTest}, a live buffer counts as leaked once no page can need saved tags any more. */
    private boolean hasLostLiveBuffer() {
        if (liveBuffers.isEmpty()) {
            return false;
        }
        return lostBufferTest == null ? !mayNeedSavedTags() : lostBufferTest.test(liveBuffers);
    }

    private boolean hasLeakedBeforeSnapshot() {
        return leakedBeforeSnapshot > 0 && !mayNeedSavedTags();
    }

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
