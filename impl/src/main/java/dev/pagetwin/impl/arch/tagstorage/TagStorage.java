package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;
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
 *
 * <p>This class is the standard behaviour. Subclasses override its methods, to model other schemes or bugs.
 */
public class TagStorage {
    /** The kernel's page frames. */
    protected final Frames frames;

    final BlockLayout layout;
    private final boolean isDynamic;

    /**
     * Which blocks are set aside for tags, and when. {@code ON_DEMAND}: each block once a page needs it.
     * {@code WHEN_TAGGED}: all blocks while any {@code VM_MTE} VMA exists. {@code ALWAYS}: all blocks from boot, so
     * pages need no reservation.
     */
    private final Claim policy;

    /** The size in bytes of one page's <em>packed</em> tags, which are stored two to a byte. */
    private final int tagBytes;

    /** The number of users of each block, indexed by its first PFN. */
    private final int[] users;

    /** 1 at the first PFN of each block that a page fault has begun to reserve. */
    private final byte[] beingReserved;

    /** The packed tags of pages without storage, by PFN. */
    private final IntObjectHashMap<byte[]> parkedTagsByPfn = new IntObjectHashMap<>();

    /**
     * The checker's observer, or null. It is told of cache maintenance, and of each block that changes between data and
     * tags, and checks that these events come in a safe order.
     */
    private @Nullable HardwareListener listener;

    /** Whether the running code is in atomic context, and so must not sleep. */
    private boolean inAtomicContext;

    /** Tag storage with the standard calculation of which blocks a page needs. */
    public TagStorage(Geometry geometry, Claim policy, Frames frames) {
        this(geometry, policy, frames, BlockRange::new);
    }

    /** @param range creates the calculator of which blocks hold the tags of which pages of a region */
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

    /** Whether the machine has tag storage that may be reused for data. */
    public boolean isDynamic() {
        return isDynamic;
    }

    /** Whether the page can ever have tags: some block is assigned to it, whether reserved or not. */
    public boolean taggable(@PfnNo int pfn) {
        return !isDynamic() || layout.isDataPage(pfn);
    }

    /** Whether every page of the folio is {@link #taggable}. */
    public boolean folioTaggable(@PfnNo int pfn) {
        for (int i = 0; i < frames.pages(pfn); i++) {
            if (!taggable(Ids.pfn(frames.head(pfn) + i))) {
                return false;
            }
        }
        return true;
    }

    /** Whether the frame is tag storage. */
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

    /** The block that a frame of tag storage lies in, or {@link Ids#NO_PFN}. */
    public @PfnNo int blockAround(@PfnNo int frame) {
        return isDynamic() ? layout.blockAround(frame) : Ids.NO_PFN;
    }

    /** Whether no frame of a block holds data. */
    public boolean empty(@PfnNo int block) {
        // Walk from the first frame of the block for as long as the frames belong to this block.
        int frame = block;
        do {
            if (!frames.isFree(Ids.pfn(frame))) {
                return false;
            }
            frame++;
        } while (layout.isInBlock(frame, block));
        return true;
    }

    /**
     * Tests, in order, the blocks that hold the tags of {@code pages} pages from {@code pfn}. Stops and returns false
     * if a block fails the test, or if a page has no block.
     */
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

    /** Whether each block of these pages holds tags already, or is free and not being reserved. */
    public boolean canReserveNow(@PfnNo int head, int pages) {
        @PfnNo int sole = layout.soleBlock(head, pages);
        return sole == Ids.NO_PFN
                ? allBlocksPass(head, pages, (block, pagesInBlock) -> canAddUsersNow(block))
                : canAddUsersNow(sole);
    }

    /** Whether the block holds tags already, or is free and not being reserved. */
    private boolean canAddUsersNow(@PfnNo int block) {
        return users[block] > 0 || (beingReserved[block] == 0 && empty(block));
    }

    /** Starts reserving the blocks of the folio around this page. */
    public void beginReservation(@PfnNo int pfn) {
        mightSleep();
        markBeingReserved(pfn, true);
    }

    /** Sets or clears the mark on each block of the folio around this page. */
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

