package dev.pagetwin.checker.reviews.policy;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.manager.AllocationPolicy;
import dev.pagetwin.impl.manager.Config;
import dev.pagetwin.impl.manager.FreeFrames;
import dev.pagetwin.impl.manager.FreeFrames.Area;
import dev.pagetwin.spec.id.PfnNo;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps tagged and untagged pages apart, so that few blocks hold tags. A group is a block of tag storage and the frames
 * whose tags it can hold. The proposal has a {@code free_area} for each {@link Use} of a group.
 */
final class FreeListsPolicy implements AllocationPolicy {
    private enum Use {
        TAGGED,
        UNTAGGED,
        FREE
    }

    private static final List<Use> FOR_TAGGED = List.of(Use.TAGGED, Use.FREE, Use.UNTAGGED);
    private static final List<Use> FOR_UNTAGGED = List.of(Use.UNTAGGED, Use.FREE, Use.TAGGED);

    // For each use, the groups that may have room. Only hints: migration and faults change a group unseen.
    private final List<BitSet> withPage =
            Stream.of(Use.values()).map(_ -> new BitSet()).toList();
    private final List<BitSet> withFolio =
            Stream.of(Use.values()).map(_ -> new BitSet()).toList();

    /** A group's use is settled only after the step that allocates or frees, so the next allocation files these. */
    private final BitSet unfiled = new BitSet();

    private boolean hasBooted;

    @Override
    public void freed(FreeFrames free, @PfnNo int frame) {
        unfiled.set(
                (free.blockOf(frame) - free.config().frames()) / free.config().blockFrames());
    }

    @Override
    public @PfnNo int allocate(FreeFrames free, int order, boolean tagged) {
        if (!hasBooted) {
            unfiled.set(0, free.config().storageFrames() / free.config().blockFrames());
            hasBooted = true;
        }
        for (int group = unfiled.nextSetBit(0); group >= 0; group = unfiled.nextSetBit(group + 1)) {
            file(group, useOf(free, group));
        }
        unfiled.clear();
        for (Use use : tagged ? FOR_TAGGED : FOR_UNTAGGED) {
            BitSet groups = (order == 0 ? withPage : withFolio).get(use.ordinal());
            for (int group = groups.nextSetBit(0); group >= 0; group = groups.nextSetBit(group + 1)) {
                @PfnNo int frame = takeFrom(free, group, order, tagged);
                if (frame != Ids.NO_PFN) {
                    unfiled.set(group);
                    return frame;
                }
                groups.clear(group);
            }
        }
        // A tagged allocation takes a group off its list even if the block's own frames are free.
        return tagged || order > 0 ? Ids.NO_PFN : free.take(Area.STORAGE, order);
    }

    private void file(int group, Use use) {
        for (Use list : Use.values()) {
            withPage.get(list.ordinal()).set(group, list == use);
            withFolio.get(list.ordinal()).set(group, list == use);
        }
    }

    private static Use useOf(FreeFrames free, int group) {
        if (free.holdsTags(blockOf(free, group))) {
            return Use.TAGGED;
        }
        for (int frame = dataStart(free, group); frame < dataStart(free, group + 1); frame++) {
            if (!free.isFree(Ids.pfn(frame))) {
                return Use.UNTAGGED;
            }
        }
        return Use.FREE;
    }

    private static @PfnNo int takeFrom(FreeFrames free, int group, int order, boolean tagged) {
        int block = blockOf(free, group);
        // A large folio in tag storage would cover the blocks of other groups.
        @PfnNo
        int frame = tagged || order > 0
                ? Ids.NO_PFN
                : takeBetween(free, block, block + free.config().blockFrames(), order);
        return frame == Ids.NO_PFN
                ? takeBetween(free, dataStart(free, group), dataStart(free, group + 1), order)
                : frame;
    }

    private static @PfnNo int takeBetween(FreeFrames free, int start, int end, int order) {
        int pages = 1 << order;
        for (int first = Math.ceilDiv(start, pages) * pages; first < end; first += pages) {
            if (free.takeAt(Ids.pfn(first), order)) {
                return Ids.pfn(first);
            }
        }
        return Ids.NO_PFN;
    }

    private static @PfnNo int blockOf(FreeFrames free, int group) {
        return Ids.pfn(free.config().frames() + group * free.config().blockFrames());
    }

    private static int dataStart(FreeFrames free, int group) {
        Config config = free.config();
        return Math.min(config.frames(), group * config.blockFrames() * config.ratio());
    }
}
