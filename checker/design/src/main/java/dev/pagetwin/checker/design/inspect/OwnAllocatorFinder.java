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
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;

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
 *       the order of the swap-outs, since each page gets the next free cell.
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

    private final Supplier<ArchHooks> designFactory;
    private final WorkloadVariant variant;

    private OwnAllocatorFinder(Supplier<ArchHooks> designFactory, WorkloadVariant variant) {
        this.designFactory = designFactory;
        this.variant = variant;
    }

    /**
     * Returns the places that belong to an allocator of the design.
     *
     * @param hasLimitedCapacity whether the design has ever had no room for a page's tags. Such a design cannot have a
     *     cell for each key, and even one wrong counter can make it lose room for good. So every place that holds tags
     *     or counts pages is then returned, however small it is
     */
    static Set<Place> findPlaces(Supplier<ArchHooks> designFactory, boolean hasLimitedCapacity) {
        Set<Place> allocatorPlaces = new HashSet<>();
        for (WorkloadVariant variant : VARIANTS) {
            allocatorPlaces.addAll(new OwnAllocatorFinder(designFactory, variant).find(hasLimitedCapacity));
        }
        return allocatorPlaces;
    }

    private Set<Place> find(boolean hasLimitedCapacity) {
        IntUnaryOperator ascending = IntUnaryOperator.identity();
        // The order 31, 30, ..., 0, 32, 33, ..., 63. The last page must stay last. Otherwise a scratch buffer, which
        // holds the last page's tags, would depend on the order, and be mistaken for an allocator's memory.
        IntUnaryOperator firstHalfReversed = i -> i < PAGES / 2 ? PAGES / 2 - 1 - i : i;
        Map<Place, PlaceContents> baseline = swapOut(PAGES, ascending, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherTags = swapOut(PAGES, ascending, /* firstKey= */ 0, /* firstSeed= */ PAGES);
        Map<Place, PlaceContents> otherKeys = swapOut(PAGES, ascending, /* firstKey= */ PAGES + 1, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherOrder = swapOut(PAGES, firstHalfReversed, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, PlaceContents> lastPageOnly = swapOut(1, i -> PAGES - 1, /* firstKey= */ 0, /* firstSeed= */ 0);
        Set<Place> allocatorPlaces = new HashSet<>();
        baseline.forEach((place, contents) -> {
            if (contents.bitsOfData() <= FEW_BITS_OF_DATA && !hasLimitedCapacity) {
                return;
            }
            boolean dependsOnTags = !Objects.equals(contents, otherTags.get(place));
            boolean dependsOnOrder = !Objects.equals(contents, otherOrder.get(place));
            boolean dependsOnKeys = !Objects.equals(contents, otherKeys.get(place));
            boolean dependsOnPageCount = !Objects.equals(contents, lastPageOnly.get(place));
            boolean isHandedOut = dependsOnTags && (hasLimitedCapacity || dependsOnOrder);
            boolean countsPages = dependsOnPageCount && !dependsOnTags && !dependsOnKeys;
            if (isHandedOut || countsPages) {
                allocatorPlaces.add(place);
            }
        });
        return allocatorPlaces;
    }

    /**
     * Swaps pages out on a new instance of the design, and returns the contents of each place afterwards.
     *
     * @param order maps i to the number of the page that the i-th swap-out takes
     * @param firstKey page n gets {@code firstKey + n} as its address and as its slot
     * @param firstSeed page n gets random tags from the seed {@code firstSeed + n}
     */
    private Map<Place, PlaceContents> swapOut(int pages, IntUnaryOperator order, int firstKey, int firstSeed) {
        SwapWorkload workload = new SwapWorkload(designFactory.get(), variant, SwapWorkload.PAGES, /* seed= */ 0);
        for (int i = 0; i < pages; i++) {
            int page = order.applyAsInt(i);
            workload.reseed(firstSeed + page);
            workload.swapOutAll(/* firstVa= */ firstKey + page, /* firstSlot= */ firstKey + page, /* pages= */ 1);
        }
        return workload.contents();
    }
}
