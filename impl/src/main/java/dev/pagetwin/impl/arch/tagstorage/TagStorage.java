package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Holdings;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;

/**
 * Manages <em>dynamic tag storage</em>: hardware keeps MTE tags in a special part of memory, and the kernel lends that
 * memory to the page allocator while no tags are in it. On a machine without it, {@link #isDynamic} is false and every
 * page can be tagged without a reservation.
 *
 * <p>The frames that can hold tags are grouped in <em>blocks</em>, each named by its first PFN. A block stores the tags
 * of a fixed range of data pages. Before a page can be tagged, the kernel must <em>reserve</em> the page's block: empty
 * it of data, and keep it for tags. The page then <em>has storage</em>, and is a <em>user</em> of the block.
 *
 * <p>For example, suppose that frame 8 is a block that stores the tags of the data pages 0 to 3. While none of these
 * pages has storage, frame 8 may hold ordinary data. When page 1 needs tags, that data migrates away, and the block has
 * one user. Page 2 can then become its second user at once. After both pages are freed, frame 8 may hold data again.
 *
 * <p>A folio gets storage in one of two ways:
 *
 * <ul>
 *   <li>At allocation, by {@link #tryReserve}, if no data has to move.
 *   <li>In a later page fault. The fault calls {@link #beginReservation}, migrates the data out of each block, and
 *       ends with {@link #finishReservation} or {@link #abortReservation}. Meanwhile, the page allocator gets no frame
 *       of these blocks.
 * </ul>
 *
 * <p>A page may get tags before it has storage. Those tags are <em>parked</em> in a map by PFN, until the page gets
 * storage or is freed.
 */
public class TagStorage implements Holdings {
    protected final Frames frames;

    final BlockLayout layout;
    private final boolean isDynamic;

    private final Claim policy;

    /** The size of one page's tags, packed two to a byte. */
    private final int tagBytes;

    /** The number of users of each block, indexed by its first PFN. */
    private final int[] users;

    /** 1 at the first PFN of each block that a page fault has begun to reserve. */
    private final byte[] beingReserved;

    private final IntObjectHashMap<byte[]> parkedTagsByPfn = new IntObjectHashMap<>();

    /**
     * The checker's observer, which checks that cache maintenance and changes between data and tags come in a safe
     * order.
     */
    private @Nullable HardwareListener listener;

    private boolean inAtomicContext;

    public TagStorage(Geometry geometry, Claim policy, Frames frames) {
        this(geometry, policy, frames, BlockRange::new);
    }

    public TagStorage(Geometry geometry, Claim policy, Frames frames, Function<TagRegion, BlockRange> range) {
        this.frames = frames;
        this.policy = policy;
        tagBytes = geometry.tagBytes();
        layout = new BlockLayout(geometry, range);
        isDynamic = !geometry.regions().isEmpty();
        int frameCount = isDynamic ? geometry.frames() : 0;
        users = new int[frameCount];
        beingReserved = new byte[frameCount];
        if (policy == Claim.ALWAYS) {
            // Tell the frames that tags may be written without a reservation.
            frames.carveOut();
        }
    }

    public void setListener(@Nullable HardwareListener value) {
        listener = value;
    }

    // ---- queries

    public boolean isDynamic() {
        return isDynamic;
    }

    /** Whether the page can ever have tags: some block is assigned to it, whether reserved or not. */
    public boolean taggable(@PfnNo int pfn) {
        return !isDynamic() || layout.isDataPage(pfn);
    }

    public boolean folioTaggable(@PfnNo int pfn) {
        for (int i = 0; i < frames.pages(pfn); i++) {
            if (!taggable(Ids.pfn(frames.head(pfn) + i))) {
                return false;
            }
        }
        return true;
    }

    public boolean isStorageFrame(@PfnNo int frame) {
        return isDynamic() && layout.blockAround(frame) != Ids.NO_PFN;
    }

    /** Whether the page's tags can be written now, without reserving a block first. */
    public boolean hasStorage(@PfnNo int pfn) {
        if (!isDynamic() || frames.reserved(pfn)) {
            return true;
        }
        // Storage that was set aside at boot needs no reservation.
        return policy == Claim.ALWAYS && taggable(pfn);
    }

