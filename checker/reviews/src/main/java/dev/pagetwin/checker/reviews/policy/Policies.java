package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.PolicyMemory.ANY_FRAME;

import dev.pagetwin.checker.reviews.policy.PolicyMemory.FrameFilter;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Supplier;

/**
 * The page allocation policies that reviewers proposed for the arm64 patch series "dynamic tag storage". The series
 * lets <em>tag storage</em>, the memory for MTE tags, hold data pages while no tags need it. Tag storage is divided
 * into <em>blocks</em>, and each block stores the tags of a fixed range of other frames. When a block is needed for
 * tags, the data pages in it must be migrated away. A page that lies in tag storage cannot be tagged itself.
 *
 * <p>A {@link Policy} chooses from three free lists: ordinary memory, CMA and tag storage. Some policies keep tag
 * storage on the CMA list instead of its own list. The policies also differ in when an allocation takes a frame of tag
 * storage. {@code memory().firstFree(filter, lists)} finds the first frame on the lists that passes the filter. If
 * there is no such frame, the resulting {@code Choice} is <em>refused</em>.
 */
final class Policies {
    /** A factory for each policy, in the order of the review. Each model kernel needs its own instance of a policy. */
    public static final List<Supplier<Policy>> ALL = List.of(
            FreeLists::new,
            () -> new Zone("zone", "a separate zone, preferred for untagged allocations"),
            () -> new Node("numa", "a CPU-less node, the last fallback for any allocation"),
            () -> new LastResort("migrate-type", "a separate migratetype, the last fallback for untagged allocations"),
            () -> new TaggedOutsideCma("cma-separate", "CMA, and no tagged page in any CMA"),
            () -> new InCma("cma-shared", "CMA, with separate free lists of ordinary CMA for tagged pages"),
            () -> new PutBack("cma-put-back", "CMA; a frame that cannot be tagged goes to the end of the list"),
            () -> new ReservedAtFirstMte("first-mte", "CMA, all reserved for tags while any VMA is PROT_MTE"),
            () -> new ReservedAtBoot("carved-out", "no data in tag storage ever"));

    private Policies() {}

    /**
     * Keeps tagged and untagged pages apart, so that few blocks are needed for tags. A frame's block is the block that
     * stores its tags, or, for a frame of tag storage, the block in which it lies. The proposal sorts the free frames
     * into three {@code free_area}s, by the state of their block: it holds tags, it serves only untagged pages, or it
     * is entirely free. This class does not store those areas, but finds their frames by filtering the free lists.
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
         * Chooses a frame for a tagged page, among the frames that pass the filter. In order of preference, the frame's
         * block already holds tags, is entirely free, or holds no data to migrate. The last resort is any other frame.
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
            // Otherwise the untagged page takes any frame, and tries tag storage first.
            return partlyUsed.isRefused() ? memory().firstFree(ANY_FRAME, lists) : partlyUsed;
        }

        private boolean isInBlockOfUntaggedPages(@PfnNo int frame) {
            @PfnNo int block = memory().blockOf(frame);
            return !memory().holdsTags(block) && !isEntirelyFree(block);
        }

        /** Whether the block's own frames are free, and also all frames whose tags the block stores. */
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
            if (tagged) {
                Choice withoutMigration = chooseTagged(memory()::canBeTaggedWithoutMigration);
                if (!withoutMigration.isRefused()) {
                    return withoutMigration;
                }
            }
            return super.chooseMigrationTarget(tagged);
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

    /** Reserves all blocks for tags at boot, so that tag storage never holds data. */
    private static final class ReservedAtBoot extends LastResort {
        ReservedAtBoot(String name, String description) {
            super(name, description);
        }

        @Override
        public Claim claimMode() {
            return Claim.ALWAYS;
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
            Choice inStorage = tagged ? Choice.REFUSED : memory().firstFree(ANY_FRAME, memory().storage());
            return inStorage.isRefused() ? super.chooseFrame(tagged) : inStorage;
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

    /** Puts tag storage on the CMA list. Tagged allocations skip its frames, but may use the rest of CMA. */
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

    /** Like {@link InCma}, but tagged allocations use only ordinary memory, and no CMA at all. */
    private static final class TaggedOutsideCma extends InCma {
        TaggedOutsideCma(String name, String description) {
            super(name, description);
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            return tagged ? memory().firstFree(ANY_FRAME, memory().ordinary()) : super.chooseFrame(/* tagged= */ false);
        }

        @Override
        protected FreeList[] listsForTaggedPages() {
            return new FreeList[] {memory().ordinary()};
        }
    }

    /** Like {@link InCma}, but reserves all blocks for tags while any VMA is PROT_MTE, instead of each on demand. */
    private static final class ReservedAtFirstMte extends InCma {
        ReservedAtFirstMte(String name, String description) {
            super(name, description);
        }

        @Override
        public Claim claimMode() {
            return Claim.WHEN_TAGGED;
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
                    // A frame stays on its list while it is reserved for tags, but it is not available then.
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
