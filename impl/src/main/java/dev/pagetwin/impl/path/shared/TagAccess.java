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
 *       allocations fail on request. A hook may allocate only if its caller has put the call between
 *       {@link #beginAllocations} and {@link #endAllocations}.
 *   <li>It handles pages that have no <em>tag storage</em> yet, which is the memory in which hardware keeps a page's
 *       tags. The tags of such a page are <em>parked</em>: {@link TagStorage} keeps them in a table, by PFN, until the
 *       page gets its storage.
 *   <li>It helps to simulate a race in which two tasks initialise the tags of one page. The hook of the slower task has
 *       a <em>stale view</em>: {@link #tagged} tells it that the page is untagged, although the other task has tagged
 *       the page. The hook sees the truth again once it takes a lock or writes. That is why each such method here calls
 *       {@code staleFlags.end()}.
 * </ul>
 *
 * <p>For example, the hook that runs before a page is written to swap may call {@link #tagged}, take a buffer from
 * {@link #allocateTagStorage}, and fill it with {@link #readTags}. If no later hook passes that buffer to
 * {@link #freeTagStorage}, {@link #leakedTags} reports it.
 */
public final class TagAccess implements ArchEnv {
    /** The garbage with which a new buffer is filled, so that reading it before writing it gives wrong tags. */
    private static final byte UNINITIALISED_BYTE = 0x5a;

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
     * The number of buffers that had already leaked when the checker saved the current <em>snapshot</em>, a copy of the
     * kernel's state to which it can return. For example, a snapshot records that 3 buffers were allocated. When the
     * design loads the snapshot, it allocates again the 2 buffers that it knows of. So 1 buffer had leaked.
     */
    private int leakedBuffers;

    /** Whether the design has ever asked for a tag buffer. */
    private boolean hasAllocated;

    /** Scratch space for the number of buffers in a snapshot. */
    private final byte[] snapshotByte = new byte[1];

    /**
     * Returns true if the design no longer has a reference to one of the given buffers. Null until
     * {@link #findLostBuffersBy} sets it.
     */
    private @Nullable Predicate<Set<byte[]>> lostBufferTest;

    /** Which allocations of the running hook are made to fail. Null while allocations are forbidden. */
    private @Nullable FailNth injectedFailures;

    /** The number of allocations that were tried since {@link #beginAllocations}. */
    private int allocations;

    TagAccess(Geometry geometry, Frames frames, SwapMap swap, AddressSpaces mms, PageCache cache, TagStorage storage) {
        this.geometry = geometry;
        this.frames = frames;
        this.swap = swap;
        this.mms = mms;
        this.cache = cache;
        this.storage = storage;
    }

    /** Permits allocations until {@link #endAllocations}, and counts them. {@code injected} says which are to fail. */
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

    /**
     * Reads the page's tags into {@code packed}, two tags to a byte. These are the parked tags if there are any, or
     * else the tags in the frame.
     */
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
            // Park the tags.
            storage.saveTags(pfn, packed);
        }
    }

    @Override
    public void zeroTags(@PfnNo int pfn) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            frames.zeroTags(pfn);
        } else {
            // Park tags that are all zero.
            storage.saveTags(pfn, new byte[geometry.tagBytes()]);
        }
    }

    @Override
    public void copyTags(@PfnNo int to, @PfnNo int from) {
        staleFlags.end();
        // A direct copy between the frames works only if neither side uses parked tags.
        if (storage.isParked(from) || !hasTagStorage(to)) {
            byte[] packed = new byte[geometry.tagBytes()];
            readTags(from, packed);
            writeTags(to, packed);
        } else {
            frames.copyTags(to, from);
        }
    }

    /** Whether the page has initialised tags ({@code PG_mte_tagged}), as the running hook sees it. */
    @Override
    public boolean tagged(@PfnNo int pfn) {
        return storage.tagged(pfn) && !staleFlags.readsStale(pfn);
    }

    /**
     * Sets {@code PG_mte_tagged}. A page without tag storage does not use the flag: it counts as tagged if it has
     * parked tags.
     */
    @Override
    public void setTagged(@PfnNo int pfn) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            frames.setTagged(pfn);
        }
    }

    /** Whether a task is in the middle of initialising the page's tags. */
    @Override
    public boolean tagsLocked(@PfnNo int pfn) {
        return frames.tagsLocked(pfn);
    }

    /** {@code try_page_mte_tagging}: returns true if the caller has won the right to initialise the page's tags. */
    @Override
    public boolean tryTagLock(@PfnNo int pfn) {
        staleFlags.end();
        if (hasTagStorage(pfn)) {
            return frames.tryTagLock(pfn);
        }
        // A page without tag storage does not use PG_mte_lock. The caller wins unless the page has parked tags already.
        return !storage.isParked(pfn);
    }

    @Override
    public void clearTagFlags(@PfnNo int pfn) {
        staleFlags.end();
        frames.clearTagFlags(pfn);
    }

    /** Called by a hook that has taken a lock of the design's own, which ends the stale view as any lock does. */
    @Override
    public void ownLockTaken() {
        staleFlags.end();
    }

    /** The object through which the kernel runs a hook with the stale view of a page. */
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
            // In Linux PG_mte_lock stays set after the initialisation, so a tagged page has it too.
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

    /**
     * Counts an allocation by the running hook, and returns false if it is made to fail. Allocates nothing itself.
     *
     * @throws IllegalStateException if the running hook was not permitted to allocate by {@link #beginAllocations}
     */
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

    /**
     * {@code mte_allocate_tag_storage}: a new buffer for the saved tags of one page, or null if the allocation is made
     * to fail. Despite the name, which is Linux's, this is not the hardware's tag storage.
     */
    @Override
    public byte @Nullable [] allocateTagStorage() {
        if (!allocTagBuffer()) {
            return null;
        }
        byte[] buffer = new byte[geometry.tagBytes()];
        Arrays.fill(buffer, UNINITIALISED_BYTE);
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

    /** Passes a message to {@code report} if the design has leaked a tag buffer. */
    public void leakedTags(Consumer<String> report) {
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
        return leakedBuffers > 0 && !mayNeedSavedTags();
    }

    /** Sets the test of whether the design has lost any of the allocated buffers. */
    public void findLostBuffersBy(Predicate<Set<byte[]>> test) {
        lostBufferTest = test;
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
            if (frames.locked(Ids.pfn(pfn))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Writes the number of buffers that were never freed, at most 127, to a snapshot. The design saves their contents.
     */
    public void save(Snapshot.Writer out) {
        snapshotByte[0] = (byte) Math.min(liveBuffers.size() + leakedBuffers, Byte.MAX_VALUE);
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
        leakedBuffers = Math.max(buffersInSnapshot - liveBuffers.size(), 0);
    }

    /** Whether the page has tag storage. If not, tags that are written to it are parked. */
    private boolean hasTagStorage(@PfnNo int pfn) {
        return storage.hasStorage(pfn);
    }

    @Override
    public long pte(int mm, @VpnNo int va) {
        return mms.pte(mm, va);
    }

    /** Whether the page at this offset of the shmem file is swapped out. */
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