    /**
     * Whether the frame is unavailable for data because it is reserved, or being reserved, for tags.
     *
     * @param anyTaggedVma whether any process has a {@code VM_MTE} VMA
     */
    public boolean unavailableForData(@PfnNo int frame, boolean anyTaggedVma) {
        if (!isStorageFrame(frame)) {
            return false;
        }
        boolean allReserved = policy == Claim.ALWAYS || (policy == Claim.WHEN_TAGGED && anyTaggedVma);
        @PfnNo int block = layout.blockAround(frame);
        return allReserved || users[block] > 0 || beingReserved[block] != 0;
    }

    /** Whether all tag storage is reserved while any {@code VM_MTE} VMA exists. */
    public boolean reservesAllForTaggedVmas() {
        return policy == Claim.WHEN_TAGGED;
    }

    /** Whether the folio may migrate only to {@link #taggable} frames, because a page of it has tags or tag storage. */
    public boolean needsTaggableDestination(@PfnNo int pfn) {
        boolean usesTags = false;
        for (int i = 0; isDynamic() && i < frames.pages(pfn); i++) {
            @PfnNo int subpage = Ids.pfn(frames.head(pfn) + i);
            usesTags |= frames.reserved(subpage) || hasTags(subpage);
        }
        return usesTags;
    }

    /** The number of users of the block that starts at this PFN. A user need not have tags yet. */
    public int users(@PfnNo int block) {
        return users[block];
    }

    public @PfnNo int blockAround(@PfnNo int frame) {
        return isDynamic() ? layout.blockAround(frame) : Ids.NO_PFN;
    }

    public boolean empty(@PfnNo int block) {
        int frame = block;
        do {
            if (!frames.isFree(Ids.pfn(frame))) {
                return false;
            }
            frame++;
        } while (layout.isInBlock(frame, block));
        return true;
    }

    /** Tests the blocks in order. Returns false if one fails the test, or if a page has no block. */
    protected final boolean allBlocksPass(@PfnNo int pfn, int pages, BlockLayout.BlockTest test) {
        return layout.allBlocksPass(pfn, pages, test);
    }

    // ---- reserve

    /** {@code reserve_tag_storage} for a new folio, if possible without blocking. */
    public void tryReserve(@PfnNo int head) {
        int pages = frames.pages(head);
        if (!isDynamic() || policy == Claim.ALWAYS || !canReserveNow(head, pages)) {
            return;
        }
        @PfnNo int block = layout.soleBlock(head, pages);
        if (block == Ids.NO_PFN) {
            layout.forEachBlock(head, pages, this::addUsers);
        } else {
            addUsers(block, pages);
        }
        setReserved(head, pages);
    }

    public boolean canReserveNow(@PfnNo int head, int pages) {
        @PfnNo int sole = layout.soleBlock(head, pages);
        return sole == Ids.NO_PFN
                ? allBlocksPass(head, pages, (block, pagesInBlock) -> canAddUsersNow(block))
                : canAddUsersNow(sole);
    }

    private boolean canAddUsersNow(@PfnNo int block) {
        return users[block] > 0 || (beingReserved[block] == 0 && empty(block));
    }

    public void beginReservation(@PfnNo int pfn) {
        mightSleep();
        markBeingReserved(pfn, true);
    }

    private void markBeingReserved(@PfnNo int pfn, boolean value) {
        byte mark = (byte) (value ? 1 : 0);
        layout.forEachBlock(frames.head(pfn), frames.pages(pfn), (block, pagesInBlock) -> beingReserved[block] = mark);
    }

    /**
     * Iterates over the folio's tag storage blocks: returns the block that follows the block {@code after}. Pass
     * {@link Ids#NO_PFN} to get the first block. Returns {@link Ids#NO_PFN} if no block follows.
     */
    public @PfnNo int nextBlock(@PfnNo int pfn, @PfnNo int after) {
        return layout.nextBlock(frames.head(pfn), frames.pages(pfn), after);
    }

    /** Completes a reservation once all its blocks are empty, and restores the parked tags. */
    public void finishReservation(@PfnNo int pfn) {
        @PfnNo int head = frames.head(pfn);
        int pages = frames.pages(pfn);
        layout.forEachBlock(head, pages, (block, addedUsers) -> {
            beingReserved[block] = 0;
            addUsers(block, addedUsers);
        });
        setReserved(head, pages);
        for (int i = 0; i < pages; i++) {
            restoreParkedTags(Ids.pfn(head + i));
        }
    }

