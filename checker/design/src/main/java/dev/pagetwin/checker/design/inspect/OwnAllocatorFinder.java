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
 * as a slab with a bitmap. A {@link Place} is a field of the design, with a path below that field. A leak there changes
 * no count of Java objects, so {@link LeakRule} cannot see it, and the design must check it itself.
 *
 * <p>An array that is indexed by a key (a swap slot or an address) is harmless: each key has its own cell, so nothing
 * can leak. To tell such an array from an allocator, the same pages are swapped out on several new instances of the
 * design, with one thing changed each time. A place belongs to an allocator in two cases:
 *
 * <ul>
 *   <li>The place is the memory that is handed out: it depends on the tags, and also on the order of the pages.
 *   <li>The place records what is handed out: it depends on the number of pages, but neither on their tags nor on their
 *       keys.
 * </ul>
 */
final class OwnAllocatorFinder {
    private static final int PAGES = 64;

    /**
     * A place with this little data cannot track the pages of a pool. It holds only counters, or an entry for each
     * process or frame.
     */
    private static final int FEW_BITS_OF_DATA = 7;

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
     * @param hasLimitedCapacity whether the design has ever refused a page. Such a design cannot have a cell for each
     *     key. It can lose capacity in any place that holds tags or counts pages, even in a single wrong counter
     */
    static Set<Place> findPlaces(Supplier<ArchHooks> designFactory, boolean hasLimitedCapacity) {
        Set<Place> pools = new HashSet<>();
        for (WorkloadVariant variant : VARIANTS) {
            pools.addAll(new OwnAllocatorFinder(designFactory, variant).find(hasLimitedCapacity));
        }
        return pools;
    }

    private Set<Place> find(boolean hasLimitedCapacity) {
        IntUnaryOperator ascending = IntUnaryOperator.identity();
        // The last pages keep their order, so that a scratch buffer, which holds the last page's tags, is not mistaken
        // for a pool.
        IntUnaryOperator firstHalfReversed = i -> i < PAGES / 2 ? PAGES / 2 - 1 - i : i;
        Map<Place, PlaceContents> baseline = swapOut(PAGES, ascending, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherTags = swapOut(PAGES, ascending, /* firstKey= */ 0, /* firstSeed= */ PAGES);
        Map<Place, PlaceContents> otherKeys = swapOut(PAGES, ascending, /* firstKey= */ PAGES + 1, /* firstSeed= */ 0);
        Map<Place, PlaceContents> otherOrder = swapOut(PAGES, firstHalfReversed, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, PlaceContents> lastPageOnly = swapOut(1, i -> PAGES - 1, /* firstKey= */ 0, /* firstSeed= */ 0);
        Set<Place> pools = new HashSet<>();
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
                pools.add(place);
            }
        });
        return pools;
    }

    /**
     * Swaps pages out on a new instance of the design, and returns the contents of each place afterwards.
     *
     * @param order gives the number of the page that is swapped out at each position
     * @param firstKey the slot and address of page 0. Page n has this plus n
     * @param firstSeed the seed of the tags of page 0. Page n has this plus n
     */
    private Map<Place, PlaceContents> swapOut(int pages, IntUnaryOperator order, int firstKey, int firstSeed) {
        SwapWorkload workload = new SwapWorkload(designFactory.get(), variant, SwapWorkload.PAGES, /* seed= */ 0);
        for (int i = 0; i < pages; i++) {
            int page = order.applyAsInt(i);
            workload.reseed(firstSeed + page);
            workload.swapOutAll(firstKey + page, firstKey + page, /* pages= */ 1);
        }
        return workload.contents();
    }
}
