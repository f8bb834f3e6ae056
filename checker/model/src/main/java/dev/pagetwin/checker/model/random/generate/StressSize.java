package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The machine of a {@link StressRun}.
 *
 * @param pages the pages that the stress run fills
 * @param steps the number of steps after which no further round begins, once there have been two
 */
public record StressSize(Preset preset, int pages, int steps) {
    /** The start of the name of each stress run's preset. */
    public static final String PREFIX = "stress-";

    private static final int GRANULES_4K = 256;
    private static final int GRANULES_16K = 1024;
    private static final int GRANULES_64K = 4096;

    /** Page tables and tag storage never see the tags themselves. */
    private static final int FEW_GRANULES = 2;

    /** Enough frames for a few races, since a stress run swaps each page out before it touches the next. */
    private static final int FEW_FRAMES = 6;

    private static final List<Integer> REGION_STARTS = List.of(0, 2, 16);

    private static final Set<String> PATHS = Set.of(
            "tag-range",
            "tag-heap",
            "mremap",
            "migrate",
            "large",
            "split",
            "shmem",
            "pageout",
            "punch",
            "large-swap-in",
            "lazy-free",
            "willneed");
    private static final Set<String> CONTPTE_PATHS =
            Set.of("tag-heap", "mremap", "migrate", "large", "split", "age", "batch", "smmu", "collapse");

    /** The stress run itself starts and ends processes. */
    private static final Set<String> FROZEN = Set.of("fork", "exit");

    /**
     * The machines of one lap. Those of medium size cover each pair of values of their dimensions. A machine at a limit
     * is large in one way only, since it would else be too slow. Counts lie above a power of two, where tables and
     * fields overflow.
     *
     * @param lap from 0; each has other combinations, and every second one has twice the pages and steps at some limits
     */
    public static List<StressSize> ofLap(long lap) {
        RandomNumbers random = RandomNumbers.of(lap);
        List<StressSize> sizes = new ArrayList<>(atLimits(random, lap % 2 == 0 ? 1 : 2));
        addSwapMachines(sizes, random);
        addContpteMachines(sizes, random);
        addTagStorageMachines(sizes, random);
        // A short search then meets every family.
        Collections.shuffle(sizes, random);
        return sizes;
    }

    private static Bounds base(boolean slotCache, boolean async) {
        Profile profile =
                new Profile(Profile.SaveAt.WRITEBACK, slotCache, async ? Profile.Device.ASYNC : Profile.Device.SYNC);
        return new Bounds(1, 1, FEW_FRAMES, 1, GRANULES_4K, 16, 1, profile);
    }

    private static List<StressSize> atLimits(RandomNumbers random, int scale) {
        Bounds base = base(random.oneIn(3), random.oneIn(3));
        Bounds contpte = base.withGranules(FEW_GRANULES);
        return List.of(
                of("full-swap", base.withSizes(2, 640, 320), 300, 4500),
                of("history", base.withSizes(2, 12, 8), 6, 40_000),
                of("processes", base.withSizes(Bounds.MAX_MMS, 4, 16), 3, 1200),
                of("high-numbers", base.withSizes(2, Va.MAX, 3 << 15), 24, 100),
                of("many-pages", base.withSizes(1, 1200 * scale, 2048 * scale), 1200 * scale, 100),
                of(
                        "contpte-history",
                        contpte.withPages(48).withSizes(3, 48, 16).withOrder(4).withCont(16),
                        32,
                        4000 * scale),
                of(
                        "contpte-blocks",
                        contpte.withPages(1152)
                                .withSizes(1, 1152, 16)
                                .withOrder(4)
                                .withCont(16),
                        1152,
                        200),
                of(
                        "contpte-16k",
                        contpte.withPages(384).withSizes(2, 384, 1).withOrder(7).withCont(128),
                        256,
                        100),
                of(
                        "full-tag-blocks",
                        tagStorage(base.withSizes(1, 544, 4), 2, 9, anyStart(random))
                                .withOrder(5),
                        544,
                        200),
                of(
                        "tag-block-history",
                        tagStorage(base.withSizes(2, 8, 4), 3, 1, anyStart(random))
                                .withOrder(1),
                        6,
                        4000 * scale),
                of("many-tag-blocks", tagStorage(base.withSizes(1, 72, 4), 68, 1, anyStart(random)), 72, 100));
    }

    private static int anyStart(RandomNumbers random) {
        return random.pick(REGION_STARTS);
    }