    /** Aborts a reservation. Blocks without users become available for data. */
    public void abortReservation(@PfnNo int pfn) {
        markBeingReserved(pfn, false);
    }

    /** A block that had no user first changes from data to tags. */
    protected void addUsers(@PfnNo int block, int addedUsers) {
        if (users[block] == 0) {
            switchToTags(block);
            FreeListener freeLists = frames.freeListener();
            if (freeLists != null) {
                freeLists.blockReserved(block);
            }
        }
        users[block] += addedUsers;
    }

    protected void switchToTags(@PfnNo int block) {
        invalidateData(block);
        reportReserved(block);
    }

    protected final void reportReserved(@PfnNo int block) {
        if (listener != null) {
            listener.blockReserved(block);
        }
    }

    /** {@code dcache_inval_poc}: discards a block's cached data, which could otherwise overwrite the new tags. */
    protected void invalidateData(@PfnNo int block) {
        if (listener != null) {
            listener.dataCleaned(block);
        }
    }

    protected void setReserved(@PfnNo int head, int pages) {
        for (int i = 0; i < pages; i++) {
            frames.setReserved(Ids.pfn(head + i), true);
        }
    }

    // ---- free

    /**
     * {@code free_tag_storage}: releases the tag storage of pages that are being freed. May run in atomic context, and
     * for only a part of the folio that made the reservation.
     */
    public void free(@PfnNo int head, int pages) {
        if (!isDynamic()) {
            return;
        }
        if (mustReleaseStorage(head, pages)) {
            for (int i = 0; i < pages; i++) {
                invalidateTags(Ids.pfn(head + i));
            }
            @PfnNo int block = layout.soleBlock(head, pages);
            if (block == Ids.NO_PFN) {
                layout.forEachBlock(head, pages, this::removeUsers);
            } else {
                removeUsers(block, pages);
            }
        }
        for (int i = 0; i < pages; i++) {
            frames.setReserved(Ids.pfn(head + i), false);
            freeParkedTags(Ids.pfn(head + i));
        }
    }

    /** The pages were allocated together, so the first page's flag stands for all of them. */
    protected boolean mustReleaseStorage(@PfnNo int head, int pages) {
        return frames.reserved(head);
    }

    /** When its last user is gone, the block goes back to the page allocator. */
    protected void removeUsers(@PfnNo int block, int removedUsers) {
        users[block] -= removedUsers;
        if (users[block] == 0) {
            switchToData(block);
            FreeListener freeLists = frames.freeListener();
            if (freeLists != null) {
                freeLists.blockReleased(block);
            }
        }
    }

    protected void switchToData(@PfnNo int block) {
        reportReleased(block);
        // Once the block holds data, it may have dirty cache lines. Report such a write at once, whether or not one
        // follows. That is harmless, because the lines are always discarded before the block holds tags again. It also
        // gives the checker fewer states to explore, because used and unused blocks look the same.
        if (listener != null) {
            listener.dataWritten(block);
        }
    }

    protected final void reportReleased(@PfnNo int block) {
        if (listener != null) {
            listener.blockReleased(block);
        }
    }

    /** {@code mte_invalidate_tags_poc}: discards a page's cached tags, which could otherwise overwrite new data. */
    protected void invalidateTags(@PfnNo int pfn) {
        if (listener != null) {
            listener.tagsCleaned(pfn);
        }
    }

    // ---- for a subclass that keeps blocks without users, as HookedTagStorage may

    /** Called before the page allocator hands out a frame, so that a subclass can give back the frame's block. */
    public void beforeAllocation(@PfnNo int frame) {}

    /** Gives back each block that has no users, and describes to {@code report} each block for which that fails. */
    public void reclaimIdleBlocks(Consumer<String> report) {}

    /** Whether a design holds a block, which it may do after the block's last user has gone. */
    public boolean isAnyBlockTaken() {
        return false;
    }

    // ---- parked tags

    public boolean hasTags(@PfnNo int pfn) {
        return frames.tagged(pfn) || isParked(pfn);
    }

    public boolean isParked(@PfnNo int pfn) {
        return parkedTagsByPfn.notEmpty() && parkedTagsByPfn.containsKey(pfn);
    }

