package dev.pagetwin.impl.arch.tagstorage;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.HardwareListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Snapshot;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;

/**
 * Manages <em>dynamic tag storage</em>: hardware keeps MTE tags in a special part of memory, and the kernel lends that
 * memory to the page allocator while no tags are in it. A {@link TagRegion} pairs a range of data pages with the frames
 * that store their tags. On a machine without such regions, {@link #isDynamic} is false and every page has storage.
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
 *   <li>In a later page fault. The fault calls {@link #claim}, migrates the data out of each block, and ends with
 *       {@link #finish} or {@link #abort}. Meanwhile, all blocks of the folio are <em>claimed</em>. The page allocator
 *       gets no frame of a claimed block, even if the block loses its last user.
 * </ul>
 *
 * <p>A page may get tags before it has storage. Those tags are <em>saved</em> in a map by PFN, until the page gets
 * storage or is freed.
 *
 * <p>This class is the standard behaviour. Subclasses override its protected methods, to model other schemes or bugs.
 */
public class TagStorage {
    private static final int NO_REGION = -1;

    /** The kernel's page frames. */
    protected final Frames frames;

    /**
     * Which blocks are set aside for tags, and when. {@code ON_DEMAND}: each block once a page needs it.
     * {@code WHEN_TAGGED}: all blocks while any {@code VM_MTE} VMA exists. {@code ALWAYS}: all blocks from boot, so
     * pages need no reservation. Despite its name, the type {@code Claim} has nothing to do with {@link #claimed}.
     */
    private final Claim policy;

    /** The size in bytes of one page's <em>packed</em> tags, which are stored two to a byte. */
    private final int tagBytes;

    /** For each region, the calculator of which blocks hold the tags of which pages. */
    private final BlockRange[] blockRanges;

    private final TagRegion[] regions;

    /** The index in {@link #regions} of each data frame, or {@link #NO_REGION}. Empty without dynamic tag storage. */
    private final int[] regionOfFrame;

    /** The block that each frame of tag storage lies in; {@link Ids#NO_PFN} for other frames. */
    private final @PfnNo int[] blockOfFrame;

    /** The number of pages with tags in each block, indexed by its first PFN. */
    private final int[] users;

    /** 1 at the first PFN of each claimed block. */
    private final byte[] claimed;

