package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.WorkloadVariant.ReleasePath;
import dev.pagetwin.checker.design.inspect.WorkloadVariant.TagPattern;
import dev.pagetwin.checker.design.inspect.graph.ObjectGraph.Place;
import dev.pagetwin.impl.arch.ArchHooks;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Finds the places where a design (the implementation under test) runs an allocator of its own over fixed memory, such
 * as a slab with a bitmap. A {@link Place} is a field of the design or a part of one, such as the elements of an array.
 * pagetwin finds leaks by counting Java objects, but a leak in such an allocator changes no count. So the design must
 * check these places itself.
 *
 * <p>An array that is indexed by a key (a swap slot or an address) is harmless: each key has its own cell, so nothing
 * can leak. To tell such an array from an allocator, this class swaps pages out on several new instances of the design,
 * changes one thing each time, and compares the contents of each place. A place belongs to an allocator in two cases:
 *
 * <ul>
 *   <li>The place is the memory that is handed out, like the slab. Its contents depend on the tags. They also depend on
 *       the order of the swap-outs, since each page gets the next free cell. If the design has ever run out of room,
 *       depending on the tags is enough.
 *   <li>The place records what is handed out, like the bitmap. Its contents depend on the number of pages, but neither
 *       on their tags nor on their keys.
 * </ul>
 */
final class OwnAllocatorFinder {
    /** The number of pages that are swapped out on each instance. */
    private static final int PAGES = 64;

    /**
     * A place with at most this many objects or set bits is too small to keep track of {@link #PAGES} pages. It holds
     * only counters, or an entry for each process or frame.
     */
    private static final int FEW_BITS_OF_DATA = 7;

    /** The kinds of page that are tried: private pages with random or uniform tags, and shmem pages. */
    private static final List<WorkloadVariant> VARIANTS = List.of(
            new WorkloadVariant(
                    /* shmem= */ false, ReleasePath.ZAP, TagPattern.RANDOM, WorkloadVariant.REAL_PAGE_GRANULES),
            new WorkloadVariant(
                    /* shmem= */ false, ReleasePath.ZAP, TagPattern.UNIFORM, WorkloadVariant.REAL_PAGE_GRANULES),
            new WorkloadVariant(
                    /* shmem= */ true, ReleasePath.ZAP, TagPattern.RANDOM, WorkloadVariant.REAL_PAGE_GRANULES));

    /** Which changes to the swap-outs also change the contents of a place. */
    private record Dependence(boolean onTags, boolean onKeys, boolean onOrder, boolean onPageCount) {}

    private final Supplier<ArchHooks> designFactory;
    private final WorkloadVariant variant;
    private final boolean hasLimitedCapacity;

    private OwnAllocatorFinder(Supplier<ArchHooks> designFactory, WorkloadVariant variant, boolean hasLimitedCapacity) {
        this.designFactory = designFactory;
        this.variant = variant;
        this.hasLimitedCapacity = hasLimitedCapacity;
    }

    /**
     * Returns the places that belong to an allocator of the design.
     *
     * @param hasLimitedCapacity whether the design has ever had no room for a page's tags
     */
    static Set<Place> findPlaces(Supplier<ArchHooks> designFactory, boolean hasLimitedCapacity) {
        Set<Place> allocatorPlaces = new HashSet<>();
        for (WorkloadVariant variant : VARIANTS) {
            allocatorPlaces.addAll(new OwnAllocatorFinder(designFactory, variant, hasLimitedCapacity).find());
        }
        return allocatorPlaces;
    }

    private Set<Place> find() {
        int[] ascending = IntStream.range(0, PAGES).toArray();
        int[] lastPage = {PAGES - 1};
        Map<Place, PlaceContents> baseline = swapOut(ascending, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherTags = swapOut(ascending, /* firstKey= */ 0, /* firstSeed= */ PAGES);
        Map<Place, PlaceContents> otherKeys = swapOut(ascending, /* firstKey= */ PAGES + 1, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherOrder = swapOut(firstHalfReversed(), /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherPageCount = swapOut(lastPage, /* firstKey= */ 0, /* firstSeed= */ 0);
        Set<Place> allocatorPlaces = new HashSet<>();
        baseline.forEach((place, contents) -> {
            Dependence depends = new Dependence(
                    !Objects.equals(contents, otherTags.get(place)),
                    !Objects.equals(contents, otherKeys.get(place)),
                    !Objects.equals(contents, otherOrder.get(place)),
                    !Objects.equals(contents, otherPageCount.get(place)));
            if (belongsToAllocator(contents, depends)) {
                allocatorPlaces.add(place);
            }
        });
        return allocatorPlaces;
    }

    /**
     * The pages 31, 30, ..., 0, 32, 33, ..., 63. The last page must stay last. Otherwise a scratch buffer, which holds
     * the last page's tags, would depend on the order, and be mistaken for a slab.
     */
    private static int[] firstHalfReversed() {
        int half = PAGES / 2;
        return IntStream.range(0, PAGES).map(i -> i < half ? half - 1 - i : i).toArray();
    }

    private boolean belongsToAllocator(PlaceContents contents, Dependence depends) {
        boolean isLikeBitmap = depends.onPageCount() && !depends.onTags() && !depends.onKeys();
        if (hasLimitedCapacity) {
            // Such a design cannot have a cell for each key, so any place that holds tags is handed out. Size does not
            // matter either, since even one wrong counter can make the design lose room for good.
            return depends.onTags() || isLikeBitmap;
        }
        boolean isLikeSlab = depends.onTags() && depends.onOrder();
        return contents.bitsOfData() > FEW_BITS_OF_DATA && (isLikeSlab || isLikeBitmap);
    }

    /**
     * Swaps pages out on a new instance of the design, and returns the contents of each place afterwards.
     *
     * @param pages the numbers of the pages, in the order of their swap-outs
     * @param firstKey page n gets {@code firstKey + n} as its address and as its slot
     * @param firstSeed page n gets random tags from the seed {@code firstSeed + n}
     */
    private Map<Place, PlaceContents> swapOut(int[] pages, int firstKey, int firstSeed) {
        SwapWorkload workload = new SwapWorkload(designFactory.get(), variant, SwapWorkload.PAGES, /* seed= */ 0);
        for (int page : pages) {
            workload.reseed(firstSeed + page);
            workload.swapOutAll(/* firstVa= */ firstKey + page, /* firstSlot= */ firstKey + page, /* pages= */ 1);
        }
        return workload.contents();
    }
}
