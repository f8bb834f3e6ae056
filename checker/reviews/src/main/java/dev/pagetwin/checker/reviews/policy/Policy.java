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
 * <p>A <em>block</em> is the unit in which tag storage is reserved, and is named by its first frame. An instance serves
 * one kernel.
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

    /** When tag storage is taken back from data use. */
    public Claim claim() {
        return Claim.ON_DEMAND;
    }

    /** Whether a tagged page may be allocated in tag storage, which violates the specification. */
    public boolean mayTagStorage() {
        return false;
    }

    /** Whether tag storage has a free list of its own. */
    protected abstract boolean keepsSeparate();

    /** Chooses the frame for a page, without allocating it. {@code tagged} says whether its VMA is PROT_MTE. */
    public abstract Choice choose(boolean tagged);

    /** The reference implementation's mm paths, with the page allocator hooked to update this policy's free lists. */
    public Paths paths() {
        return Paths.REFERENCE.with(PageAlloc.class, k -> {
            kernel = k;
            return new TrackingAllocator(k);
        });
    }

    /** The kernel's page allocator, extended to mirror each allocation and free in the policy's lists. */
    private final class TrackingAllocator extends PageAlloc {
        /** Whether {@link #attachedKernel} has filled the lists. Until then there is nothing to update. */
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

    /** Returns the kernel. The first call also fills the free lists with the frames that are free by then. */
    private Core attachedKernel() {
        Core k = kernel;
        if (k == null) {
            throw new IllegalStateException("the policy is not attached to a kernel");
        }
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
     * Puts a free frame on its list. Tag storage goes to the head of the CMA list, because it was released to CMA last.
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

    // These three accessors call attachedKernel() so that the lists are filled.

    protected final FreeList ordinary() {
        attachedKernel();
        return ordinary;
    }

    protected final FreeList cma() {
        attachedKernel();
        return cma;
    }

    protected final FreeList storage() {
        attachedKernel();
        return storage;
    }

    /** Whether a listed frame can be allocated: it neither holds tags nor is being emptied to hold tags. */
    protected final boolean isAvailable(@PfnNo int frame) {
        return !attachedKernel().pages.unavailableForData(frame);
    }

    // ---- choosing

    /** A filter on candidate frames. */
    protected interface FrameFilter {
        boolean fits(@PfnNo int frame);
    }

    /**
     * The first matching frame, trying the lists in order. The result counts as one frame scanned, however many frames
     * the filter has skipped.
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
     * Chooses a migration target ({@code alloc_migration_target}). A tagged page prefers a frame whose tag storage is
     * ready. An untagged page prefers a frame outside tag storage.
     */
    public Choice target(boolean tagged) {
        if (tagged) {
            Choice ready = firstFree(this::isReady, taggable());
            return ready.refused() ? choose(/* tagged= */ true) : ready;
        }
        Choice outsideStorage = firstFree(frame -> !isStorage(frame), ordinaryAndCma());
        return outsideStorage.refused() ? firstFree(ANY_FRAME, storage(), cma()) : outsideStorage;
    }

    /** The free lists for tagged allocations. */
    protected FreeList[] taggable() {
        return ordinaryAndCma();
    }

    /** Whether a page in this frame can be tagged without migration: its block holds tags already, or holds no data. */
    protected final boolean isReady(@PfnNo int frame) {
        if (isStorage(frame)) {
            return false;
        }
        @PfnNo int block = blockOf(frame);
        return holdsTags(block) || attachedKernel().storage.empty(block);
    }

    /** The tag block that covers a data frame, or that contains a tag storage frame. */
    protected final @PfnNo int blockOf(@PfnNo int frame) {
        if (isStorage(frame)) {
            return attachedKernel().storage.blockAround(frame);
        }
        // With no block to start after, nextBlock returns the frame's first block.
        return attachedKernel().storage.nextBlock(frame, Ids.NO_PFN);
    }

    /** Whether the block is in use for tags. */
    protected final boolean holdsTags(@PfnNo int block) {
        return attachedKernel().storage.users(block) > 0;
    }

    /** Whether the frame is free. */
    protected final boolean isFree(@PfnNo int frame) {
        return attachedKernel().frames.isFree(frame);
    }

    /** How many frames there are. */
    protected final int frames() {
        return attachedKernel().geometry.frames();
    }
}