    /** The packed tags of pages without storage, by PFN. */
    private final IntObjectHashMap<byte[]> savedTagsByPfn = new IntObjectHashMap<>();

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
        regions = geometry.regions().toArray(new TagRegion[0]);
        blockRanges = geometry.regions().stream().map(range).toArray(BlockRange[]::new);
        int frameCount = regions.length == 0 ? 0 : geometry.frames();
        regionOfFrame = new int[frameCount];
        blockOfFrame = new @PfnNo int[frameCount];
        users = new int[frameCount];
        claimed = new byte[frameCount];
        if (policy == Claim.ALWAYS) {
            // Tell the frames that tags may be written without a reservation.
            frames.carveOut();
        }
        for (int i = 0; i < frameCount; i++) {
            regionOfFrame[i] = NO_REGION;
            blockOfFrame[i] = Ids.NO_PFN;
        }
        for (int regionIndex = 0; regionIndex < regions.length; regionIndex++) {
            TagRegion region = regions[regionIndex];
            for (int i = 0; i < region.memPages(); i++) {
                regionOfFrame[region.memStart() + i] = regionIndex;
            }
            for (int i = 0; i < region.tagPages(); i++) {
                int frame = region.tagStart() + i;
                int framesPerBlock = region.block();
                int offsetInBlock = i % framesPerBlock;
                blockOfFrame[frame] = Ids.pfn(frame - offsetInBlock);
            }
        }
    }

    public void setListener(@Nullable HardwareListener value) {
        listener = value;
    }

    // ---- queries

    /** Whether the machine has tag storage that may be reused for data. */
    public boolean isDynamic() {
        return regions.length > 0;
    }

    /** Whether the page can ever have tags: some block is assigned to it, whether reserved or not. */
    public boolean taggable(@PfnNo int pfn) {
        return !isDynamic() || regionOfFrame[pfn] != NO_REGION;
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
    public boolean isStorage(@PfnNo int frame) {
        return isDynamic() && blockOfFrame[frame] != Ids.NO_PFN;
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
        if (!isStorage(frame)) {
            return false;
        }
        boolean allReserved = policy == Claim.ALWAYS || (policy == Claim.WHEN_TAGGED && anyTaggedVma);
        @PfnNo int block = blockOfFrame[frame];
        return allReserved || users[block] > 0 || claimed[block] != 0;
    }

    /** Whether all tag storage is reserved while any {@code VM_MTE} VMA exists. */
    public boolean claimsAll() {
        return policy == Claim.WHEN_TAGGED;
    }

    /** Whether the folio may migrate only to {@link #taggable} frames, because a page of it has tags or tag storage. */
    public boolean needsTaggableDestination(@PfnNo int pfn) {
        boolean usesTags = false;
        for (int i = 0; isDynamic() && i < frames.pages(pfn); i++) {
            @PfnNo int subpage = Ids.pfn(frames.head(pfn) + i);
            usesTags |= frames.reserved(subpage) || tagged(subpage);
        }
        return usesTags;
    }

    /** The number of pages with tags in the block that starts at this PFN. */
    public int users(@PfnNo int block) {
        return users[block];
    }

    /** The block that a frame of tag storage lies in, or {@link Ids#NO_PFN}. */
    public @PfnNo int blockAround(@PfnNo int frame) {
        return isDynamic() ? blockOfFrame[frame] : Ids.NO_PFN;
    }

    // ---- the blocks of a range of pages

    /** A callback for each tag storage block of a page range. */
    protected interface Visitor {
        /**
         * Returns false to stop.
         *
         * @param addedUsers the number of pages of the range whose tags lie in this block
         */
        boolean visit(@PfnNo int block, int addedUsers);
    }

    /**
     * Visits, in order, the blocks that hold the tags of {@code pages} pages from {@code pfn}. The pages may span
     * several regions. Returns false if the visitor stops, or if no block exists for one of the pages.
     */
    protected final boolean visit(@PfnNo int pfn, int pages, Visitor visitor) {
        for (int nextPage = pfn; nextPage < pfn + pages; ) {
            int regionIndex = regionOfFrame[nextPage];
            if (regionIndex == NO_REGION) {
                return false;
            }
            // The part of the range that lies in this region.
            int regionEnd = regions[regionIndex].memStart() + regions[regionIndex].memPages();
            int pagesInRegion = Math.min(pfn + pages, regionEnd) - nextPage;
            BlockRange range = blockRanges[regionIndex];
            boolean regionHasAllBlocks = range.fits(nextPage, pagesInRegion);
            if (!regionHasAllBlocks) {
                return false;
            }
            // BlockRange numbers the blocks of a region from 0, whereas the visitor gets a block's first PFN.
            int firstNumber = range.first(nextPage);
            for (int number = firstNumber; number < firstNumber + range.count(nextPage, pagesInRegion); number++) {
                int blockPfn = range.start(number);
                boolean isBeyondMemory = blockPfn >= users.length;
                if (isBeyondMemory) {
                    return false;
                }
                int addedUsers = range.users(nextPage, pagesInRegion, number);
                if (!visitor.visit(Ids.pfn(blockPfn), addedUsers)) {
                    return false;
                }
            }
            nextPage += pagesInRegion;
        }
        return true;
    }

    /** Applies a change to each tag storage block of a page range. */
    private void forEachBlock(@PfnNo int pfn, int pages, BlockChange change) {
        visit(pfn, pages, (block, addedUsers) -> {
            change.apply(block, addedUsers);
            return true;
        });
    }

    /** An update to one tag storage block. */
    private interface BlockChange {
        void apply(@PfnNo int block, int addedUsers);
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
        } while (frame < blockOfFrame.length && blockOfFrame[frame] == block);
        return true;
    }

    // ---- reserve

    /** {@code reserve_tag_storage} for a new folio, if possible without blocking. */
    public void tryReserve(@PfnNo int head) {
        int pages = frames.pages(head);
        if (isDynamic() && policy != Claim.ALWAYS && canReserveNow(head, pages)) {
            forEachBlock(head, pages, this::take);
            setReserved(head, pages);
        }
    }

    /** Whether each block of these pages holds tags already, or is free and not claimed. */
    public boolean canReserveNow(@PfnNo int head, int pages) {
        return visit(head, pages, (block, addedUsers) -> canTakeNow(block));
    }

    /** Whether the block holds tags already, or is free and not claimed. */
    private boolean canTakeNow(@PfnNo int block) {
        return users[block] > 0 || (claimed[block] == 0 && empty(block));
    }

    /** Starts reserving the blocks of the folio around this page, by marking them as claimed. */
    public void claim(@PfnNo int pfn) {
        mightSleep();
        forEachBlock(frames.head(pfn), frames.pages(pfn), (block, addedUsers) -> setClaimed(block, true));
    }

    private void setClaimed(@PfnNo int block, boolean value) {
        claimed[block] = (byte) (value ? 1 : 0);
    }

    /**
     * Iterates over the folio's tag storage blocks: returns the block that follows the block {@code after}. Pass
     * {@link Ids#NO_PFN} to get the first block. Returns {@link Ids#NO_PFN} if no block follows.
     */
    public @PfnNo int nextBlock(@PfnNo int pfn, @PfnNo int after) {
        // Skip the blocks up to and including "after", and stop at the next block. The two variables are arrays so that
        // the lambda can assign to them.
        int[] found = {Ids.NO_PFN};
        boolean[] wantsNextBlock = {after == Ids.NO_PFN};
        visit(frames.head(pfn), frames.pages(pfn), (block, addedUsers) -> {
            if (wantsNextBlock[0]) {
                found[0] = block;
                return false;
            }
            wantsNextBlock[0] = block == after;
            return true;
        });
        return Ids.pfn(found[0]);
    }

    /** Completes a reservation once all its blocks are empty, and restores the tags saved by PFN. */
    public void finish(@PfnNo int pfn) {
        @PfnNo int head = frames.head(pfn);
        int pages = frames.pages(pfn);
        forEachBlock(head, pages, (block, addedUsers) -> {
            setClaimed(block, false);
            take(block, addedUsers);
        });
        setReserved(head, pages);
        for (int i = 0; i < pages; i++) {
            restoreSavedTags(Ids.pfn(head + i));
        }
    }

    /** Aborts a reservation. Blocks without users become available for data. */
    public void abort(@PfnNo int pfn) {
        forEachBlock(frames.head(pfn), frames.pages(pfn), (block, addedUsers) -> setClaimed(block, false));
    }

    /** Counts more pages as users of a block. If the block had no user, it first changes from data to tags. */
    protected void take(@PfnNo int block, int addedUsers) {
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
    }

    /**
     * Called before any frame is allocated. Does nothing here. The subclass {@link HookedTagStorage} lets third-party
     * code, a <em>design</em>, manage the blocks. A design may keep a block that has no users. So that subclass
     * overrides this method, and asks the design to give back the frame's block.
     */
    public void beforeAllocation(@PfnNo int frame) {}

    /**
     * Asks the design to give back each block that has no users, and passes {@code report} a description of each block
     * that the design keeps. Does nothing here, since this class releases a block when its last user is freed.
     */
    public void reclaimIdleBlocks(Consumer<String> report) {}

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
        if (releases(head, pages)) {
            for (int i = 0; i < pages; i++) {
                invalidateTags(Ids.pfn(head + i));
            }
            forEachBlock(head, pages, this::release);
        }
        for (int i = 0; i < pages; i++) {
            frames.setReserved(Ids.pfn(head + i), false);
            freeSavedTags(Ids.pfn(head + i));
        }
    }

    /**
     * Whether freeing these pages must release tag storage. The pages were allocated together, so the first page's flag
     * stands for all of them.
     */
    protected boolean releases(@PfnNo int head, int pages) {
        return frames.reserved(head);
    }

    /** Removes users from a block. When its last user is gone, the block goes back to the page allocator. */
    protected void release(@PfnNo int block, int removedUsers) {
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
    }

    /** {@code mte_invalidate_tags_poc}: discards a page's cached tags, which could otherwise overwrite new data. */
    protected void invalidateTags(@PfnNo int pfn) {
        if (listener != null) {
            listener.tagsCleaned(pfn);
        }
    }

    // ---- tags saved by PFN

    /** Whether the page has {@code PG_mte_tagged} or tags saved by PFN. */
    public boolean tagged(@PfnNo int pfn) {
        return frames.tagged(pfn) || isParked(pfn);
    }

    /** Whether the page's tags are saved ("parked") by PFN, because it has no storage. */
    public boolean isParked(@PfnNo int pfn) {
        return isDynamic() && savedTagsByPfn.containsKey(pfn);
    }

    /** The packed tags saved for a page without tag storage, or null. */
    public byte @Nullable [] savedTags(@PfnNo int pfn) {
        return isDynamic() ? savedTagsByPfn.get(pfn) : null;
    }

    /** {@code mte_save_tags_by_pfn}: saves tags until the page gets tag storage or is freed. Must not sleep or fail. */
    public void saveTags(@PfnNo int pfn, byte[] packed) {
        savedTagsByPfn.put(pfn, packed.clone());
    }

    /** Frees the tags saved for a page that is being freed. */
    protected void freeSavedTags(@PfnNo int pfn) {
        savedTagsByPfn.remove(pfn);
    }

    /** Restores the saved tags of a page that now has tag storage. */
    protected void restoreSavedTags(@PfnNo int pfn) {
        byte[] packed = savedTagsByPfn.remove(pfn);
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
     * Passes {@code report} a description of each leak. Saved tags have leaked if their page is free, or has tag
     * storage by now, because they should then have been freed or restored.
     */
    public void leakedTags(Consumer<String> report) {
        for (int pfn : savedTagsByPfn.keySet().toSortedArray()) {
            if (frames.isFree(Ids.pfn(pfn)) || hasStorage(Ids.pfn(pfn))) {
                String why = frames.isFree(Ids.pfn(pfn)) ? "is free" : "has tag storage";
                report.accept("the saved tags of page p" + pfn + ", which " + why);
            }
        }
    }

    /** Whether any tag storage block is being reserved. */
    public boolean anyClaimed() {
        for (byte claim : claimed) {
            if (claim != 0) {
                return true;
            }
        }
        return false;
    }

    // ---- snapshots

    /** Serialises the block states, then a presence byte and the saved tags for each frame. */
    public void save(Snapshot.Writer out) {
        out.put(users);
        out.put(claimed);
        if (users.length == 0) {
            // The machine has no dynamic tag storage.
            return;
        }
        // One entry for each frame: a byte that is 1 if the frame has saved tags, and then those tags.
        byte[] entries = new byte[users.length * snapshotEntryBytes()];
        savedTagsByPfn.forEachKeyValue((pfn, packed) -> {
            int at = pfn * snapshotEntryBytes();
            entries[at] = 1;
            System.arraycopy(packed, 0, entries, at + 1, tagBytes);
        });
        out.put(entries);
    }

    /** The size of one frame's entry in a snapshot: a byte that says whether tags are saved, and those tags. */
    private int snapshotEntryBytes() {
        return 1 + tagBytes;
    }

    public void load(Snapshot.Reader in) {
        in.get(users);
        in.get(claimed);
        if (users.length == 0) {
            // The machine has no dynamic tag storage.
            return;
        }
        byte[] entries = new byte[users.length * snapshotEntryBytes()];
        in.get(entries);
        savedTagsByPfn.clear();
        for (int pfn = 0; pfn < users.length; pfn++) {
            int at = pfn * snapshotEntryBytes();
            if (entries[at] != 0) {
                savedTagsByPfn.put(pfn, Arrays.copyOfRange(entries, at + 1, at + 1 + tagBytes));
            }
        }
    }
}