    /** Counts more pages as users of a block. If the block had no user, it first changes from data to tags. */
    protected void addUsers(@PfnNo int block, int addedUsers) {
        if (users[block] == 0) {
            switchToTags(block);
        }
        users[block] += addedUsers;
    }

    /** Prepares a block that is about to get its first user: discards its cached data, and tells the listener. */
    protected void switchToTags(@PfnNo int block) {
        invalidateData(block);
        reportReserved(block);
    }

    /** Reports that tags may now be written to a block. */
    protected final void reportReserved(@PfnNo int block) {
        if (listener != null) {
            listener.blockReserved(block);
        }
        FreeListener freeLists = frames.freeListener();
        if (freeLists != null) {
            freeLists.blockReserved(block);
        }
    }

    /** {@code dcache_inval_poc}: discards a block's cached data, which could otherwise overwrite the new tags. */
    protected void invalidateData(@PfnNo int block) {
        if (listener != null) {
            listener.dataCleaned(block);
        }
    }

    /** Flags the pages as having tag storage. */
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

    /**
     * Whether freeing these pages must release tag storage. The pages were allocated together, so the first page's flag
     * stands for all of them.
     */
    protected boolean mustReleaseStorage(@PfnNo int head, int pages) {
        return frames.reserved(head);
    }

    /** Removes users from a block. When its last user is gone, the block goes back to the page allocator. */
    protected void removeUsers(@PfnNo int block, int removedUsers) {
        users[block] -= removedUsers;
        if (users[block] == 0) {
            switchToData(block);
        }
    }

    /** Called when a block has lost its last user. */
    protected void switchToData(@PfnNo int block) {
        reportReleased(block);
        // Once the block holds data, it may have dirty cache lines. Report such a write at once, whether or not one
        // follows. That is harmless, because the lines are always discarded before the block holds tags again. It also
        // gives the checker fewer states to explore, because used and unused blocks look the same.
        if (listener != null) {
            listener.dataWritten(block);
        }
    }

    /** Reports that the page allocator may now hand a block out for data. */
    protected final void reportReleased(@PfnNo int block) {
        if (listener != null) {
            listener.blockReleased(block);
        }
        FreeListener freeLists = frames.freeListener();
        if (freeLists != null) {
            freeLists.blockReleased(block);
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

    /** Whether the page has {@code PG_mte_tagged} or parked tags. */
    public boolean hasTags(@PfnNo int pfn) {
        return frames.tagged(pfn) || isParked(pfn);
    }

    /** Whether the page's tags are parked, because it has no storage. */
    public boolean isParked(@PfnNo int pfn) {
        return parkedTagsByPfn.notEmpty() && parkedTagsByPfn.containsKey(pfn);
    }

    /** The parked tags of the page, or null. */
    public byte @Nullable [] parkedTags(@PfnNo int pfn) {
        return parkedTagsByPfn.isEmpty() ? null : parkedTagsByPfn.get(pfn);
    }

    /** {@code mte_save_tags_by_pfn}: parks tags until the page gets tag storage or is freed. Must not sleep or fail. */
    public void parkTags(@PfnNo int pfn, byte[] packed) {
        parkedTagsByPfn.put(pfn, packed.clone());
    }

    /** Frees the parked tags of a page that is being freed. */
    protected void freeParkedTags(@PfnNo int pfn) {
        if (parkedTagsByPfn.notEmpty()) {
            parkedTagsByPfn.remove(pfn);
        }
    }

    /** Restores the parked tags of a page that now has tag storage. */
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

    /** Enters or leaves atomic context. */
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
     * Passes {@code report} a description of each leak. Parked tags have leaked if their page is free, or has tag
     * storage by now, because they should then have been freed or restored.
     */
    public void leakedTags(Consumer<String> report) {
        for (int pfn : parkedTagsByPfn.keySet().toSortedArray()) {
            if (frames.isFree(Ids.pfn(pfn)) || hasStorage(Ids.pfn(pfn))) {
                String why = frames.isFree(Ids.pfn(pfn)) ? "is free" : "has tag storage";
                report.accept("the saved tags of page p" + pfn + ", which " + why);
            }
        }
    }

    /** Whether any tag storage block is being reserved. */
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
}
