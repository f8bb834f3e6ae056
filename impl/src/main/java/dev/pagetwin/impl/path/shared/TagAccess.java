package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.arch.ArchEnv;
import dev.pagetwin.impl.arch.DesignHooks;
import dev.pagetwin.impl.arch.PageFlag;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.mm.AddressSpaces;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.impl.page.PageCache;
import dev.pagetwin.impl.swap.SwapMap;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kernel services that a design's arch hooks call ({@link ArchEnv}). A <em>design</em> is the mechanism under test
 * for keeping memory tags across swap, and its <em>hooks</em> are the methods by which core mm calls it. Besides
 * forwarding to the kernel's state, this class does three things:
 *
 * <ul>
 *   <li>It tracks the buffers that the hooks allocate for saved tags, to find leaks and double frees, and makes
 *       allocations fail on request. A path permits allocations around a hook with {@link #beginAllocations}.
 *   <li>It redirects the tags of a page without tag storage to a copy that {@link TagStorage} keeps by PFN. Such tags
 *       are called <em>parked</em>.
 *   <li>It helps to simulate a lost race, in which a hook still sees a page as untagged although another task has
 *       tagged it. That stale view ends ({@code staleFlags.end()}) as soon as the hook takes a lock or writes.
 * </ul>
 */
public final class TagAccess implements ArchEnv {
    /** The garbage with which a new buffer is filled, so that reading it before writing it gives wrong tags. */
    private static final byte STALE = 0x5a;

    private final Geometry geometry;
    private final Frames frames;
    private final SwapMap swap;
    private final AddressSpaces mms;
    private final PageCache cache;
    private final TagStorage storage;
    private final StaleTagFlags staleFlags = new StaleTagFlags();

    /** The buffers from {@link #allocateTagStorage} that are not freed yet, by identity. */
    private final Set<byte[]> liveBuffers = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * The number of buffers that the design had when a snapshot (a saved state) was taken, but did not allocate again
     * when it loaded that snapshot. The design no longer knew of them, so they had leaked.
     */
    private int leakedBuffers;

    /** Whether the design has ever asked for a tag buffer. */
    private boolean hasAllocated;

    /** Scratch space for the number of buffers in a snapshot. */
    private final byte[] snapshotByte = new byte[1];

    /** Tests whether any of the given live buffers is unreachable from the design. Null if there is no such test. */
    private @Nullable Predicate<Set<byte[]>> anyLost;

    /** The failing allocations of the running hook, or null if that hook must not allocate. */
    private @Nullable FailNth injectedFailures;

    /** The allocations that were tried since {@link #beginAllocations}. */
    private int allocations;

    TagAccess(Geometry geometry, Frames frames, SwapMap swap, AddressSpaces mms, PageCache cache, TagStorage storage) {
        this.geometry = geometry;
        this.frames = frames;
        this.swap = swap;
        this.mms = mms;
        this.cache = cache;
        this.storage = storage;
    }

    /** Permits allocations until {@link #endAllocations}, and starts to count them. */
    public void beginAllocations(FailNth injected) {
        injectedFailures = injected;
        allocations = 0;
    }

    /** Forbids allocations. */
    public void endAllocations() {
        injectedFailures = null;
    }

    /** The number of allocations that were tried since the last {@link #beginAllocations}. */
    public int allocations() {
        return allocations;
    }

    @Override
    public Geometry geometry() {
        return geometry;
    }

    @Override
    public void readTags(@PfnNo int pfn, byte[] packed) {
        byte[] parked = storage.savedTags(pfn);
        if (parked == null) {
            frames.readTags(pfn, packed);
        } else {
            System.arraycopy(parked, 0, packed, 0, parked.length);
        }
    }

    @Override
    public void writeTags(@PfnNo int pfn, byte[] packed) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            frames.writeTags(pfn, packed);
        } else {
            storage.saveTags(pfn, packed);
        }
    }

    @Override
    public void zeroTags(@PfnNo int pfn) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            frames.zeroTags(pfn);
        } else {
            storage.saveTags(pfn, new byte[geometry.tagBytes()]);
        }
    }

    @Override
    public void copyTags(@PfnNo int to, @PfnNo int from) {
        staleFlags.end();
        if (storage.isParked(from) || !hasTagStorage(to)) {
            byte[] packed = new byte[geometry.tagBytes()];
            readTags(from, packed);
            writeTags(to, packed);
        } else {
            frames.copyTags(to, from);
        }
    }

    @Override
    public boolean tagged(@PfnNo int pfn) {
        return storage.tagged(pfn) && !staleFlags.readsStale(pfn);
    }

    @Override
    public void setTagged(@PfnNo int pfn) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            frames.setTagged(pfn);
        }
    }

    @Override
    public boolean tagsLocked(@PfnNo int pfn) {
        return frames.tagsLocked(pfn);
    }

    @Override
    public boolean tryTagLock(@PfnNo int pfn) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            return frames.tryTagLock(pfn);
        }
        // Without storage the flag is not used: the caller may initialise the tags unless some are saved by PFN.
        return !storage.isParked(pfn);
    }

    @Override
    public void clearTagFlags(@PfnNo int pfn) {
        staleFlags.end();
        frames.clearTagFlags(pfn);
    }

    @Override
    public void ownLockTaken() {
        staleFlags.end();
    }

    /** The tag flags as seen by a hook that has lost the race to initialise a page's tags. */
    public StaleTagFlags staleFlags() {
        return staleFlags;
    }

    @Override
    public boolean has(@PfnNo int pfn, PageFlag flag) {
        return switch (flag) {
            case LOCKED -> frames.locked(pfn);
            case DIRTY -> frames.dirty(pfn);
            case WRITEBACK -> frames.writeback(pfn);
            case SWAPBACKED -> !frames.lazyFree(pfn);
            case SWAPCACHE -> frames.inSwapCache(pfn);
            case ANON -> !belongsToShmem(pfn);
            case ANON_EXCLUSIVE -> frames.anonExclusive(pfn);
            case KSM -> frames.ksm(pfn);
            case MAPPED -> frames.folioMapcount(pfn) > 0;
            case PINNED -> frames.pincount(pfn) > 0;
            case MTE_TAGGED -> tagged(pfn);
            case MTE_LOCK -> tagged(pfn) || tagsLocked(pfn);
        };
    }

    /** Whether the page is in the shmem file's page cache, or in the swap cache for one of the file's slots. */
    private boolean belongsToShmem(@PfnNo int pfn) {
        return cache.holds(pfn) || (frames.inSwapCache(pfn) && cache.holdsSlot(frames.slot(pfn)));
    }

    @Override
    public @PfnNo int folioHead(@PfnNo int pfn) {
        return frames.head(pfn);
    }

    @Override
    public int folioPages(@PfnNo int pfn) {
        return frames.pages(pfn);
    }

    /** @throws IllegalStateException if the running hook must not sleep or cannot fail */
    @Override
    public boolean allocTagBuffer() {
        FailNth injected = injectedFailures;
        if (injected == null) {
            throw new IllegalStateException("allocates memory in a hook that must not sleep, or cannot fail");
        }
        hasAllocated = true;
        allocations++;
        return !injected.fails(allocations);
    }

    @Override
    public byte @Nullable [] allocateTagStorage() {
        if (!allocTagBuffer()) {
            return null;
        }
        byte[] buffer = new byte[geometry.tagBytes()];
        Arrays.fill(buffer, STALE);
        liveBuffers.add(buffer);
        return buffer;
    }

    /** @throws IllegalStateException if the buffer was never allocated, or is already freed */
    @Override
    public void freeTagStorage(byte[] buffer) {
        if (!liveBuffers.remove(buffer)) {
            throw new IllegalStateException("frees a tag buffer that is not allocated");
        }
        // Poison, so that a use after free reads wrong tags.
        for (int i = 0; i < buffer.length; i++) {
            buffer[i] = (byte) ~buffer[i];
        }
    }

    /**
     * Reports tag buffers that the design has lost. Without a test from {@link #findLostBuffersBy}, a buffer counts as
     * lost if it is still allocated while no slot is in use and no folio is isolated.
     */
    public void leakedTags(Consumer<String> report) {
        if (hasLostLiveBuffer() || (leakedBuffers > 0 && !anyNonPresent())) {
            report.accept("a tag buffer that was never freed");
        }
    }

    private boolean hasLostLiveBuffer() {
        if (liveBuffers.isEmpty()) {
            return false;
        }
        return anyLost == null ? !anyNonPresent() : anyLost.test(liveBuffers);
    }

    /** Sets the test of whether the design has lost any of the allocated buffers. */
    public void findLostBuffersBy(Predicate<Set<byte[]>> test) {
        anyLost = test;
    }

    /** Whether the buffer is from {@link #allocateTagStorage}, and not freed yet. */
    public boolean isAllocated(byte[] buffer) {
        return liveBuffers.contains(buffer);
    }

    /** Whether the design has ever asked for a tag buffer. */
    public boolean hasAllocated() {
        return hasAllocated;
    }

    /** Whether any frame is allocated. */
    public boolean anyResident() {
        for (int pfn = 0; pfn < geometry.frames(); pfn++) {
            if (!frames.isFree(Ids.pfn(pfn))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether a page may be swapped out or migrating, so that the design may still need saved tags: a slot is in use,
     * or a folio is isolated.
     */
    public boolean anyNonPresent() {
        for (int slot = 0; slot < geometry.slots(); slot++) {
            if (!swap.isFree(Ids.slot(slot))) {
                return true;
            }
        }
        for (int pfn = 0; pfn < geometry.frames(); pfn++) {
            if (frames.locked(Ids.pfn(pfn))) {
                return true;
            }
        }
        return false;
    }

    /** Saves the number of outstanding tag buffers, capped at 127. The arch hooks save their contents. */
    public void save(Snapshot.Writer out) {
        snapshotByte[0] = (byte) Math.min(liveBuffers.size() + leakedBuffers, Byte.MAX_VALUE);
        out.put(snapshotByte);
    }

    /** Loads the state of the arch hooks, which reallocate their tag buffers. */
    public void restore(DesignHooks design, Snapshot.Reader in) {
        in.get(snapshotByte);
        if (!liveBuffers.isEmpty()) {
            liveBuffers.clear();
        }
        beginAllocations(FailNth.NEVER);
        design.load(in.rest());
        endAllocations();
        int buffersInSnapshot = snapshotByte[0];
        leakedBuffers = Math.max(buffersInSnapshot - liveBuffers.size(), 0);
    }

    /** Whether the page has tag storage. If not, its tags are saved by PFN until it does. */
    private boolean hasTagStorage(@PfnNo int pfn) {
        return storage.hasStorage(pfn);
    }

    @Override
    public long pte(int mm, @VpnNo int va) {
        return mms.pte(mm, va);
    }

    @Override
    public boolean fileSwapped(int offset) {
        return cache.slot(offset) != Ids.NO_SLOT;
    }

    @Override
    public boolean slotFree(@SlotNo int slot) {
        return swap.isFree(slot);
    }

    @Override
    public boolean slotHasCache(@SlotNo int slot) {
        return swap.hasCache(slot);
    }
}
