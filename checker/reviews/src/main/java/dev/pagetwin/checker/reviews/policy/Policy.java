package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.PfnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides which free frame an allocation gets, as {@code get_page_from_freelist} does for movable order-0 pages. The
 * subclasses in {@link Policies} are the proposals for dynamic tag storage, where the memory reserved for MTE tags may
 * hold data pages while no tags need it.
 *
 * <p>This base class keeps three free lists up to date by hooking the model kernel's page allocator: ordinary memory,
 * CMA (the contiguous memory allocator's area, which takes only movable pages), and tag storage. The last quarter of
 * the data frames is CMA that is not tag storage, here called <em>ordinary CMA</em>. As in {@code __rmqueue}, CMA is
 * tried first when it holds more than half of the free pages, and is the fallback otherwise.
 *
 * <p>Tag storage is divided into <em>blocks</em>, each named by its first frame. A block holds the tags of a fixed
 * range of <em>data frames</em>, the frames outside tag storage. Before a page can be tagged, its block must be
 * reserved, and any data in that block must be migrated away. A good policy makes such migrations rare.
 *
 * <p>To use a policy, boot one model kernel with {@link #paths}, and then call {@link #choose} before each allocation.
 */
abstract class Policy {
    /** The filter that accepts every frame. */
    protected static final FrameFilter ANY_FRAME = frame -> true;

    private final String name;
    private final String description;

    /** The model kernel, once it has booted with {@link #paths}. */
    private @Nullable Core kernel;

    /** The free frames that are neither tag storage nor CMA. */
    private FreeList ordinary = new FreeList(0);

    /**
     * The free frames of ordinary CMA, and also the free frames of tag storage unless {@link #keepsSeparate} is true.
     */
    private FreeList cma = new FreeList(0);

    /** The free frames of tag storage, if {@link #keepsSeparate} is true; otherwise empty. */
    private FreeList storage = new FreeList(0);

    protected Policy(String name, String description) {
        this.name = name;
        this.description = description;
    }

    /**
     * The result of an allocation.
     *
     * @param frame the PFN, or {@link Ids#NO_PFN} on failure
     * @param looked the number of free frames scanned
     */
    public record Choice(@PfnNo int frame, int looked) {
        /** A failed allocation that has scanned no frame. */
        static final Choice REFUSED = new Choice(Ids.NO_PFN, /* looked= */ 0);

        /** Whether the allocation failed. */
        public boolean refused() {
            return frame == Ids.NO_PFN;
        }
    }

    public String name() {
        return name;
    }

    /** A one-line description. */
    public String description() {
        return description;
    }

    /** When blocks are reserved for tags. By default, each block is reserved when a page first needs it. */
    public Claim claim() {
        return Claim.ON_DEMAND;
    }

    /**
     * Whether the policy lets a tagged page be allocated in a frame of tag storage. Such a frame has no storage for its
     * own tags, so the specification forbids that.
     */
    public boolean mayTagStorage() {
        return false;
    }

    /** Whether tag storage has a free list of its own. */
    protected abstract boolean keepsSeparate();

    /** Chooses the frame for a page, without allocating it. {@code tagged} says whether its VMA is PROT_MTE. */
    public abstract Choice choose(boolean tagged);

    /**
     * The code with which the kernel must boot: the standard memory management code, except that the page allocator
     * also updates this policy's free lists. Booting with it attaches the policy to that kernel.
     */
    public Paths paths() {
        return Paths.REFERENCE.with(PageAlloc.class, k -> {
            kernel = k;
            return new TrackingAllocator(k);
        });
    }

    /** The kernel's page allocator, extended to mirror each allocation and free in the policy's lists. */
    private final class TrackingAllocator extends PageAlloc {
        /** Whether {@link #kernelWithListsFilled} has filled the lists. Until then there is nothing to update. */
        private boolean listsFilled;

        TrackingAllocator(Core k) {
            super(k);
        }

        @Override
        public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged, boolean zeroTags) {
            super.alloc(pfn, order, zero, tagged, zeroTags);
            if (listsFilled) {
                listFor(pfn).remove(pfn);
            }
        }

        @Override
        public void free(@PfnNo int pfn) {
            super.free(pfn);
            if (listsFilled) {
                listFor(pfn).addFirst(pfn);
            }
        }

        @Override
        public boolean allowsTaggedAlloc(@PfnNo int frame) {
            return mayTagStorage() || super.allowsTaggedAlloc(frame);
        }
    }

    // ---- the lists

    /**
     * Returns the kernel. The first call also fills the free lists. That cannot happen in {@link #paths}, where the
     * kernel is still being constructed.
     */
    private Core kernelWithListsFilled() {
        Core k = kernel;
        if (k == null) {
            throw new IllegalStateException("the policy is not attached to a kernel");
        }
        // k.pages is the page allocator.
        if (k.pages instanceof TrackingAllocator allocator && !allocator.listsFilled) {
            int frames = k.geometry.frames();
            ordinary = new FreeList(frames);
            cma = new FreeList(frames);
            storage = new FreeList(frames);
            for (int i = 0; i < frames; i++) {
                if (k.frames.isFree(Ids.pfn(i))) {
                    addAtBoot(Ids.pfn(i));
                }
            }
            allocator.listsFilled = true;
        }
        return k;
    }

    /**
     * Puts a free frame on its list. If tag storage shares the CMA list, it goes to the head of that list, because tag
     * storage is the last memory that is released to CMA during boot.
     */
    private void addAtBoot(@PfnNo int frame) {
        if (isStorage(frame) && !keepsSeparate()) {
            cma.addFirst(frame);
        } else {
            listFor(frame).addLast(frame);
        }
    }

    private FreeList listFor(@PfnNo int frame) {
        if (isStorage(frame)) {
            return keepsSeparate() ? storage : cma;
        }
        return isCma(frame) ? cma : ordinary;
    }

    /** Whether the frame is tag storage. */
    protected final boolean isStorage(@PfnNo int frame) {
        return kernel != null && kernel.storage.isStorage(frame);
    }

    /** Whether a frame, which must not be tag storage, lies in ordinary CMA. */
    private boolean isCma(@PfnNo int frame) {
        return kernel != null && cmaStart(kernel) <= frame;
    }

    /** The first frame of ordinary CMA. The data frames come first in the machine, and the tag storage follows them. */
    private static int cmaStart(Core k) {
        int dataFrames = k.geometry.regions().stream()
                .mapToInt(region -> region.memPages())
                .sum();
        int cmaFrames = dataFrames / 4;
        return dataFrames - cmaFrames;
    }

    // These three accessors call kernelWithListsFilled() so that the lists are filled.

    protected final FreeList ordinary() {
        kernelWithListsFilled();
        return ordinary;
    }

    protected final FreeList cma() {
        kernelWithListsFilled();
        return cma;
    }

    protected final FreeList storage() {
        kernelWithListsFilled();
        return storage;
    }

    /** Whether a listed frame can be allocated: it neither holds tags nor is being emptied to hold tags. */
    protected final boolean isAvailable(@PfnNo int frame) {
        return !kernelWithListsFilled().pages.unavailableForData(frame);
    }

    // ---- choosing

    /** A filter on candidate frames. */
    protected interface FrameFilter {
        boolean fits(@PfnNo int frame);
    }

    /**
     * The first available frame that passes the filter, trying the lists in order. The result counts as one frame
     * scanned, however many frames were skipped.
     */
    protected final Choice firstFree(FrameFilter filter, FreeList... lists) {
        for (FreeList list : lists) {
            for (int i = 0; i < list.size(); i++) {
                @PfnNo int frame = Ids.pfn(list.at(i));
                if (isAvailable(frame) && filter.fits(frame)) {
                    return new Choice(frame, /* looked= */ 1);
                }
            }
        }
        return Choice.REFUSED;
    }

    /** Ordinary memory and CMA, in the order in which they are tried. */
    protected final FreeList[] ordinaryAndCma() {
        // This is the rule of __rmqueue: CMA comes first if it has more than half of the free pages.
        boolean cmaFirst = countAvailable(cma()) > countAvailable(ordinary());
        return cmaFirst ? new FreeList[] {cma(), ordinary()} : new FreeList[] {ordinary(), cma()};
    }

    private int countAvailable(FreeList list) {
        int count = 0;
        for (int i = 0; i < list.size(); i++) {
            count += isAvailable(Ids.pfn(list.at(i))) ? 1 : 0;
        }
        return count;
    }

    // ---- migration targets

    /**
     * Chooses a migration target ({@code alloc_migration_target}). A tagged page prefers a frame that needs no
     * further migration ({@link #isReady}). An untagged page prefers a frame outside tag storage.
     */
    public Choice target(boolean tagged) {
        if (tagged) {
            Choice ready = firstFree(this::isReady, taggable());
            return ready.refused() ? choose(/* tagged= */ true) : ready;
        }
        Choice outsideStorage = firstFree(frame -> !isStorage(frame), ordinaryAndCma());
        return outsideStorage.refused() ? firstFree(ANY_FRAME, storage(), cma()) : outsideStorage;
    }

    /** The free lists from which a tagged page may be allocated, in the order in which they are tried. */
    protected FreeList[] taggable() {
        return ordinaryAndCma();
    }

    /** Whether a page in this frame can be tagged without migration: its block holds tags already, or holds no data. */
    protected final boolean isReady(@PfnNo int frame) {
        if (isStorage(frame)) {
            // A frame of tag storage cannot be tagged itself.
            return false;
        }
        @PfnNo int block = blockOf(frame);
        return holdsTags(block) || kernelWithListsFilled().storage.empty(block);
    }

    /** For a data frame, the block that holds its tags. For a frame of tag storage, the block of which it is a part. */
    protected final @PfnNo int blockOf(@PfnNo int frame) {
        if (isStorage(frame)) {
            return kernelWithListsFilled().storage.blockAround(frame);
        }
        // With no block to start after, nextBlock returns the frame's first block.
        return kernelWithListsFilled().storage.nextBlock(frame, Ids.NO_PFN);
    }

    /** Whether the block is in use for tags, which means that at least one page has reserved it. */
    protected final boolean holdsTags(@PfnNo int block) {
        return kernelWithListsFilled().storage.users(block) > 0;
    }

    /** Whether the frame is free. */
    protected final boolean isFree(@PfnNo int frame) {
        return kernelWithListsFilled().frames.isFree(frame);
    }

    /** How many frames there are. */
    protected final int frames() {
        return kernelWithListsFilled().geometry.frames();
    }
}
