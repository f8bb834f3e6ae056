package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.Tuning.Claim;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.FreeFrames;
import dev.pagetwin.impl.manager.FreeFrames.Area;
import dev.pagetwin.spec.id.PfnNo;
import java.util.Locale;

/** The ways to lend tag storage that the review of the series discussed, in its order. */
public enum Policy {
    FREE_LISTS("separate free lists: tagged, untagged, and whole tag blocks with their data"),
    ZONE("a separate zone, preferred for untagged allocations"),
    NUMA("a CPU-less node, the last fallback for any allocation"),
    MIGRATE_TYPE("a separate migratetype, the last fallback for untagged allocations"),
    CMA_SEPARATE("CMA, and no tagged page in any CMA"),
    CMA_SHARED("CMA, with separate free lists of ordinary CMA for tagged pages"),
    CMA_PUT_BACK("CMA; a frame that cannot be tagged goes to the end of the list"),
    FIRST_MTE("CMA, all reserved for tags while any VMA is PROT_MTE"),
    CARVED_OUT("no data in tag storage ever");

    private final String description;

    Policy(String description) {
        this.description = description;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public String description() {
        return description;
    }

    /** A fresh instance, for one machine. */
    AllocationPolicy create() {
        return switch (this) {
            case FREE_LISTS -> new FreeListsPolicy();
            case ZONE -> AllocationPolicy.STORAGE_FIRST;
            // A node's distance is only a preference, so a tagged allocation falls back to it too.
            case NUMA -> (free, order, _) -> storageLast(free, order, /* tagged= */ false);
            case MIGRATE_TYPE -> Policy::storageLast;
            case CMA_SEPARATE -> new TaggedOutsideCma();
            case CMA_SHARED -> new SplitCma(Claim.ON_DEMAND);
            case CMA_PUT_BACK -> new PutBack();
            case FIRST_MTE -> new SplitCma(Claim.WHEN_TAGGED);
            case CARVED_OUT -> new SplitCma(Claim.ALWAYS);
        };
    }

    private static @PfnNo int storageLast(FreeFrames free, int order, boolean tagged) {
        @PfnNo int frame = free.takeOutsideStorage(order);
        return frame == Ids.NO_PFN && !tagged ? free.take(Area.STORAGE, order) : frame;
    }

    /** As in {@code __rmqueue}, CMA, which includes tag storage, comes first if it has most of the free frames. */
    private static boolean isCmaFirst(FreeFrames free) {
        return free.count(Area.CMA) + free.count(Area.STORAGE) > free.count(Area.ORDINARY);
    }

    /** Tag storage is the part of CMA that untagged pages try first, and that tagged pages skip. */
    private record SplitCma(Claim claim) implements AllocationPolicy {
        @Override
        public @PfnNo int allocate(FreeFrames free, int order, boolean tagged) {
            if (tagged) {
                return free.takeOutsideStorage(order);
            }
            @PfnNo int frame = isCmaFirst(free) ? Ids.NO_PFN : free.take(Area.ORDINARY, order);
            return frame == Ids.NO_PFN ? STORAGE_FIRST.allocate(free, order, /* tagged= */ false) : frame;
        }
    }

    /** Tag storage and the rest of CMA share their free lists. */
    private abstract static class MixedCma implements AllocationPolicy {
        abstract @PfnNo int takeTaggedFromCma(FreeFrames free, int order);

        @Override
        public boolean listsStorageAsCma() {
            return true;
        }

        @Override
        public @PfnNo int allocate(FreeFrames free, int order, boolean tagged) {
            @PfnNo int frame = isCmaFirst(free) ? Ids.NO_PFN : free.take(Area.ORDINARY, order);
            if (frame == Ids.NO_PFN) {
                frame = tagged ? takeTaggedFromCma(free, order) : free.take(Area.CMA, order);
            }
            return frame == Ids.NO_PFN ? free.take(Area.ORDINARY, order) : frame;
        }
    }

    private static final class TaggedOutsideCma extends MixedCma {
        @Override
        @PfnNo
        int takeTaggedFromCma(FreeFrames free, int order) {
            return Ids.NO_PFN;
        }
    }

    /** The only policy that searches a free list. */
    static final class PutBack extends MixedCma {
        private int looked;
        private int mostLooked = 1;

        @Override
        @PfnNo
        int takeTaggedFromCma(FreeFrames free, int order) {
            looked = 0;
            return free.take(Area.CMA, order, first -> {
                mostLooked = Math.max(mostLooked, ++looked);
                return !free.isStorage(Ids.pfn(first + (1 << order) - 1));
            });
        }

        /** The most entries of the free lists that one allocation has looked at. */
        int mostLooked() {
            return mostLooked;
        }
    }
}
