package dev.pagetwin.checker.model.random.suite;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/** Small test machines with unusual layouts of dynamic tag storage. */
final class TagStorageLayouts {
    private TagStorageLayouts() {}

    static List<Preset> presets() {
        Region fromFrameTwo = new Region(
                /* memStart= */ 2,
                /* memPages= */ 8,
                /* tagStart= */ 10,
                /* tagPages= */ 2,
                /* blockPages= */ 1,
                /* ratio= */ 4);
        Region blocksOfThree = new Region(
                /* memStart= */ 1,
                /* memPages= */ 12,
                /* tagStart= */ 14,
                /* tagPages= */ 6,
                /* blockPages= */ 3,
                /* ratio= */ 2);
        // These two regions meet at frame 6, so a folio of frames 4 to 7 lies in both.
        Region lowerOfTwo = new Region(
                /* memStart= */ 0,
                /* memPages= */ 6,
                /* tagStart= */ 12,
                /* tagPages= */ 2,
                /* blockPages= */ 2,
                /* ratio= */ 4);
        Region upperOfTwo = new Region(
                /* memStart= */ 6,
                /* memPages= */ 6,
                /* tagStart= */ 14,
                /* tagPages= */ 2,
                /* blockPages= */ 1,
                /* ratio= */ 4);
        Region ordinary = new Region(
                /* memStart= */ 0,
                /* memPages= */ 12,
                /* tagStart= */ 12,
                /* tagPages= */ 4,
                /* blockPages= */ 2,
                /* ratio= */ 4);
        return List.of(
                layout(Claim.ON_DEMAND, fromFrameTwo),
                layout(Claim.ON_DEMAND, blocksOfThree),
                layout(Claim.ON_DEMAND, lowerOfTwo, upperOfTwo),
                layout(Claim.WHEN_TAGGED, ordinary),
                layout(Claim.ALWAYS, ordinary));
    }

    private static Preset layout(Claim claim, Region... regions) {
        Bounds bounds = new Bounds(
                /* mms= */ 2,
                /* vas= */ 6,
                /* pages= */ 20,
                /* slots= */ 6,
                /* granules= */ 1,
                /* tags= */ 3,
                /* data= */ 2,
                Profile.DEFAULT.withClaim(claim));
        return SuiteRuns.presetWithAllOperations(
                "tag-layout", bounds.withOrder(2).withOffsets(2).withRegions(List.of(regions)));
    }
}