    public byte @Nullable [] parkedTags(@PfnNo int pfn) {
        return parkedTagsByPfn.isEmpty() ? null : parkedTagsByPfn.get(pfn);
    }

    /** {@code mte_save_tags_by_pfn}: parks tags until the page gets tag storage or is freed. Must not sleep or fail. */
    public void parkTags(@PfnNo int pfn, byte[] packed) {
        parkedTagsByPfn.put(pfn, packed.clone());
    }

    protected void freeParkedTags(@PfnNo int pfn) {
        if (parkedTagsByPfn.notEmpty()) {
            parkedTagsByPfn.remove(pfn);
        }
    }

    protected void restoreParkedTags(@PfnNo int pfn) {
        byte[] packed = parkedTagsByPfn.remove(pfn);
        if (packed != null) {
            // Linux's protocol for initialising tags: take PG_mte_lock, write the tags, and set PG_mte_tagged.
            frames.tryTagLock(pfn);
            frames.writeTags(pfn, packed);
            frames.setTagged(pfn);
        }
    }

    // ---- atomic context

    public void setAtomic(boolean value) {
        inAtomicContext = value;
    }

    /** {@code might_sleep}: lets the checker report a sleep in atomic context. */
    protected final void mightSleep() {
        if (listener != null) {
            listener.mightSleep(inAtomicContext);
        }
    }

    // ---- checker queries

    /**
     * Parked tags have leaked if their page is free, or has tag storage by now, because they should then have been
     * freed or restored.
     */
    public void leakedTags(Consumer<String> report) {
        for (int pfn : parkedTagsByPfn.keySet().toSortedArray()) {
            if (frames.isFree(Ids.pfn(pfn)) || hasStorage(Ids.pfn(pfn))) {
                String why = frames.isFree(Ids.pfn(pfn)) ? "is free" : "has tag storage";
                report.accept("the saved tags of page p" + pfn + ", which " + why);
            }
        }
    }

    @Override
    public void listHoldings(BiConsumer<String, String> out) {
        for (int pfn : parkedTagsByPfn.keySet().toSortedArray()) {
            out.accept("saved tags of page p" + pfn, "present");
        }
    }

    public boolean anyBeingReserved() {
        for (byte flag : beingReserved) {
            if (flag != 0) {
                return true;
            }
        }
        return false;
    }

    // ---- snapshots

    public void save(Snapshot.Writer out) {
        out.put(users);
        out.put(beingReserved);
        if (isDynamic) {
            ParkedTagsSnapshot.save(parkedTagsByPfn, /* frameCount= */ users.length, tagBytes, out);
        }
    }

    public void load(Snapshot.Reader in) {
        in.get(users);
        in.get(beingReserved);
        if (isDynamic) {
            ParkedTagsSnapshot.load(parkedTagsByPfn, /* frameCount= */ users.length, tagBytes, in);
        }
    }

    /**
     * The parked tags of {@link TagStorage} in a snapshot. Each frame has one entry: a byte that is 1 if the frame has
     * parked tags, and then {@code tagBytes} bytes for those tags.
     */
    private static final class ParkedTagsSnapshot {
        private ParkedTagsSnapshot() {}

        static void save(IntObjectHashMap<byte[]> tagsByPfn, int frameCount, int tagBytes, Snapshot.Writer out) {
            int entryBytes = 1 + tagBytes;
            byte[] entries = new byte[frameCount * entryBytes];
            tagsByPfn.forEachKeyValue((pfn, packed) -> {
                int at = pfn * entryBytes;
                entries[at] = 1;
                System.arraycopy(packed, 0, entries, at + 1, tagBytes);
            });
            out.put(entries);
        }

        static void load(IntObjectHashMap<byte[]> tagsByPfn, int frameCount, int tagBytes, Snapshot.Reader in) {
            int entryBytes = 1 + tagBytes;
            byte[] entries = new byte[frameCount * entryBytes];
            in.get(entries);
            tagsByPfn.clear();
            for (int pfn = 0; pfn < frameCount; pfn++) {
                int at = pfn * entryBytes;
                if (entries[at] != 0) {
                    tagsByPfn.put(pfn, Arrays.copyOfRange(entries, at + 1, at + 1 + tagBytes));
                }
            }
        }
    }
}
