package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.PolicyMemory.ANY_FRAME;

import dev.pagetwin.checker.reviews.policy.PolicyMemory.FrameFilter;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Supplier;

/**
 * The page allocation policies that were discussed in the review of the arm64 patch series "dynamic tag storage". The
 * series lets <em>tag storage</em>, the memory for MTE tags, hold data pages while no tags need it. Tag storage is
 * divided into <em>blocks</em>, and each block stores the tags of a fixed range of other frames. When a block is needed
 * for tags, the data pages in it must be migrated away. A page that lies in tag storage cannot be tagged itself.
 *
 * <p>A {@link Policy} chooses from three free lists: ordinary memory, CMA and tag storage. Some policies keep tag
 * storage on the CMA list instead of its own list. The policies also differ in when an allocation takes a frame of tag
 * storage.
 */
final class Policies {
    /** A factory for each policy, in the order of the review. Each model kernel needs its own instance of a policy. */
    public static final List<Supplier<Policy>> ALL = List.of(
            FreeListsPolicy::new,
            () -> new Zone("zone", "a separate zone, preferred for untagged allocations"),
            () -> new NumaNode("numa", "a CPU-less node, the last fallback for any allocation"),
            () -> new StorageLast("migrate-type", "a separate migratetype, the last fallback for untagged allocations"),
            () -> new TaggedOutsideCma("cma-separate", "CMA, and no tagged page in any CMA"),
            () -> new InCma("cma-shared", "CMA, with separate free lists of ordinary CMA for tagged pages"),
            () -> new PutBack("cma-put-back", "CMA; a frame that cannot be tagged goes to the end of the list"),
            () -> new ReservedAtFirstMte("first-mte", "CMA, all reserved for tags while any VMA is PROT_MTE"),
            () -> new ReservedAtBoot("carved-out", "no data in tag storage ever"));

    private Policies() {}

    /** Keeps tag storage on its own list: the last fallback for untagged allocations, never used for tagged ones. */
    private static class StorageLast extends Policy {
        StorageLast(String name, String description) {
            super(name, description);
        }

        @Override
        protected boolean hasSeparateStorageList() {
            return true;
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            Choice outsideStorage = memory().firstFree(ANY_FRAME, memory().ordinaryAndCma());
            if (outsideStorage.foundNoFrame() && !tagged) {
                return memory().firstFree(ANY_FRAME, memory().storage());
            }
            return outsideStorage;
        }
    }

    /** Reserves all blocks for tags at boot, so that tag storage never holds data. */
    private static final class ReservedAtBoot extends StorageLast {
        ReservedAtBoot(String name, String description) {
            super(name, description);
        }

        @Override
        public Claim whenToReserveBlocks() {
            return Claim.ALWAYS;
        }
    }

    /**
     * Makes tag storage the highest memory zone. Untagged allocations try it first, as movable allocations prefer the
     * highest zone. Tagged allocations skip it.
     */
    private static final class Zone extends StorageLast {
        Zone(String name, String description) {
            super(name, description);
        }

        @Override
        public Choice chooseFrame(boolean tagged) {
            if (!tagged) {
                Choice inStorage = memory().firstFree(ANY_FRAME, memory().storage());
                if (!inStorage.foundNoFrame()) {
                    return inStorage;
                }
            }
            return super.chooseFrame(tagged);
        }
    }

    /**
     * Makes tag storage a NUMA node without CPUs. A node's distance is only a preference, so even a tagged allocation
     * falls back to tag storage, where its page cannot be tagged.
     */
    private static final class NumaNode extends StorageLast {
        NumaNode(String name, String description) {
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
            FrameFilter outsideStorage = frame -> !memory().isStorage(frame);
            return memory().firstFree(tagged ? outsideStorage : ANY_FRAME, memory().ordinaryAndCma());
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
        public Claim whenToReserveBlocks() {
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
                    // A frame that is reserved for tags stays on its list, but does not count as scanned.
                    if (memory().isAvailable(frame)) {
                        framesScanned++;
                        if (!memory().isStorage(frame)) {
                            return new Choice(frame, framesScanned);
                        }
                    }
                    list.remove(frame);
                    list.addLast(frame);
                }
            }
            return new Choice(Ids.NO_PFN, framesScanned);
        }
    }
}
