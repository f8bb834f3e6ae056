package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;

/**
 * Chooses the size of the machine that {@code show --serve} models, for {@link ServedModel}. The machine must be small
 * enough to read in a browser, and still leave the user room for further steps.
 */
final class ServedMachineSizes {
    /**
     * The machine for a start without a file. It is small enough to read. It has three processes ({@code mms}) with
     * twelve virtual pages ({@code vas}) each, folios of up to four pages (order 2), and a shmem file of two pages
     * (offsets). A page has two memory tags ({@code granules}). A tag and a page's data have 16 possible values each.
     */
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
     * Adapts the default machine to a design. The machine gets the design's swap configuration (its profile). It also
     * gets a region of tag storage, or contpte blocks, if the design can use them.
     */
    static Bounds defaultMachineFor(Design design) {
        Bounds basic = DEFAULT_MACHINE.withProfile(design.profile(Profile.DEFAULT));
        if (design.managesTagStorage()) {
            // Frames 0 to 3 are the tag storage of frames 4 to 19. Each of them holds the tags of four frames.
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

    /** Returns a size with room for one more process and one more folio. */
    static Bounds enlarge(Bounds bounds) {
        int folioPages = 1 << bounds.order();
        // Add enough addresses for a folio or a contpte block, whichever is larger.
        int extraAddresses = Math.max(folioPages, bounds.contPtes());
        int processes = bounds.mms() < DEFAULT_MACHINE.mms() ? bounds.mms() + 1 : bounds.mms();
        int addresses = Math.min(Va.MAX, bounds.vas() + extraAddresses);
        // A large machine has enough frames already. Otherwise the frames are doubled, since system calls allocate only
        // from one NUMA node, which has half of the frames.
        int frames = ModelSize.isLarge(bounds) ? bounds.pages() : 2 * (bounds.pages() + folioPages);
        // With several swap devices, more slots would change which device a slot number belongs to.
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
