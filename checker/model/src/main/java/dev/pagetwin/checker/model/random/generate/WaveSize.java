package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * The machine of a {@link Wave}. One that is large in every way would be too slow, so each is large in one or two.
 *
 * @param pages the pages that the wave fills
 * @param steps the number of steps after which no further round begins
 */
public record WaveSize(Preset preset, int pages, int steps) {
    /** The start of the name of each wave's preset. */
    public static final String PREFIX = "wave-";

    private static final int GRANULES_4K = 256;
    private static final int GRANULES_16K = 1024;
    private static final int GRANULES_64K = 4096;

    /** Page tables and tag storage never see the tags themselves. */
    private static final int FEW_GRANULES = 2;

    /** Enough frames for a few races, since a wave swaps each page out before it touches the next. */
    private static final int FEW_FRAMES = 6;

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

    /** The wave itself starts and ends processes. */
    private static final Set<String> FROZEN = Set.of("fork", "exit");

    /**
     * Every kind of machine, with random details. Counts lie above a power of two, where tables and fields overflow.
     *
     * @param scale 1, or 2 for twice the pages and steps in the largest ones
     */
    public static List<WaveSize> draw(RandomNumbers random, int scale) {
        Profile profile = new Profile(
                Profile.SaveAt.WRITEBACK,
                /* slotCache= */ random.oneIn(3),
                random.oneIn(3) ? Profile.Device.ASYNC : Profile.Device.SYNC);
        Bounds base = new Bounds(1, 1, FEW_FRAMES, 1, GRANULES_4K, 16, 1, profile);
        Bounds contpte = base.withGranules(FEW_GRANULES);
        return List.of(
                of("slots", base.withSizes(3, 96, 4096), 40, 1500),
                of(
                        "contpte",
                        contpte.withPages(96).withSizes(2, 96, 32).withOrder(4).withCont(16),
                        48,
                        800),
                of(
                        "tag-blocks",
                        tagStorage(base.withSizes(2, 80, 4), 18, 1, random).withOrder(2),
                        72,
                        400),
                of("64k-pages", base.withSizes(2, 48, 64).withGranules(GRANULES_64K), 24, 1000),
                of("full-swap", base.withSizes(2, 640, 320), 300, 4500),
                of(
                        "contpte-folios",
                        contpte.withPages(192)
                                .withSizes(2, 256, 64)
                                .withOrder(6)
                                .withCont(16),
                        128,
                        500),
                of(
                        "full-tag-blocks",
                        tagStorage(base.withSizes(1, 320, 4), 2, 9, random).withOrder(5),
                        320,
                        200),
                of("history", base.withSizes(2, 12, 8), 6, 40_000),
                of("shmem", base.withSizes(2, 80, 256).withOffsets(80).withGranules(GRANULES_16K), 80, 2000),
                of(
                        "contpte-history",
                        contpte.withPages(48).withSizes(3, 48, 16).withOrder(4).withCont(16),
                        32,
                        4000 * scale),
                of(
                        "tag-block-history",
                        tagStorage(base.withSizes(2, 8, 4), 3, 1, random).withOrder(1),
                        6,
                        4000 * scale),
                of("large-folios", base.withPages(48).withSizes(2, 160, 256).withOrder(4), 80, 1500),
                of("devices", base.withSizes(2, 144, 144).withDevices(2), 140, 2500),
                of(
                        "contpte-blocks",
                        contpte.withPages(1152)
                                .withSizes(1, 1152, 16)
                                .withOrder(4)
                                .withCont(16),
                        1152,
                        200),
                of(
                        "tag-block-folios",
                        tagStorage(base.withSizes(1, 384, 4), 6, 1 + random.nextInt(3), random)
                                .withOrder(7),
                        256,
                        200),
                of("processes", base.withSizes(Bounds.MAX_MMS, 4, 16), 3, 1200),
                of("high-numbers", base.withSizes(2, Va.MAX, 3 << 15), 24, 100),
                of(
                        "contpte-16k",
                        contpte.withPages(384).withSizes(2, 384, 1).withOrder(7).withCont(128),
                        256,
                        100),
                of("many-tag-blocks", tagStorage(base.withSizes(1, 72, 4), 68, 1, random), 72, 100),
                of("swap-cache", base.withPages(144).withSizes(2, 140, 512), 140, 1500),
                of("many-pages", base.withSizes(1, 1200 * scale, 2048 * scale), 1200 * scale, 100));
    }

    private static WaveSize of(String name, Bounds bounds, int pages, int steps) {
        Set<String> paths = new HashSet<>(bounds.cont() > 1 ? CONTPTE_PATHS : PATHS);
        if (!bounds.regions().isEmpty()) {
            paths.addAll(Set.of("batch", "tagged-alloc"));
        }
        return new WaveSize(new Preset(PREFIX + name, "real sizes", bounds, paths, FROZEN), pages, steps);
    }

    /** One region with the ratio of real hardware. It may begin off the alignment of its blocks. */
    private static Bounds tagStorage(Bounds bounds, int blocks, int blockPages, RandomNumbers random) {
        int start = random.pick(List.of(0, 0, 2, 16));
        int tagPages = blocks * blockPages;
        int dataPages = tagPages * Region.RATIO;
        return bounds.withGranules(FEW_GRANULES)
                .withPages(start + dataPages + tagPages)
                .withRegions(
                        List.of(new Region(start, dataPages, start + dataPages, tagPages, blockPages, Region.RATIO)));
    }

    /** Whether the wave fills swap. The others fill memory: contpte blocks, or blocks of tag storage. */
    public boolean fillsSwap() {
        return preset.bounds().cont() == 0 && preset.bounds().regions().isEmpty();
    }

    /** The largest numbers among some sizes. */
    public static String describe(List<WaveSize> sizes) {
        List<String> parts = new ArrayList<>();
        addLargest(parts, sizes, "tagged page", WaveSize::pages);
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
            List<String> parts, List<WaveSize> sizes, String noun, ToIntFunction<WaveSize> number) {
        int largest = sizes.stream().mapToInt(number).max().orElse(0);
        if (largest > 0) {
            parts.add(Phrases.count(largest, noun));
        }
    }
}
