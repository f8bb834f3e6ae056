package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.PolicyMemory.ANY_FRAME;

import dev.pagetwin.checker.reviews.policy.PolicyMemory.FrameFilter;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Supplier;

/**
 * The page allocation policies that were proposed for dynamic tag storage, in the order of the discussion. With dynamic
 * tag storage, the memory reserved for MTE tags may hold data pages while no tags need it. Such a page cannot be tagged
 * itself, and must be migrated away when its <em>block</em> of tag storage is needed for tags. The policies differ in
 * which free list holds the tag storage, and in when an allocation takes from it.
 *
 * <p>A {@link Policy} chooses from the three free lists of its {@link PolicyMemory}: ordinary memory, CMA (the
 * contiguous memory allocator's area) and tag storage. A policy without a separate list for tag storage keeps those
 * frames on the CMA list.
 */
final class Policies {
    /** Policy factories. Each model instance needs its own policy. */
    public static final List<Supplier<Policy>> ALL = List.of(
            FreeLists::new,
            () -> new Zone("zone", "a separate zone, preferred for untagged allocations"),
            () -> new Node("numa", "a CPU-less node, the last fallback for any allocation"),
            () -> new LastResort("migrate-type", "a separate migratetype, the last fallback for untagged allocations"),
            () -> new InCma("cma-separate", "CMA, and no tagged page in any CMA") {
                @Override
                public Choice chooseFrame(boolean tagged) {
                    return tagged
                            ? memory().firstFree(ANY_FRAME, memory().ordinary())
                            : super.chooseFrame(/* tagged= */ false);
                }

                @Override
                protected FreeList[] listsForTaggedPages() {
                    return new FreeList[] {memory().ordinary()};
                }
            },
            () -> new InCma("cma-shared", "CMA, with separate free lists of ordinary CMA for tagged pages"),
            () -> new PutBack("cma-put-back", "CMA; a frame that cannot be tagged goes to the end of the list"),
            () -> new InCma("first-mte", "CMA, all reserved for tags while any VMA is PROT_MTE") {
                @Override
                public Claim claimMode() {
                    // Reserve all blocks while any VMA is PROT_MTE, instead of each block on demand.
                    return Claim.WHEN_TAGGED;
                }
            },
            () -> new LastResort("carved-out", "no data in tag storage ever") {
                @Override
                public Claim claimMode() {
                    // Reserve all blocks at boot.
                    return Claim.ALWAYS;
                }
            });

    private Policies() {}

    /**
     * Imitates three separate {@code free_area}s: for entirely free tag blocks with their data pages, for partly used
     * blocks with tagged pages, and for partly used blocks with untagged pages. A tagged allocation first tries the
     * area for tagged pages, then an entirely free block, and last the area for untagged pages. An untagged allocation
     * likewise begins with the area for untagged pages. The three areas are not stored, but found by filtering the free
     * lists.
     */
    private static final class FreeLists extends Policy {
        FreeLists() {
            super("free-lists", "separate free lists: tagged, untagged, and whole tag blocks with their data");
        }

        @Override
        protected boolean hasSeparateStorageList() {
            return true;
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            return tagged ? chooseTagged(ANY_FRAME) : chooseUntagged();
        }

        /**
         * Chooses among the frames that pass the filter. The best frame's block already holds tags. The next best block
         * is entirely free, and after that comes a block that needs no migration. The last resort is any frame.
         */
        private Choice chooseTagged(FrameFilter filter) {
            PolicyMemory memory = memory();
            FreeList[] lists = {memory.ordinary(), memory.cma()};
            Choice choice =
                    memory.firstFree(frame -> filter.fits(frame) && memory.holdsTags(memory.blockOf(frame)), lists);
            if (choice.isRefused()) {
                choice = memory.firstFree(frame -> filter.fits(frame) && isEntirelyFree(memory.blockOf(frame)), lists);
            }
            if (choice.isRefused()) {
                choice = memory.firstFree(
                        frame -> filter.fits(frame) && memory.canBeTaggedWithoutMigration(frame), lists);
            }
            return choice.isRefused() ? memory.firstFree(filter, lists) : choice;
        }

