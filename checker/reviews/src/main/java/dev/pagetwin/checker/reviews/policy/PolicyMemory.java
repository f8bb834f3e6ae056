package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.checker.reviews.policy.Policy.Choice;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;

/**
 * The model kernel's memory as a page allocation {@link Policy} sees it: three free lists, and the state of tag
 * storage, which is the memory for MTE tags. The frames are laid out like this:
 *
 * <pre>
 * | ordinary memory (3/4) | CMA (1/4) | tag storage |
 * |------------ data frames ----------|
 * </pre>
 *
 * <p>Each of the three parts has a free list, but a policy may choose to put tag storage on the CMA list instead.
 *
 * <p>Tag storage is divided into <em>blocks</em>, each named by its first frame. A block stores the tags of a fixed
 * range of data frames. While no tags need a block, its frames may be allocated for data. So before a page can be
 * tagged, its block must be reserved, and any data in that block must be migrated away.
 */
final class PolicyMemory {
    /** A filter on candidate frames. */
    interface FrameFilter {
        boolean fits(@PfnNo int frame);
    }

    /** The filter that accepts every frame. */
    static final FrameFilter ANY_FRAME = _ -> true;

    private final Core kernel;

    /** Whether free tag storage is on a list of its own, instead of the CMA list. */
    private final boolean hasSeparateStorageList;

    /** The free frames that are neither tag storage nor CMA. */
    private final FreeList ordinary;

    /** The free frames of CMA, and also the free frames of tag storage unless they have their own list. */
    private final FreeList cma;

    /** The free frames of tag storage, if {@link #hasSeparateStorageList}; otherwise empty. */
    private final FreeList storage;

    private PolicyMemory(Core kernel, boolean hasSeparateStorageList) {
        int frames = kernel.geometry.frames();
        this.kernel = kernel;
        this.hasSeparateStorageList = hasSeparateStorageList;
        this.ordinary = new FreeList(frames);
        this.cma = new FreeList(frames);
        this.storage = new FreeList(frames);
    }

    /** Builds the lists from the frames that are free in the kernel now. */
    static PolicyMemory listFreeFrames(Core kernel, boolean hasSeparateStorageList) {
        PolicyMemory memory = new PolicyMemory(kernel, hasSeparateStorageList);
        for (int i = 0; i < memory.frameCount(); i++) {
            if (memory.isFree(Ids.pfn(i))) {
                memory.addAtBoot(Ids.pfn(i));
            }
        }
        return memory;
    }

    void onAllocated(@PfnNo int frame) {
        listFor(frame).remove(frame);
    }

    void onFreed(@PfnNo int frame) {
        listFor(frame).addFirst(frame);
    }

    FreeList ordinary() {
        return ordinary;
    }

    FreeList cma() {
        return cma;
    }

    FreeList storage() {
        return storage;
    }

    /**
     * Puts a free frame on its list. If tag storage shares the CMA list, it goes to the head of that list, because tag
     * storage is the last memory that is released to CMA during boot.
     */
    private void addAtBoot(@PfnNo int frame) {
        if (isStorage(frame) && !hasSeparateStorageList) {
            cma.addFirst(frame);
        } else {
            listFor(frame).addLast(frame);
        }
    }

    private FreeList listFor(@PfnNo int frame) {
        if (isStorage(frame)) {
            return hasSeparateStorageList ? storage : cma;
        }
        return isCma(frame) ? cma : ordinary;
    }

    /** Whether the frame is tag storage. */
    boolean isStorage(@PfnNo int frame) {
        return kernel.storage.isStorageFrame(frame);
    }

    /** Whether a data frame lies in CMA. */
    private boolean isCma(@PfnNo int frame) {
        return cmaStart() <= frame;
    }

    /** The first frame of CMA, which is the last quarter of the data frames. */
    private int cmaStart() {
        int dataFrames = kernel.geometry.regions().stream()
                .mapToInt(region -> region.memPages())
                .sum();
        int cmaFrames = dataFrames / 4;
        return dataFrames - cmaFrames;
    }

    /**
     * Whether a free frame can be allocated. A frame of tag storage stays on its free list while its block is reserved
     * or being emptied for tags, but it cannot be allocated then.
     */
    boolean isAvailable(@PfnNo int frame) {
        return !kernel.pages.unavailableForData(frame);
    }

    /**
     * The first available frame that passes the filter, trying the lists in order; {@link Choice#NO_FRAME} if there is
     * none. Only one frame counts as scanned, because a real kernel would keep the frames that pass the filter on a
     * list of their own.
     */
    Choice firstFree(FrameFilter filter, FreeList... lists) {
        for (FreeList list : lists) {
            for (int i = 0; i < list.size(); i++) {
                @PfnNo int frame = Ids.pfn(list.at(i));
                if (isAvailable(frame) && filter.fits(frame)) {
                    return new Choice(frame, /* framesScanned= */ 1);
                }
            }
        }
        return Choice.NO_FRAME;
    }

    /** Ordinary memory and CMA, in the order in which they are tried. */
    FreeList[] ordinaryAndCma() {
        // This is the rule of __rmqueue: CMA comes first if it has more than half of the free pages.
        boolean cmaFirst = countAvailable(cma) > countAvailable(ordinary);
        return cmaFirst ? new FreeList[] {cma, ordinary} : new FreeList[] {ordinary, cma};
    }

    private int countAvailable(FreeList list) {
        int count = 0;
        for (int i = 0; i < list.size(); i++) {
            count += isAvailable(Ids.pfn(list.at(i))) ? 1 : 0;
        }
        return count;
    }

    /** Whether a page in this frame can be tagged without migration: its block holds tags already, or holds no data. */
    boolean canBeTaggedWithoutMigration(@PfnNo int frame) {
        if (isStorage(frame)) {
            // A frame of tag storage cannot be tagged itself.
            return false;
        }
        @PfnNo int block = blockOf(frame);
        return holdsTags(block) || kernel.storage.empty(block);
    }

    /** For a data frame, the block that holds its tags. For a frame of tag storage, the block of which it is a part. */
    @PfnNo
    int blockOf(@PfnNo int frame) {
        if (isStorage(frame)) {
            return kernel.storage.blockAround(frame);
        }
        // nextBlock iterates over the blocks for a page's tags, and NO_PFN asks for the first.
        return kernel.storage.nextBlock(frame, /* after= */ Ids.NO_PFN);
    }

    /** Whether the block is in use for tags, which means that at least one page has reserved it. */
    boolean holdsTags(@PfnNo int block) {
        return kernel.storage.users(block) > 0;
    }

    /** Whether the frame is free. */
    boolean isFree(@PfnNo int frame) {
        return kernel.frames.isFree(frame);
    }

    /** How many frames there are. */
    int frameCount() {
        return kernel.geometry.frames();
    }
}
