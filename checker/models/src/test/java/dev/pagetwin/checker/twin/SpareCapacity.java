package dev.pagetwin.checker.twin;

import dev.pagetwin.impl.ControlGroup;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.SplittableRandom;

/**
 * The minimum resources that a model kernel has outside the {@link Window} that the specification checks.
 *
 * @param mms extra address spaces
 * @param vas extra virtual pages below the window in each address space
 * @param frames extra page frames
 * @param devices extra swap devices, capped by the swap entry's type field
 * @param slots extra slots per swap device
 * @param offsets extra shmem pages below the window, if there is a shmem file
 */
record SpareCapacity(int mms, int vas, int frames, int devices, int slots, int offsets) {

    /** A window of this size, placed by the seed. */
    Window window(Bounds b, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int folio = 1 << b.order();
        int step = frameStep(b);
        // Place the window at the end of memory if an overrun of one must also overrun the other.
        boolean atEnd = b.pages() % folio != 0 || !b.regions().isEmpty();
        int otherFrames = up(frames, step);
        int frame = atEnd ? otherFrames : step * random.nextInt(otherFrames / step + 1);
        int mm = random.nextInt(mms + 1);
        int va = up(vas, Math.max(folio, b.contPtes()));
        int offset = b.offsets() == 0 ? 0 : offsets;
        boolean whole = b.slots() % folio == 0;
        int others = whole ? Math.min(devices, Geometry.MAX_DEVICES - b.devices()) : 0;
        int places = b.slots() / b.devices();
        int slotsPerDevice = up(slots, folio) + places;
        int device = random.nextInt(others + 1);
        int place = whole ? folio * random.nextInt(up(slots, folio) / folio + 1) : slotsPerDevice - places;
        Geometry geometry = new Geometry(
                mms + b.mms(),
                va + b.vas(),
                otherFrames + b.pages(),
                (others + b.devices()) * slotsPerDevice,
                b.granules(),
                offset + b.offsets(),
                b.order(),
                others + b.devices(),
                Math.max(1, b.cont()),
                Window.regions(b.regions(), frame),
                new ControlGroup(mm, b.mms(), device, b.devices(), place, places));
        return new Window(b, geometry, mm, va, frame, device, place, offset);
    }

    /** The alignment of the window's first PFN, in pages. */
    private static int frameStep(Bounds b) {
        int step = 1 << b.order();
        for (Region region : b.regions()) {
            int span = region.ratio() * region.blockPages();
            step = step / gcd(step, span) * span;
        }
        return step;
    }

    private static int gcd(int a, int b) {
        return b == 0 ? a : gcd(b, a % b);
    }

    private static int up(int n, int step) {
        return (n + step - 1) / step * step;
    }
}
