package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/** Sizes a machine that is small enough to read in a browser, and has room for further steps. */
final class ServedMachineSizes {
    /** The machine of a page that starts without a file. */
    private static final Bounds DEFAULT_MACHINE = new Bounds(
                    /* mms= */ 3,
                    /* vas= */ 12,
                    /* pages= */ 24,
                    /* slots= */ 8,
                    /* granules= */ 2,
                    /* tags= */ 16,
                    /* data= */ 16,
                    Profile.DEFAULT)
            .withOrder(2)
            .withOffsets(2);

    /** The number of PTEs in a contpte block of the default machine. Such PTEs are adjacent and share a TLB entry. */
    private static final int CONTPTE_BLOCK = 4;

    private ServedMachineSizes() {}

    /**
     * Adapts the default machine to a design, which is the implementation under test. The machine gets a swap
     * configuration that the design supports. If the design manages the RAM that holds tags (tag storage), the machine
     * gets a region of such RAM. Otherwise it gets contpte blocks, if the design supports them.
     */
    static Bounds defaultMachineFor(Design design) {
        Bounds basic = DEFAULT_MACHINE.withProfile(design.adaptProfile(Profile.DEFAULT));
        if (design.managesTagStorage()) {
            // Frames 0 to 3 are tag storage. Each holds the tags of four of the frames 4 to 19.
            return basic.withRegions(List.of(new Region(
                    /* memStart= */ 4,
                    /* memPages= */ 16,
                    /* tagStart= */ 0,
                    /* tagPages= */ 4,
                    /* blockPages= */ 1,
                    /* ratio= */ 4)));
        }
        Bounds withContpte = basic.withCont(CONTPTE_BLOCK);
        boolean supportsContpte = design.skipReason(withContpte) == null;
        return supportsContpte ? withContpte : basic;
    }

    /** Returns {@code larger} if the design and the page support it, and the steps run there as they did. */
    static Bounds largerIfSameRun(Bounds bounds, Bounds larger, Design design, Compare compare, List<Op> steps) {
        boolean suits = !larger.equals(bounds)
                && design.skipReason(larger) == null
                && steps.size() < ServedModel.maxSteps(larger)
                && Run.of(larger, design, compare, steps).equals(Run.of(bounds, design, compare, steps));
        return suits ? larger : bounds;
    }

    /**
     * Returns a larger size, with room for one more folio. It also has room for one more process, unless it has as many
     * as the default machine already.
     */
    static Bounds enlarge(Bounds bounds) {
        int folioPages = 1 << bounds.order();
        // Add enough addresses for a folio or a contpte block, whichever is larger.
        int extraAddresses = Math.max(folioPages, bounds.contPtes());
        int processes = bounds.mms() < DEFAULT_MACHINE.mms() ? bounds.mms() + 1 : bounds.mms();
        int addresses = Math.min(Va.MAX, bounds.vas() + extraAddresses);
        // A large machine has enough frames already. A small machine gets one more folio's frames, and is then doubled:
        // the system calls of "pagetwin linux show" allocate from one NUMA node, which has half of the frames.
        int frames = ModelSize.isLarge(bounds) ? bounds.pages() : 2 * (bounds.pages() + folioPages);
        // The slots are divided evenly among the swap devices. If there are several devices, add no slots, since an
        // existing slot could end up on another device.
        int slots = bounds.devices() == 1 ? Math.min(SlotId.MAX, bounds.slots() + folioPages) : bounds.slots();
        return new Bounds(
                processes,
                addresses,
                frames,
                slots,
                bounds.granules(),
                DEFAULT_MACHINE.tags(),
                DEFAULT_MACHINE.data(),
                bounds.profile(),
                bounds.offsets(),
                bounds.order(),
                bounds.devices(),
                bounds.cont(),
                bounds.regions());
    }
}
