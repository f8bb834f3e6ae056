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

/** Implements the kernel services available to the arch hooks. */
public final class TagAccess implements ArchEnv {
    /** What an earlier owner has left in a new buffer. */
    private static final byte STALE = 0x5a;

    private final Geometry geometry;
    private final Frames frames;
    private final SwapMap swap;
    private final AddressSpaces mms;
    private final PageCache cache;
    private final TagStorage storage;
    private final StaleTagFlags staleFlags = new StaleTagFlags();
    private final Set<byte[]> taken = Collections.newSetFromMap(new IdentityHashMap<>());
    /** The number of leaked tag buffers: counted in a snapshot, but not reallocated when it was loaded. */
    private int leakedBuffers;

    private boolean hasAllocated;

    private final byte[] held = new byte[1];
    private @Nullable Predicate<Set<byte[]>> anyLost;

    /** The failing allocations of the running hook, or null if that hook must not allocate. */
    private @Nullable FailNth failing;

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
        failing = injected;
        allocations = 0;
    }

    /** Forbids allocations. */
    public void endAllocations() {
        failing = null;
    }

    /** The number of allocations that the last save has tried. */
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
        return hasTagStorage(pfn) ? frames.tryTagLock(pfn) : !storage.isParked(pfn);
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
            case SWAPCACHE -> frames.cached(pfn);
            case ANON -> !cache.holds(pfn) && !(frames.cached(pfn) && cache.holdsSlot(frames.slot(pfn)));
            case ANON_EXCLUSIVE -> frames.anonExclusive(pfn);
            case KSM -> frames.ksm(pfn);
            case MAPPED -> frames.folioMapcount(pfn) > 0;
            case PINNED -> frames.pincount(pfn) > 0;
            case MTE_TAGGED -> tagged(pfn);
            case MTE_LOCK -> tagged(pfn) || tagsLocked(pfn);
        };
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
        FailNth injected = failing;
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
        byte[] storage = new byte[geometry.tagBytes()];
        Arrays.fill(storage, STALE);
        taken.add(storage);
        return storage;
    }

    /** @throws IllegalStateException if the buffer was never allocated, or is already freed */
    @Override
    public void freeTagStorage(byte[] storage) {
        if (!taken.remove(storage)) {
            throw new IllegalStateException("frees a tag buffer that is not allocated");
        }
        // Poison, so that a use after free reads wrong tags.
        for (int i = 0; i < storage.length; i++) {
            storage[i] = (byte) ~storage[i];
        }
    }

    /**
     * Reports tag buffers that the design has lost. By default these are all that remain while no tags have an owner.
     */
    public void leakedTags(Consumer<String> report) {
        boolean lost = !taken.isEmpty() && (anyLost == null ? !anyNonPresent() : anyLost.test(taken));
        if (lost || leakedBuffers > 0 && !anyNonPresent()) {
            report.accept("a tag buffer that was never freed");
        }
    }

    /** Sets the test of whether the design has lost any of the allocated buffers. */
    public void findLostBuffersBy(Predicate<Set<byte[]>> test) {
        anyLost = test;
    }

    /** Whether the buffer is from {@link #allocateTagStorage}, and not freed yet. */
    public boolean isAllocated(byte[] buffer) {
        return taken.contains(buffer);
    }

    /** Whether the design has ever asked for a tag buffer. */
    public boolean hasAllocated() {
        return hasAllocated;
    }

    /** Whether any frame is allocated. */
    public boolean anyResident() {
        for (int pfn = 0; pfn < geometry.frames(); pfn++) {
            if (!frames.free(Ids.pfn(pfn))) {
                return true;
            }
        }
        return false;
    }

    /** Whether saved tags can have an owner: a slot is in use, or a folio is isolated. */
    public boolean anyNonPresent() {
        for (int slot = 0; slot < geometry.slots(); slot++) {
            if (!swap.free(Ids.slot(slot))) {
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
        held[0] = (byte) Math.min(taken.size() + leakedBuffers, Byte.MAX_VALUE);
        out.put(held);
    }

    /** Loads the state of the arch hooks, which reallocate their tag buffers. */
    public void restore(DesignHooks design, Snapshot.Reader in) {
        in.get(held);
        if (!taken.isEmpty()) {
            taken.clear();
        }
        beginAllocations(FailNth.NEVER);
        design.load(in.rest());
        endAllocations();
        leakedBuffers = Math.max(held[0] - taken.size(), 0);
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
        return swap.free(slot);
    }

    @Override
    public boolean slotHasCache(@SlotNo int slot) {
        return swap.hasCache(slot);
    }
}
