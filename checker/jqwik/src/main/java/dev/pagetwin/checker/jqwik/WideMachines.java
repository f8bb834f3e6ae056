package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.preset.Preset;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * Enlarges the small machine of a preset, so that {@link RangeActions} have room for ranges of pages. Single steps
 * still use only the preset's own few addresses and frames, or else they would seldom touch the same page.
 */
final class WideMachines {
    private static final int MIN_MMS = 3;
    private static final int MIN_VAS = 12;
    private static final int MIN_FRAMES = 20;
    private static final int MIN_SLOTS_PER_DEVICE = 16;
    private static final int TAG_VALUES = 16;
    private static final int DATA_VALUES = 16;

    /**
     * The tag granules of a page, as pairs of weight and count. An odd count leaves half a byte of tags unused. A real
     * page has 256, which is enough for a compressed encoding.
     */
    private static final Arbitrary<Integer> GRANULES =
            Arbitraries.frequency(Tuple.of(2, 1), Tuple.of(2, 3), Tuple.of(3, 4), Tuple.of(1, 32), Tuple.of(1, 256));

    private WideMachines() {}

    /** Whether the preset has no tag storage regions. With such regions, the implementation runs no fast loop. */
    static boolean canWiden(Preset preset) {
        return preset.bounds().regions().isEmpty();
    }

    /** The preset on a wide machine, with any size of page and any kind of swap that the design has. */
    static Arbitrary<Preset> of(Preset preset, Design design) {
        return Combinators.combine(GRANULES, profiles(design))
                .as((granules, profile) -> preset.withBounds(widened(preset.bounds(), granules, profile)));
    }

    private static Arbitrary<Profile> profiles(Design design) {
        Arbitrary<SaveAt> saves = Arbitraries.frequency(Tuple.of(3, SaveAt.WRITEBACK), Tuple.of(1, SaveAt.UNMAP));
        Arbitrary<Boolean> slotCaches = Arbitraries.of(true, false);
        Arbitrary<Boolean> scrubs = Arbitraries.frequency(Tuple.of(7, false), Tuple.of(1, true));
        return Combinators.combine(
                        saves, slotCaches, Arbitraries.of(Device.class), scrubs, Arbitraries.of(design.cpus()))
                .as((save, slotCache, device, scrub, cpu) ->
                        design.profile(new Profile(save, slotCache, device, scrub, Claim.ON_DEMAND, cpu)));
    }

    private static Bounds widened(Bounds small, int granules, Profile profile) {
        return new Bounds(
                Math.max(small.mms(), MIN_MMS),
                Math.max(small.vas(), MIN_VAS),
                Math.max(small.pages(), MIN_FRAMES),
                Math.max(small.slots(), small.devices() * MIN_SLOTS_PER_DEVICE),
                Math.max(small.granules(), granules),
                TAG_VALUES,
                DATA_VALUES,
                profile,
                small.offsets(),
                small.order(),
                small.devices(),
                small.cont(),
                small.regions());
    }
}
