package dev.pagetwin.impl.arch.mte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.arch.UntaggedSlots;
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
 * <p>This class is the default implementation of the architecture's hooks. It keeps the tags in a
 * {@link SavedTagStore}. Its subclasses choose another store, or override one protected method, often to plant a bug
 * for the checker to find. {@code env()} gives access to the kernel's pages and slots.
 *
 * <p>{@code @Guarantee.By} promises something about a method, such as "saving does nothing for an untagged page". The
 * kernel's loops over many pages use the promise to skip calls, unless a subclass overrides the method.
 */
public class MteSwapTags extends Mte implements UntaggedSlots {
    /** A slot's key in the store has the swap type (the device) in bits 58 to 63, and the swap offset below. */
    private static final int TYPE_SHIFT = 58;

    /** The snapshot of an empty store. */
    private static final long[] EMPTY_SNAPSHOT = {};

    private final IntFunction<? extends SavedTagStore> storeFactory;
    private @MonotonicNonNull SavedTagStore tagStore;

    /** Scratch buffer for restore, which must not allocate. */
    private byte[] restoreBuffer = new byte[0];

    /** Scratch buffer for the tags that are being saved. */
    private byte[] saveBuffer = new byte[0];

    /**
     * For each swap device, how many of its slots have saved tags. Lets swapoff stop its scan early. The array has an
     * element for each possible swap type.
     */
    private final int[] countByDevice = new int[1 << (Long.SIZE - TYPE_SHIFT)];

    /** Allocates a separate buffer for each page's saved tags. */
    public MteSwapTags() {
        this(MapTagStore::new);
    }

    /** @param storeFactory creates the store for saved tags, given the size in bytes of a page's tags */
    protected MteSwapTags(IntFunction<? extends SavedTagStore> storeFactory) {
        this.storeFactory = storeFactory;
    }

    /**
     * The store for saved tags. The first call creates it and the scratch buffers, since their size is known only after
     * {@link #attach}.
     */
    protected final SavedTagStore tagStore() {
        SavedTagStore created = tagStore;
        if (created == null) {
            created = storeFactory.apply(env().geometry().tagBytes());
            restoreBuffer = new byte[env().geometry().tagBytes()];
            saveBuffer = new byte[env().geometry().tagBytes()];
            tagStore = created;
        }
        return created;
    }

    // ---- save

    @Override
    @Guarantee.By(Guarantee.SAVE_SKIPS_UNTAGGED)
    public boolean prepareToSwap(@PfnNo int pfn, @SlotNo int slot) {
        // An untagged page has nothing to save, which counts as success.
        return !env().tagged(pfn) || save(pfn, slot);
    }

    /** {@code mte_save_tags}: saves the page's tags for the slot. Returns false on failure. */
    protected boolean save(@PfnNo int pfn, @SlotNo int slot) {
        // This allocates nothing. It asks whether the allocation succeeds, since the checker can make it fail.
        if (!env().allocTagBuffer()) {
            return saveFailed(pfn, slot);
        }
        // Makes sure that the scratch buffer exists.
        tagStore();
        env().readTags(pfn, saveBuffer);
        return store(slot, saveBuffer);
    }

    /** Handles an allocation failure: stores nothing and keeps the slot's older saved tags. */
    protected boolean saveFailed(@PfnNo int pfn, @SlotNo int slot) {
        return false;
    }

    /** Stores the slot's saved tags, replacing any older ones. */
    protected boolean store(@SlotNo int slot, byte[] tags) {
        return putAndCount(key(slot), tags);
    }

    private boolean putAndCount(long key, byte[] tags) {
        int sizeBefore = tagStore().size();
        boolean stored = tagStore().put(key, tags);
        updateDeviceCount(key, sizeBefore);
        return stored;
    }

    /** Adds the store's change in size to the count of the key's swap device. */
    private void updateDeviceCount(long key, int sizeBefore) {
        countByDevice[deviceOf(key)] += tagStore().size() - sizeBefore;
    }

    private static int deviceOf(long key) {
        return (int) (key >>> TYPE_SHIFT);
    }

    /** The slot's {@code swp_entry_t}, which is unique across swap devices. */
    @Guarantee.By(Guarantee.KNOWS_UNTAGGED_SLOTS)
    protected long key(@SlotNo int slot) {
        long device = env().geometry().swapDeviceOf(slot);
        return (device << TYPE_SHIFT) | env().geometry().offsetOnDevice(slot);
    }

    /**
     * The slot's saved tags, or null. The next call overwrites the returned array. May sleep if the store is
     * file-backed.
     */
    protected final byte @Nullable [] savedTags(@SlotNo int slot) {
        return tagStore().read(key(slot), restoreBuffer) ? restoreBuffer : null;
    }

    /** Frees the slot's saved tags, if any. */
    protected final void erase(@SlotNo int slot) {
        long key = key(slot);
        int sizeBefore = tagStore().size();
        tagStore().remove(key);
        updateDeviceCount(key, sizeBefore);
    }

