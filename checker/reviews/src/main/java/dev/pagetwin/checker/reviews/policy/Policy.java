package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.PolicyMemory.ANY_FRAME;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.spec.id.PfnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides which free frame an allocation gets, as {@code get_page_from_freelist} does for movable order-0 pages. The
 * subclasses in {@link Policies} are the proposals for a patch series that lends <em>tag storage</em> (the memory for
 * MTE tags) to data pages while no tags need it. Before a page can be tagged, the block of tag storage for its
 * tags must be reserved, and any data in that block must be migrated away. A good policy makes such migrations rare.
 *
 * <p>A policy chooses from the free lists of its {@link PolicyMemory}. This base class keeps the lists up to date by
 * hooking the model kernel's page allocator.
 *
 * <p>To use a policy, boot one model kernel with {@link #kernelCode}, and then call {@link #chooseFrame} before each
 * allocation.
 */
abstract class Policy {

    private final String name;
    private final String description;

    /** The page allocator of the kernel that has booted with {@link #kernelCode}. Null before that. */
    private @Nullable TrackingAllocator allocator;

    protected Policy(String name, String description) {
        this.name = name;
        this.description = description;
    }

    /**
     * The result of an allocation.
     *
     * @param frame the PFN, or {@link Ids#NO_PFN} on failure
     * @param framesScanned the number of free frames scanned
     */
    public record Choice(@PfnNo int frame, int framesScanned) {
        /** A failed allocation that has scanned no frame. */
        static final Choice NO_FRAME = new Choice(Ids.NO_PFN, /* framesScanned= */ 0);

        /** Whether the allocation failed. */
        public boolean foundNoFrame() {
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
    public Claim whenToReserveBlocks() {
        return Claim.ON_DEMAND;
    }

    /**
     * Whether the policy lets a tagged page be allocated in a frame of tag storage. Such a frame has no storage for its
     * own tags. So the specification forbids this, and a policy that allows it is expected to fail the checks.
     */
    public boolean allowsTaggedPageInStorage() {
        return false;
    }

    /** Whether tag storage has a free list of its own, instead of sharing the CMA list. */
    protected abstract boolean hasSeparateStorageList();

    /** Chooses the frame for a page, without allocating it. {@code tagged} says whether its VMA is PROT_MTE. */
    public abstract Choice chooseFrame(boolean tagged);

    /**
     * Chooses a migration target ({@code alloc_migration_target}). A tagged page prefers a frame whose block of tag
     * storage holds no data, since that data would have to migrate too. An untagged page prefers a frame outside tag
     * storage.
     */
    public Choice chooseMigrationTarget(boolean tagged) {
        PolicyMemory memory = memory();
        if (tagged) {
            Choice withoutMigration = memory.firstFree(memory::canBeTaggedWithoutMigration, listsForTaggedPages());
            return withoutMigration.foundNoFrame() ? chooseFrame(/* tagged= */ true) : withoutMigration;
        }
        Choice outsideStorage = memory.firstFree(frame -> !memory.isStorage(frame), memory.ordinaryAndCma());
        if (!outsideStorage.foundNoFrame()) {
            return outsideStorage;
        }
        // The free frames of tag storage are on their own list or on the CMA list, depending on the policy.
        return memory.firstFree(ANY_FRAME, memory.storage(), memory.cma());
    }

    /** The free lists from which a tagged page may be allocated, in the order in which they are tried. */
    protected FreeList[] listsForTaggedPages() {
        return memory().ordinaryAndCma();
    }

    /** The free lists and the state of tag storage. */
    final PolicyMemory memory() {
        if (allocator == null) {
            throw new IllegalStateException("the policy is not attached to a kernel");
        }
        return allocator.memory();
    }

    /**
     * The code with which the kernel must boot: the standard memory management code, except that the page allocator
     * also updates this policy's free lists. Booting with it attaches the policy to that kernel.
     */
    public Paths kernelCode() {
        return Paths.REFERENCE.with(PageAlloc.class, this::attachTo);
    }

    private PageAlloc attachTo(Core kernel) {
        TrackingAllocator created = new TrackingAllocator(kernel);
        allocator = created;
        return created;
    }

    /** The kernel's page allocator, extended to mirror each allocation and free in the policy's lists. */
    private final class TrackingAllocator extends PageAlloc {
        /** The policy's free lists. Null until they are first needed. */
        private @Nullable PolicyMemory memory;

        TrackingAllocator(Core k) {
            super(k);
        }

        /** The first call builds the lists. The constructor cannot, because the kernel is still booting then. */
        PolicyMemory memory() {
            if (memory == null) {
                memory = PolicyMemory.listFreeFrames(k, hasSeparateStorageList());
            }
            return memory;
        }

        @Override
        public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged, boolean zeroTags) {
            super.alloc(pfn, order, zero, tagged, zeroTags);
            if (memory != null) {
                memory.onAllocated(pfn);
            }
        }

        @Override
        public void free(@PfnNo int pfn) {
            super.free(pfn);
            if (memory != null) {
                memory.onFreed(pfn);
            }
        }

        @Override
        public boolean allowsTaggedAlloc(@PfnNo int frame) {
            return allowsTaggedPageInStorage() || super.allowsTaggedAlloc(frame);
        }
    }
}
