package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Scratch;
import dev.pagetwin.impl.arch.mte.store.MapTagStore;
import dev.pagetwin.impl.arch.mte.store.SavedTagStore;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Keeps the memory tags of swapped-out pages, as mainline arm64 does in {@code mteswap.c}. A swap device stores only a
 * page's data, so the kernel keeps the tags in memory, keyed by swap entry. The tags are saved before the page is
 * written to swap, kept after they are restored, and freed with the swap slot. Nothing is saved for a page without
 * {@code PG_mte_tagged}.
 *
 * <p>The kernel calls the hooks in this order for one tagged page:
 *
 * <ol>
 *   <li>{@link #prepareToSwap} copies the page's tags into the store, before the page is written to its slot.
 *   <li>{@link #swapRestore} copies them to the new page of a swap-in. They stay in the store, since another process
 *       may still have a swap entry for the slot.
 *   <li>{@link #swapInvalidatePage} removes them when the slot is freed.
 * </ol>
 *
 * <p>This is the default implementation of the architecture's hooks. Subclasses choose another {@link SavedTagStore},
 * or override a few methods, often to plant a bug.
 */
public class MteSwapTags extends Mte {
    /** A slot's key in the store has the swap device in bits 58 to 63, and the offset on that device below. */
    private static final int DEVICE_SHIFT = 58;

    private static final int MAX_DEVICES = 1 << (Long.SIZE - DEVICE_SHIFT);

    private static final long[] EMPTY_SNAPSHOT = {};

    private final IntFunction<? extends SavedTagStore> storeFactory;
    private @MonotonicNonNull SavedTagStore tagStore;

    /** Allocated once, because {@link #swapRestore} must not allocate memory. */
    @Scratch
    private byte[] restoreBuffer = new byte[0];

    @Scratch
    private byte[] saveBuffer = new byte[0];

    /** For each swap device, how many of its slots have saved tags. Lets swapoff stop its scan early. */
    private final int[] countByDevice = new int[MAX_DEVICES];

    /** Allocates a separate buffer for each page's saved tags. */
    public MteSwapTags() {
        this(MapTagStore::new);
    }

    /** @param storeFactory creates the store for saved tags, given the size in bytes of a page's tags */
    protected MteSwapTags(IntFunction<? extends SavedTagStore> storeFactory) {
        this.storeFactory = storeFactory;
    }

    protected final SavedTagStore tagStore() {
        return tagStore != null ? tagStore : createStoreAndBuffers();
    }

    /** A query of the checker must not create the store. */
    protected final boolean hasStore() {
        return tagStore != null;
    }

    /** Runs on first use, because the size of a page's tags is known only after {@link #attach}. */
    private SavedTagStore createStoreAndBuffers() {
        int tagBytes = env().geometry().tagBytes();
        SavedTagStore created = storeFactory.apply(tagBytes);
        created.use(env().geometry().thresholds());
        restoreBuffer = new byte[tagBytes];
        saveBuffer = new byte[tagBytes];
        tagStore = created;
        return created;
    }

    // ---- keys

    /** The slot's {@code swp_entry_t}, which is unique across swap devices. */
    protected long key(@SlotNo int slot) {
        long device = env().geometry().swapDeviceOf(slot);
        return (device << DEVICE_SHIFT) | env().geometry().offsetOnDevice(slot);
    }

    private static int deviceOf(long key) {
        return (int) (key >>> DEVICE_SHIFT);
    }

    private @SlotNo int slotOf(long key) {
        int offsetOnDevice = (int) key;
        return Ids.slot(env().geometry().firstSlot(deviceOf(key)) + offsetOnDevice);
    }

    // ---- save

    @Override
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        // An untagged page has nothing to save, which counts as success.
        return !env().tagged(pfn) || saveTags(pfn, slot);
    }

    /** {@code mte_save_tags}: saves the page's tags for the slot. Returns false on failure. */
    protected boolean saveTags(@PfnNo int pfn, @SlotNo int slot) {
        if (!env().allocTagBuffer()) {
            return saveFailed(pfn, slot);
        }
        // saveBuffer gets its size when the store is created, which may not have happened yet.
        if (tagStore == null) {
            createStoreAndBuffers();
        }
        env().readTags(pfn, saveBuffer);
        return putTags(slot, saveBuffer);
    }

    /** Handles an allocation failure: stores nothing and keeps the slot's older saved tags. */
    protected boolean saveFailed(@PfnNo int pfn, @SlotNo int slot) {
        return false;
    }

    protected boolean putTags(@SlotNo int slot, byte[] tags) {
        return putAndCount(key(slot), tags);
    }

    private boolean putAndCount(long key, byte[] tags) {
        int sizeBefore = tagStore().size();
        boolean stored = tagStore().put(key, tags);
        updateDeviceCount(key, sizeBefore);
        return stored;
    }

    private void updateDeviceCount(long key, int sizeBefore) {
        countByDevice[deviceOf(key)] += tagStore().size() - sizeBefore;
    }

    // ---- restore

    @Override
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        if (tagStore().get(key(slot), restoreBuffer)) {
            restoreTags(slot, pfn, restoreBuffer);
        }
    }

    /**
     * {@code mte_restore_tags}: writes the tags, then sets {@code PG_mte_tagged}. Skips a tagged page, whose tags are
     * newer.
     */
    protected void restoreTags(@SlotNo int slot, @PfnNo int pfn, byte[] tags) {
        // The lock is the page flag PG_mte_lock. Whoever first gives a page tags sets that flag and leaves it set, so
        // there is no unlock here, and the trylock fails for a page that already has tags.
        if (env().tryTagLock(pfn)) {
            env().writeTags(pfn, tags);
            env().setTagged(pfn);
        }
    }

    /**
     * Reads the slot's saved tags into memory ahead of {@link #swapRestore}, which must not do I/O. Only a subclass
     * whose store moves tags out to a file needs this, such as {@link MteSpilled}.
     */
    protected void prefetchTags(@SlotNo int slot) {
        tagStore().prefetch(key(slot));
    }

    /**
     * Ends the effect of {@link #prefetchTags} for every slot that no longer has {@code SWAP_HAS_CACHE}, so that the
     * store need not keep its tags in memory. Returns the number of slots whose tags stay prefetched.
     */
    protected final int endPrefetches() {
        return tagStore().endPrefetches(/* needed= */ key -> env().slotHasCache(slotOf(key)));
    }

    // ---- invalidate

    @Override
    public void swapInvalidatePage(@SlotNo int slot) {
        freeTags(slot);
    }

    /** Frees all saved tags of a swap device, at swapoff. Linux calls the device's number its {@code type}. */
    @Override
    public void swapInvalidateArea(int type) {
        int first = env().geometry().firstSlot(type);
        // countByDevice is indexed by the device bits of a key. They equal type, unless a subclass overrides key().
        int device = deviceOf(key(Ids.slot(first)));
        for (int i = 0; i < env().geometry().slotsPerDevice() && countByDevice[device] > 0; i++) {
            freeTags(Ids.slot(first + i));
        }
    }

    protected final void freeTags(@SlotNo int slot) {
        long key = key(slot);
        int sizeBefore = tagStore().size();
        tagStore().remove(key);
        updateDeviceCount(key, sizeBefore);
    }

    // ---- queries

    /**
     * The slot's saved tags, or null. The next call overwrites the returned array. May sleep if the store is
     * file-backed.
     */
    protected final byte @Nullable [] savedTags(@SlotNo int slot) {
        return tagStore != null && tagStore.getEvenFromFile(key(slot), restoreBuffer) ? restoreBuffer : null;
    }

    @Override
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] tagsOut) {
        byte[] tags = savedTags(slot);
        if (tags == null) {
            return false;
        }
        NibbleTags.unpack(tags, tagsOut);
        return true;
    }

    @Override
    public void leakedTags(Consumer<String> report) {
        if (!hasStore()) {
            return;
        }
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            if (hasLeakedTags(Ids.slot(slot))) {
                report.accept("saved tags of slot s" + slot + ", which is free");
            }
        }
        // The store can leak too: memory for a page's tags that no key leads to, or a node of its index.
        int allocated = tagStore().allocated();
        if (allocated > tagStore().size()) {
            report.accept("the tag store, with " + allocated + " allocated and "
                    + tagStore().size() + " indexed records");
        }
        if (tagStore().size() == 0 && tagStore().indexNodes() > 0) {
            report.accept("the tag store, whose index keeps a node though it is empty");
        }
    }

    private boolean hasLeakedTags(@SlotNo int slot) {
        return env().slotFree(slot) && savedTags(slot) != null;
    }

    // ---- snapshots, with which the checker returns to an earlier state
    // In canSave() and save(), "save" means to take a snapshot, not to save a page's tags for swap.

    @Override
    public boolean canSave() {
        return true;
    }

    /**
     * For each slot with saved tags, in order: one long with the slot's number, then the tags at eight bytes to a long.
     */
    @Override
    public long[] save() {
        if (tagStore().size() == 0) {
            return EMPTY_SNAPSHOT;
        }
        int longsPerEntry = longsPerSnapshotEntry();
        long[] snapshot = new long[env().geometry().slots() * longsPerEntry];
        int at = 0;
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            byte[] tags = savedTags(Ids.slot(slot));
            if (tags != null) {
                snapshot[at] = slot;
                BytesInLongs.pack(tags, snapshot, at + 1);
                at += longsPerEntry;
            }
        }
        return Arrays.copyOf(snapshot, at);
    }

    @Override
    public void load(long[] snapshot) {
        int longsPerEntry = longsPerSnapshotEntry();
        if (tagStore().size() > 0) {
            tagStore().clear();
            Arrays.fill(countByDevice, 0);
        }
        for (int at = 0; at < snapshot.length; at += longsPerEntry) {
            @SlotNo int slot = Ids.slot((int) snapshot[at]);
            BytesInLongs.unpack(snapshot, at + 1, saveBuffer);
            putAndCount(key(slot), saveBuffer);
        }
    }

    private int longsPerSnapshotEntry() {
        return 1 + BytesInLongs.longsFor(env().geometry().tagBytes());
    }

    /** Copies bytes to and from an array of longs, eight to a long, with the first byte in the low bits. */
    private static final class BytesInLongs {
        private BytesInLongs() {}

        static int longsFor(int byteCount) {
            return (byteCount + Long.BYTES - 1) / Long.BYTES;
        }

        /** Writes the bytes into the longs from index {@code at} on, which must be 0. */
        static void pack(byte[] bytes, long[] longs, int at) {
            for (int i = 0; i < bytes.length; i++) {
                longs[at + i / Long.BYTES] |= Byte.toUnsignedLong(bytes[i]) << shiftOfByte(i);
            }
        }

        static void unpack(long[] longs, int at, byte[] bytesOut) {
            for (int i = 0; i < bytesOut.length; i++) {
                bytesOut[i] = (byte) (longs[at + i / Long.BYTES] >>> shiftOfByte(i));
            }
        }

        private static int shiftOfByte(int i) {
            return (i % Long.BYTES) * Byte.SIZE;
        }
    }
}