    /**
     * Pages, processes, page size, kind of memory, devices, spare slots, spare frames, slot cache and asynchronous I/O.
     */
    private static void addSwapMachines(List<StressSize> sizes, RandomNumbers random) {
        int number = 0;
        for (int[] row : Pairs.covering(random, 3, 3, 3, 4, 2, 2, 2, 2, 2)) {
            int pages = List.of(32, 80, 144).get(row[0]);
            int order = List.of(0, 0, 2, 4).get(row[3]);
            int slots = row[5] == 0 ? (pages / 32 + 1) * 32 : 4096;
            Bounds bounds = base(row[7] == 1, row[8] == 1)
                    .withPages(row[6] == 0 ? Math.max(FEW_FRAMES, 3 << order) : pages + 16)
                    .withSizes(1 + row[1], 2 * pages, slots)
                    .withGranules(
                            List.of(GRANULES_4K, GRANULES_16K, GRANULES_64K).get(row[2]))
                    .withOffsets(row[3] == 1 ? pages + 3 : 0)
                    .withOrder(order)
                    .withDevices(1 + row[4]);
            sizes.add(of("swap-" + ++number, bounds, pages, 1200));
        }
    }

    /** Blocks in a folio, folios, processes, and the PTEs in a block: 16 with 4 KB pages, and 32 with 64 KB. */
    private static void addContpteMachines(List<StressSize> sizes, RandomNumbers random) {
        int number = 0;
        for (int[] row : Pairs.covering(random, 2, 2, 2, 2)) {
            int block = 16 << row[3];
            int folio = block << row[0];
            int pages = folio * (2 + row[1]);
            Bounds bounds = base(/* slotCache= */ false, /* async= */ false)
                    .withGranules(FEW_GRANULES)
                    .withPages(pages + folio)
                    .withSizes(2 + row[2], 2 * pages, folio)
                    .withOrder(Integer.numberOfTrailingZeros(folio))
                    .withCont(block);
            sizes.add(of("contpte-" + ++number, bounds, pages, 300));
        }
    }

    /**
     * Blocks, pages in a block, folio order, processes, and whether the region begins off the alignment of its blocks.
     */
    private static void addTagStorageMachines(List<StressSize> sizes, RandomNumbers random) {
        int number = 0;
        for (int[] row : Pairs.covering(random, 2, 2, 2, 2, 2)) {
            int order = List.of(2, 7).get(row[2]);
            int pages = Math.max(72, 1 << order);
            Bounds machine =
                    base(/* slotCache= */ false, /* async= */ false).withSizes(1 + row[3], pages + (1 << order), 4);
            int start = row[4] == 0 ? 0 : random.pick(REGION_STARTS.subList(1, REGION_STARTS.size()));
            Bounds bounds = tagStorage(
                    machine, List.of(8, 18).get(row[0]), List.of(1, 3).get(row[1]), start);
            sizes.add(of("tag-blocks-" + ++number, bounds.withOrder(order), pages, 2000));
        }
    }

    private static StressSize of(String name, Bounds bounds, int pages, int steps) {
        Set<String> paths = new HashSet<>(bounds.cont() > 1 ? CONTPTE_PATHS : PATHS);
        if (!bounds.regions().isEmpty()) {
            paths.addAll(Set.of("batch", "tagged-alloc"));
        }
        return new StressSize(new Preset(PREFIX + name, "real sizes", bounds, paths, FROZEN), pages, steps);
    }

    /** One region with the ratio of real hardware. It may begin off the alignment of its blocks. */
    private static Bounds tagStorage(Bounds bounds, int blocks, int blockPages, int start) {
        int tagPages = blocks * blockPages;
        int dataPages = tagPages * Region.RATIO;
        return bounds.withGranules(FEW_GRANULES)
                .withPages(start + dataPages + tagPages)
                .withRegions(
                        List.of(new Region(start, dataPages, start + dataPages, tagPages, blockPages, Region.RATIO)));
    }

    /** Whether the stress run fills swap. The others fill memory: contpte blocks, or blocks of tag storage. */
    public boolean fillsSwap() {
        return preset.bounds().cont() == 0 && preset.bounds().regions().isEmpty();
    }

    /** The largest numbers among some sizes. */
    public static String describe(List<StressSize> sizes) {
        List<String> parts = new ArrayList<>();
        addLargest(parts, sizes, "tagged page", StressSize::pages);
        addLargest(
                parts,
                sizes,
                "swap slot",
                size -> size.fillsSwap() ? size.preset.bounds().slots() : 0);
        addLargest(
                parts,
                sizes,
                "granule",
                size -> size.fillsSwap() ? size.preset.bounds().granules() : 0);
        addLargest(parts, sizes, "contiguous PTE", size -> size.preset.bounds().cont());
        addLargest(
                parts,
                sizes,
                "tag block",
                size -> size.preset.bounds().regions().stream()
                        .mapToInt(region -> region.tagPages() / region.blockPages())
                        .sum());
        return "with " + String.join(", ", parts);
    }

    private static void addLargest(
            List<String> parts, List<StressSize> sizes, String noun, ToIntFunction<StressSize> number) {
        int largest = sizes.stream().mapToInt(number).max().orElse(0);
        if (largest > 0) {
            parts.add(Phrases.count(largest, noun));
        }
    }
}
