package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Helpers that build the machines for stress runs. */
final class StressMachines {
    static final int GRANULES_4K = 256;

    static final int GRANULES_16K = 1024;
    static final int GRANULES_64K = 4096;

    /** Enough granules to test the code for page tables or for reserving tag storage, which never reads the tags. */
    static final int FEW_GRANULES = 2;

    /** A run that fills swap swaps each page out before the next, so it needs only a few spare frames for races. */
    static final int FEW_FRAMES = 6;

    /** The values other than 0 deliberately leave the region unaligned. */
    static final List<Integer> REGION_STARTS = List.of(0, 2, 16);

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

    /** Replaces {@link #PATHS} on a machine with contpte. */
    private static final Set<String> CONTPTE_PATHS =
            Set.of("tag-heap", "mremap", "migrate", "large", "split", "age", "batch", "smmu", "collapse");

    /** The operations that random steps may not use, since the stress run itself starts and ends processes. */
    private static final Set<String> EXCLUDED_OPERATIONS = Set.of("fork", "exit");

    private StressMachines() {}

    static Bounds minimalMachine(boolean slotCache, boolean async) {
        Profile profile =
                new Profile(Profile.SaveAt.WRITEBACK, slotCache, async ? Profile.Device.ASYNC : Profile.Device.SYNC);
        return new Bounds(
                /* mms= */ 1,
                /* vas= */ 1,
                FEW_FRAMES,
                /* slots= */ 1,
                GRANULES_4K,
                /* tags= */ 16,
                /* data= */ 1,
                profile);
    }

    static StressSize stressSizeFor(String name, Bounds bounds, int pagesToFill, int steps) {
        boolean hasContpte = bounds.cont() > 1;
        boolean hasDynamicTagStorage = !bounds.regions().isEmpty();
        Set<String> paths = new HashSet<>(hasContpte ? CONTPTE_PATHS : PATHS);
        if (hasDynamicTagStorage) {
            paths.addAll(Set.of("batch", "tagged-alloc"));
        }
        String presetName = StressSize.PRESET_NAME_PREFIX + name;
        Preset preset = new Preset(presetName, /* description= */ "real sizes", bounds, paths, EXCLUDED_OPERATIONS);
        return new StressSize(preset, pagesToFill, steps);
    }

    /** As on real hardware, one frame holds the tags of 32. The frames for tags follow the data frames. */
    static Bounds withTagStorage(Bounds bounds, int blocks, int blockPages, int start) {
        int tagPages = blocks * blockPages;
        int dataPages = tagPages * Region.RATIO;
        int tagStart = start + dataPages;
        Region region = new Region(start, dataPages, tagStart, tagPages, blockPages, Region.RATIO);
        return bounds.withGranules(FEW_GRANULES).withPages(tagStart + tagPages).withRegions(List.of(region));
    }
}
