package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Supplier;

/** The allocation policies proposed for reusing idle MTE tag storage as data pages, in order of discussion. */
final class Policies {
    /** Policy factories. Each model instance needs its own policy. */
    public static final List<Supplier<Policy>> ALL = List.of(
            FreeLists::new,
            () -> new Zone("zone", "a separate zone, preferred for untagged allocations"),
            () -> new Node("numa", "a CPU-less node, the last fallback for any allocation"),
            () -> new Last("migrate-type", "a separate migratetype, the last fallback for untagged allocations"),
            () -> new Mixed("cma-separate", "CMA, and no tagged page in any CMA") {
                @Override
                public Choice choose(boolean tagged) {
                    return tagged ? first(frame -> true, ordinary()) : super.choose(false);
                }

                @Override
                protected FreeList[] taggable() {
                    return new FreeList[] {ordinary()};
                }
            },
            () -> new Mixed("cma-shared", "CMA, with separate free lists of ordinary CMA for tagged pages"),
            () -> new PutBack("cma-put-back", "CMA; a frame that cannot be tagged goes to the end of the list"),
            () -> new Mixed("first-mte", "CMA, all reserved for tags while any VMA is PROT_MTE") {
                @Override
                public Claim claim() {
                    return Claim.WHEN_TAGGED;
                }
            },
            () -> new Last("carved-out", "no data in tag storage ever") {
                @Override
                public Claim claim() {
                    return Claim.ALWAYS;
                }
            });

    private Policies() {}

    /**
     * Separate {@code free_area}s for whole tag blocks with their data pages, for partly used tagged blocks, and for
     * partly used untagged blocks. An allocation tries its own kind, then splits a whole block, then falls back to the
     * other kind. Tagged allocations prefer frames that need no migration.
     */
    private static final class FreeLists extends Policy {
        FreeLists() {
            super("free-lists", "separate free lists: tagged, untagged, and whole tag blocks with their data");
        }

        @Override
        protected boolean keepsSeparate() {
            return true;
        }

        @Override
        public Choice choose(boolean tagged) {
            return tagged ? forTags(frame -> true) : forData();
        }

        private Choice forTags(Test test) {
            Choice own = first(frame -> test.fits(frame) && holdsTags(block(frame)), ordinary(), cma());
            Choice whole = own.refused()
                    ? first(frame -> test.fits(frame) && isEntirelyFree(block(frame)), ordinary(), cma())
                    : own;
            Choice empty =
                    whole.refused() ? first(frame -> test.fits(frame) && ready(frame), ordinary(), cma()) : whole;
            return empty.refused() ? first(test, ordinary(), cma()) : empty;
        }

        private Choice forData() {
            FreeList[] lists = {storage(), ordinary(), cma()};
            Choice own = first(frame -> !holdsTags(block(frame)) && !isEntirelyFree(block(frame)), lists);
            // Any tag storage still available belongs to a whole block, so it already precedes the other kind.
            return own.refused() ? first(frame -> true, lists) : own;
        }

        private boolean isEntirelyFree(@PfnNo int block) {
            for (int i = 0; i < frames(); i++) {
                if (block(Ids.pfn(i)) == block && !free(Ids.pfn(i))) {
                    return false;
                }
            }
            return true;
        }

        @Override
        public Choice target(boolean tagged) {
            Choice ready = tagged ? forTags(this::ready) : new Choice(Ids.NO_PFN, 0);
            return ready.refused() ? super.target(tagged) : ready;
        }
    }

    /** Keeps tag storage on its own list: the last fallback for untagged allocations, never used for tagged ones. */
    private static class Last extends Policy {
        Last(String name, String description) {
            super(name, description);
        }

        @Override
        protected boolean keepsSeparate() {
            return true;
        }

        @Override
        public Choice choose(boolean tagged) {
            Choice data = first(frame -> true, balanced());
            return data.refused() && !tagged ? first(frame -> true, storage()) : data;
        }
    }

    /** Prefers tag storage for data, as movable allocations prefer the highest zone. */
    private static final class Zone extends Last {
        Zone(String name, String description) {
            super(name, description);
        }

        @Override
        public Choice choose(boolean tagged) {
            Choice zone = tagged ? new Choice(Ids.NO_PFN, 0) : first(frame -> true, storage());
            return zone.refused() ? super.choose(tagged) : zone;
        }
    }

    /** NUMA distance is only a preference, so tagged allocations also fall back to tag storage. */
    private static final class Node extends Last {
        Node(String name, String description) {
            super(name, description);
        }

        @Override
        public boolean mayTagStorage() {
            return true;
        }

        @Override
        public Choice choose(boolean tagged) {
            return super.choose(false);
        }
    }

    /** Puts tag storage in CMA. Tagged allocations skip it. */
    private static class Mixed extends Policy {
        Mixed(String name, String description) {
            super(name, description);
        }

        @Override
        protected boolean keepsSeparate() {
            return false;
        }

        @Override
        public Choice choose(boolean tagged) {
            return first(frame -> !tagged || !isStorage(frame), balanced());
        }
    }

    /** Like {@link Mixed}, but recognises tag storage only frame by frame, at the head of the free list. */
    private static final class PutBack extends Mixed {
        PutBack(String name, String description) {
            super(name, description);
        }

        @Override
        public Choice choose(boolean tagged) {
            return tagged ? searched() : super.choose(false);
        }

        private Choice searched() {
            int framesScanned = 0;
            for (FreeList list : balanced()) {
                for (int left = list.size(); left > 0; left--) {
                    @PfnNo int frame = Ids.pfn(list.at(0));
                    boolean seen = available(frame);
                    framesScanned += seen ? 1 : 0;
                    if (seen && !isStorage(frame)) {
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