    /**
     * Prefetches the slot's saved tags into memory. A store may keep tags in a file, but {@link #swapRestore} must not
     * do I/O.
     */
    protected void stage(@SlotNo int slot) {
        tagStore().stage(key(slot));
    }

    /**
     * Releases the prefetched tags of every slot that no longer has {@code SWAP_HAS_CACHE}. Returns the number of slots
     * whose tags stay prefetched.
     */
    protected final int unstage() {
        return tagStore().unstage(/* needed= */ key -> {
            // Turn the key back into a slot. The low bits of a key are the offset on the device.
            int offset = (int) key;
            int firstSlotOfDevice = env().geometry().firstSlot(deviceOf(key));
            return env().slotHasCache(Ids.slot(firstSlotOfDevice + offset));
        });
    }

    // ---- restore

    @Override
    @Guarantee.By(Guarantee.KNOWS_UNTAGGED_SLOTS)
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        if (tagStore().get(key(slot), restoreBuffer)) {
            restore(slot, pfn, restoreBuffer);
        }
    }

    /**
     * {@code mte_restore_tags}: writes the tags, then sets {@code PG_mte_tagged}. Skips a tagged page, whose tags are
     * newer.
     */
    protected void restore(@SlotNo int slot, @PfnNo int pfn, byte[] tags) {
        // PG_mte_lock stays set on a tagged page, so this succeeds only for a page that has no tags yet.
        if (env().tryTagLock(pfn)) {
            env().writeTags(pfn, tags);
            env().setTagged(pfn);
        }
    }

    // ---- invalidate

    /**
     * Counts the consecutive slots without saved tags, from {@code slot} on. Stops at the end of the swap device, since
     * keys are not consecutive across devices.
     */
    @Override
    @Guarantee.By(Guarantee.KNOWS_UNTAGGED_SLOTS)
    public int untaggedSlots(@SlotNo int slot) {
        Geometry geometry = env().geometry();
        int slotsLeftOnDevice = geometry.slotsPerDevice() - geometry.offsetOnDevice(slot);
        int consecutiveKeysWithoutTags = tagStore().absent(key(slot));
        return Math.min(slotsLeftOnDevice, consecutiveKeysWithoutTags);
    }

    @Override
    @Guarantee.By(Guarantee.KNOWS_UNTAGGED_SLOTS)
    public void swapInvalidatePage(@SlotNo int slot) {
        erase(slot);
    }

    @Override
    public void swapInvalidateArea(int type) {
        int first = env().geometry().firstSlot(type);
        // Derive the device from a key, as countByDevice does, since a subclass may override key().
        int device = deviceOf(key(Ids.slot(first)));
        // Stop as soon as the device has no saved tags left.
        for (int i = 0; i < env().geometry().slotsPerDevice() && countByDevice[device] > 0; i++) {
            erase(Ids.slot(first + i));
        }
    }

    // ---- checker queries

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

    // ---- snapshots

    @Override
    public boolean canSave() {
        return true;
    }

    /**
     * Writes the state for a snapshot of the kernel. For each slot with saved tags, in order, there is one long with
     * the slot's number, and then the tags at eight bytes to a long.
     */
    @Override
    public long[] save() {
        if (tagStore().size() == 0) {
            return EMPTY_SNAPSHOT;
        }
        int longsPerPage = snapshotLongsPerPage();
        long[] saved = new long[env().geometry().slots() * (1 + longsPerPage)];
        int at = 0;
        for (int slot = 0; slot < env().geometry().slots(); slot++) {
            byte[] tags = savedTags(Ids.slot(slot));
            if (tags != null) {
                saved[at++] = slot;
                for (int i = 0; i < tags.length; i++) {
                    saved[at + i / Long.BYTES] |= Byte.toUnsignedLong(tags[i]) << shiftInWord(i);
                }
                at += longsPerPage;
            }
        }
        return Arrays.copyOf(saved, at);
    }

    @Override
    public void load(long[] saved) {
        int longsPerPage = snapshotLongsPerPage();
        if (tagStore().size() > 0) {
            tagStore().clear();
            Arrays.fill(countByDevice, 0);
        }
        for (int at = 0; at < saved.length; at += 1 + longsPerPage) {
            // saved[at] is the slot, and the tags follow it.
            byte[] tags = saveBuffer;
            for (int i = 0; i < tags.length; i++) {
                tags[i] = (byte) (saved[at + 1 + i / Long.BYTES] >>> shiftInWord(i));
            }
            putAndCount(key(Ids.slot((int) saved[at])), tags);
        }
    }

    /** The position, in bits, of a page's byte {@code i} within its word of a snapshot. */
    private static int shiftInWord(int i) {
        return (i % Long.BYTES) * Byte.SIZE;
    }

    /** The number of longs that one page's tags take in a snapshot, rounded up. */
    private int snapshotLongsPerPage() {
        return (env().geometry().tagBytes() + Long.BYTES - 1) / Long.BYTES;
    }
}