        /** Prefers a frame whose block is already in use for untagged pages only. */
        private Choice chooseUntagged() {
            FreeList[] lists = {memory().storage(), memory().ordinary(), memory().cma()};
            Choice partlyUsed = memory().firstFree(this::isInBlockOfUntaggedPages, lists);
            // Otherwise take any frame. Tag storage is tried first. Its available frames all belong to entirely free
            // blocks, or the search above would have found them.
            return partlyUsed.isRefused() ? memory().firstFree(ANY_FRAME, lists) : partlyUsed;
        }

        private boolean isInBlockOfUntaggedPages(@PfnNo int frame) {
            @PfnNo int block = memory().blockOf(frame);
            return !memory().holdsTags(block) && !isEntirelyFree(block);
        }

        /** Whether the block's own frames and all data frames that it covers are free. */
        private boolean isEntirelyFree(@PfnNo int block) {
            for (int i = 0; i < memory().frameCount(); i++) {
                if (memory().blockOf(Ids.pfn(i)) == block && !memory().isFree(Ids.pfn(i))) {
                    return false;
                }
            }
            return true;
        }

        @Override
        public Choice chooseMigrationTarget(boolean tagged) {
            Choice ready = tagged ? chooseTagged(memory()::canBeTaggedWithoutMigration) : Choice.REFUSED;
            return ready.isRefused() ? super.chooseMigrationTarget(tagged) : ready;
        }
    }

    /** Keeps tag storage on its own list: the last fallback for untagged allocations, never used for tagged ones. */
    private static class LastResort extends Policy {
        LastResort(String name, String description) {
            super(name, description);
        }

        @Override
        protected boolean hasSeparateStorageList() {
            return true;
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            Choice outsideStorage = memory().firstFree(ANY_FRAME, memory().ordinaryAndCma());
            return outsideStorage.isRefused() && !tagged
                    ? memory().firstFree(ANY_FRAME, memory().storage())
                    : outsideStorage;
        }
    }

    /**
     * Makes tag storage the highest memory zone. Untagged allocations try it first, as movable allocations prefer the
     * highest zone. Tagged allocations skip it.
     */
    private static final class Zone extends LastResort {
        Zone(String name, String description) {
            super(name, description);
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            Choice zone = tagged ? Choice.REFUSED : memory().firstFree(ANY_FRAME, memory().storage());
            return zone.isRefused() ? super.chooseFrame(tagged) : zone;
        }
    }

    /**
     * Makes tag storage a NUMA node without CPUs. A node's distance is only a preference, so even a tagged allocation
     * falls back to tag storage, where its page cannot be tagged.
     */
    private static final class Node extends LastResort {
        Node(String name, String description) {
            super(name, description);
        }

        @Override
        public boolean allowsTaggedPageInStorage() {
            return true;
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            // Treat every allocation as untagged, since only those may fall back to tag storage.
            return super.chooseFrame(/* tagged= */ false);
        }
    }

    /** Puts tag storage in CMA. Tagged allocations skip it. */
    private static class InCma extends Policy {
        InCma(String name, String description) {
            super(name, description);
        }

        @Override
        protected boolean hasSeparateStorageList() {
            return false;
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            return memory().firstFree(frame -> !tagged || !memory().isStorage(frame), memory().ordinaryAndCma());
        }
    }

    /**
     * Like {@link InCma}, but can only look at the head of a free list. If a tagged allocation finds tag storage there,
     * it puts that frame back at the tail and looks again.
     */
    private static final class PutBack extends InCma {
        PutBack(String name, String description) {
            super(name, description);
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            return tagged ? rotateToTaggableFrame() : super.chooseFrame(/* tagged= */ false);
        }

        /** Moves frames from the head of each list to its tail, until the head is a frame that can be tagged. */
        private Choice rotateToTaggableFrame() {
            int framesScanned = 0;
            for (FreeList list : memory().ordinaryAndCma()) {
                for (int left = list.size(); left > 0; left--) {
                    @PfnNo int frame = Ids.pfn(list.at(0));
                    boolean canAllocate = memory().isAvailable(frame);
                    framesScanned += canAllocate ? 1 : 0;
                    if (canAllocate && !memory().isStorage(frame)) {
                        return new Choice(frame, framesScanned);
                    }
                    list.remove(frame);
                    list.addLast(frame);
                }
            }
            return new Choice(Ids.NO_PFN, framesScanned);
        }
    }
}
