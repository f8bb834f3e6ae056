package dev.pagetwin.checker.model.random.generate;

import static dev.pagetwin.checker.model.random.generate.StressMachines.FEW_GRANULES;
import static dev.pagetwin.checker.model.random.generate.StressMachines.REGION_STARTS;
import static dev.pagetwin.checker.model.random.generate.StressMachines.minimalMachine;
import static dev.pagetwin.checker.model.random.generate.StressMachines.stressSizeFor;
import static dev.pagetwin.checker.model.random.generate.StressMachines.withTagStorage;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * Machines for stress runs that are each very large in one way, since several would be too slow. Most large counts lie
 * a little above a power of two, where tables and fields overflow. "History" machines are small but run long.
 */
final class ExtremeStressSizes {
    private ExtremeStressSizes() {}

    /** {@code scale} is 1 or 2, and multiplies some of the counts. */
    static List<StressSize> generate(RandomNumbers random, int scale) {
        Bounds base = minimalMachine(/* slotCache= */ random.oneIn(3), /* async= */ random.oneIn(3));
        // Page table code never looks at tags, so the contpte machines need only a few granules.
        Bounds contpte = base.withGranules(FEW_GRANULES);
        Bounds largeTagBlocks = withTagStorage(
                base.withSizes(/* mms= */ 1, /* vas= */ 544, /* slots= */ 4),
                /* blocks= */ 2,
                /* blockPages= */ 9,
                randomRegionStart(random));
        Bounds fewTagBlocks = withTagStorage(
                base.withSizes(/* mms= */ 2, /* vas= */ 8, /* slots= */ 4),
                /* blocks= */ 3,
                /* blockPages= */ 1,
                randomRegionStart(random));
        Bounds manyTagBlocks = withTagStorage(
                base.withSizes(/* mms= */ 1, /* vas= */ 72, /* slots= */ 4),
                /* blocks= */ 68,
                /* blockPages= */ 1,
                randomRegionStart(random));
        return List.of(
                stressSizeFor(
                        "full-swap",
                        base.withSizes(/* mms= */ 2, /* vas= */ 640, /* slots= */ 320),
                        /* pagesToFill= */ 300,
                        /* steps= */ 4500),
                stressSizeFor(
                        "history",
                        base.withSizes(/* mms= */ 2, /* vas= */ 12, /* slots= */ 8),
                        /* pagesToFill= */ 6,
                        /* steps= */ 40_000),
                stressSizeFor(
                        "processes",
                        base.withSizes(/* mms= */ Bounds.MAX_MMS, /* vas= */ 4, /* slots= */ 16),
                        /* pagesToFill= */ 3,
                        /* steps= */ 1200),
                stressSizeFor(
                        "high-numbers",
                        base.withSizes(/* mms= */ 2, /* vas= */ Va.MAX, /* slots= */ 3 * 32_768),
                        /* pagesToFill= */ 24,
                        /* steps= */ 100),
                stressSizeFor(
                        "many-pages",
                        base.withSizes(/* mms= */ 1, /* vas= */ 1200 * scale, /* slots= */ 2048 * scale),
                        /* pagesToFill= */ 1200 * scale,
                        /* steps= */ 100),
                stressSizeFor(
                        "contpte-history",
                        contpte.withPages(48)
                                .withSizes(/* mms= */ 3, /* vas= */ 48, /* slots= */ 16)
                                .withOrder(4)
                                .withCont(16),
                        /* pagesToFill= */ 32,
                        /* steps= */ 4000 * scale),
                stressSizeFor(
                        "contpte-blocks",
                        contpte.withPages(1152)
                                .withSizes(/* mms= */ 1, /* vas= */ 1152, /* slots= */ 16)
                                .withOrder(4)
                                .withCont(16),
                        /* pagesToFill= */ 1152,
                        /* steps= */ 200),
                stressSizeFor(
                        "contpte-16k",
                        contpte.withPages(384)
                                .withSizes(/* mms= */ 2, /* vas= */ 384, /* slots= */ 1)
                                .withOrder(7)
                                .withCont(128),
                        /* pagesToFill= */ 256,
                        /* steps= */ 100),
                stressSizeFor("full-tag-blocks", largeTagBlocks.withOrder(5), /* pagesToFill= */ 544, /* steps= */ 200),
                stressSizeFor(
                        "tag-block-history",
                        fewTagBlocks.withOrder(1),
                        /* pagesToFill= */ 6,
                        /* steps= */ 4000 * scale),
                stressSizeFor("many-tag-blocks", manyTagBlocks, /* pagesToFill= */ 72, /* steps= */ 100));
    }

    private static int randomRegionStart(RandomNumbers random) {
        return random.pick(REGION_STARTS);
    }
}
