package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.design.inspect.ObjectGraph.Place;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Contents;
import dev.pagetwin.checker.design.inspect.SwapWorkload.TagKind;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Variant;
import dev.pagetwin.checker.design.inspect.SwapWorkload.Way;
import dev.pagetwin.impl.arch.ArchHooks;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;

/**
 * Finds memory that a design hands out itself, such as a slab with a bitmap. A leak there changes no count of objects.
 * An array by slot or by address cannot leak, since each key has a cell of its own. So the same pages are swapped out
 * in several ways, to see whether the key alone decides which cells change.
 */
final class FixedPools {
    private static final int PAGES = 64;

    /**
     * A pool needs more marks than this for its pages. A place with fewer has counters, or an entry for each process or
     * frame.
     */
    private static final int FEW_MARKS = 7;

    private static final List<Variant> VARIANTS = List.of(
            new Variant(/* shmem= */ false, Way.ZAP, TagKind.RANDOM, 256, 0),
            new Variant(/* shmem= */ false, Way.ZAP, TagKind.UNIFORM, 256, 0),
            new Variant(/* shmem= */ true, Way.ZAP, TagKind.RANDOM, 256, 0));

    private final Supplier<ArchHooks> designs;
    private final Variant variant;

    private FixedPools(Supplier<ArchHooks> designs, Variant variant) {
        this.designs = designs;
        this.variant = variant;
    }

    /**
     * The places that are handed out, and those that record what is handed out.
     *
     * @param canBeFull whether the design has refused a page. It then has no cell for each key, and even a counter can
     *     leak
     */
    static Set<Place> of(Supplier<ArchHooks> designs, boolean canBeFull) {
        Set<Place> pools = new HashSet<>();
        for (Variant variant : VARIANTS) {
            pools.addAll(new FixedPools(designs, variant).find(canBeFull));
        }
        return pools;
    }

    private Set<Place> find(boolean canBeFull) {
        IntUnaryOperator ascending = IntUnaryOperator.identity();
        // The last pages keep their order, so that a scratch buffer ends the same.
        IntUnaryOperator firstHalfReversed = i -> i < PAGES / 2 ? PAGES / 2 - 1 - i : i;
        Map<Place, Contents> plain = swapOut(PAGES, ascending, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, Contents> otherTags = swapOut(PAGES, ascending, /* firstKey= */ 0, /* firstSeed= */ PAGES);
        Map<Place, Contents> otherKeys = swapOut(PAGES, ascending, /* firstKey= */ PAGES + 1, /* firstSeed= */ 0);
        Map<Place, Contents> otherOrder = swapOut(PAGES, firstHalfReversed, /* firstKey= */ 0, /* firstSeed= */ 0);
        Map<Place, Contents> lastPageOnly = swapOut(1, i -> PAGES - 1, /* firstKey= */ 0, /* firstSeed= */ 0);
        Set<Place> pools = new HashSet<>();
        plain.forEach((place, contents) -> {
            if (contents.marks() <= FEW_MARKS && !canBeFull) {
                return;
            }
            boolean holdsTags = !Objects.equals(contents, otherTags.get(place));
            boolean isHandedOut = holdsTags && (canBeFull || !Objects.equals(contents, otherOrder.get(place)));
            boolean countsPages = !holdsTags
                    && Objects.equals(contents, otherKeys.get(place))
                    && !Objects.equals(contents, lastPageOnly.get(place));
            if (isHandedOut || countsPages) {
                pools.add(place);
            }
        });
        return pools;
    }

    /**
     * What a new instance holds with pages in swap. A page's number gives its slot and address, and the seed of its
     * tags.
     */
    private Map<Place, Contents> swapOut(int pages, IntUnaryOperator order, int firstKey, int firstSeed) {
        SwapWorkload workload = new SwapWorkload(designs.get(), variant, SwapWorkload.PAGES, 0);
        for (int i = 0; i < pages; i++) {
            int page = order.applyAsInt(i);
            workload.reseed(firstSeed + page);
            workload.swapOutAll(firstKey + page, firstKey + page, 1);
        }
        return workload.contents();
    }
}
