package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses the size of the model's machine ({@link Bounds}) for one <em>case</em> of a litmus test, which is its program
 * with a value for each variable. The size says how many processes, addresses, page frames and swap slots there are. A
 * larger machine is slower to check, so the machine gets little more than the program can use.
 *
 * <p>A <em>design</em> is the implementation under test. Some designs manage <em>dynamic tag storage</em>: page frames
 * that hold the tags of other frames, and can hold data while they are not needed for tags.
 */
final class CaseBounds {
    /** {@code CONT_PTES} with 4K pages. */
    private static final int CONT_PTES = 16;

    /**
     * How many data pages have their tags in one page of tag storage. In hardware the ratio is 32. With that ratio, one
     * page would hold all tags of a small test, and the test would exercise little of the design.
     */
    private static final int STORAGE_RATIO = 2;

    /** Half of the frames are on each NUMA node. */
    private static final int NODES = 2;

    private CaseBounds() {}

    /**
     * The simplest machine on which the design can run the program. The machine has contpte (arm64's contiguous PTEs)
     * if the program has large folios, unless the design demands otherwise.
     */
    static Bounds fitting(Program program, Design design) throws UnsupportedByModel {
        Bounds basic = basicBounds(program, design);
        Bounds withoutContpte = design.managesTagStorage() ? withTagStorage(basic) : basic;
        Bounds withContpte = withoutContpte.withCont(CONT_PTES);
        boolean hasLargeFolios = basic.order() > 0;
        Bounds preferred = hasLargeFolios ? withContpte : withoutContpte;
        Bounds fallback = hasLargeFolios ? withoutContpte : withContpte;
        return canRun(design, preferred) ? preferred : fallback;
    }

    private static boolean canRun(Design design, Bounds bounds) {
        return design.skipReason(bounds) == null;
    }

    /** A machine without contpte and without dynamic tag storage. */
    private static Bounds basicBounds(Program program, Design design) throws UnsupportedByModel {
        ProgramDemand demand = new ProgramDemand(program);
        int order = demand.order;
        int framesPerNode = framesPerNode(demand);
        if (demand.mappedPages > framesPerNode || demand.filePages > CallPlans.MAX_FILE_PAGES) {
            throw new UnsupportedByModel("room for " + Math.max(demand.filePages, demand.mappedPages) + " pages");
        }
        int addresses = Math.min(Va.MAX, demand.addresses + addressesForOverlappingMremap(program, order));
        int slots = program.setup().is(Arg.SWAP, "one-slot") ? 1 : slotsFor(framesPerNode, order);
        // As in a real page, the number of granules (the units that have a tag) is a power of two.
        int granules = roundUpToPowerOfTwo(demand.granules);
        return new Bounds(
                demand.processes,
                addresses,
                NODES * framesPerNode,
                slots,
                granules,
                Content.TAGS,
                CallPlans.DATA_VALUES,
                profile(program.setup(), design),
                demand.filePages,
                order,
                /* devices= */ 1,
                /* cont= */ 0,
                /* regions= */ List.of());
    }

    private static int roundUpToPowerOfTwo(int number) {
        return Integer.highestOneBit(2 * number - 1);
    }

    /** The page frames that one NUMA node needs to hold all pages of the program. */
    private static int framesPerNode(ProgramDemand demand) {
        int order = demand.order;
        // Each process may get its own copy of each page. A large folio stays allocated as long as one of its pages is
        // in use, even if all its other pages have been copied. So leave room for one more copy if the folios are
        // large, but smaller than a PMD.
        boolean hasMidSizeFolios = order != 0 && order != Bounds.MAX_ORDER;
        int copies = hasMidSizeFolios ? demand.processes + 1 : demand.processes;
        int folioPages = 1 << order;
        int folios = Math.ceilDiv(demand.mappedPages, folioPages);
        // The spare folios serve, for example, as the destination of a migration.
        int framesNeeded = (folios * copies + demand.spareFolios) * folioPages;
        // The model has at most Pfn.MAX frames. Few programs copy every page, so that maximum rarely matters. A program
        // that does run out of frames is skipped.
        return Math.min(Pfn.MAX / NODES, framesNeeded);
    }

    /**
     * The number of swap slots for this many pages. If there are large folios, the number is doubled, because large and
     * small folios each use their own half of the slots.
     */
    private static int slotsFor(int pages, int order) {
        return order == 0 ? pages : 2 * pages;
    }

    /**
     * The number of extra addresses that an mremap needs if its source and destination overlap. The model then moves
     * the pages twice: first to a free range, and from there to the destination. To be aligned, the free range may need
     * up to a folio more than the length of the source.
     */
    private static int addressesForOverlappingMremap(Program program, int order) {
        return program.calls().stream()
                .filter(call -> call.type() == CallType.MREMAP && call.get(Arg.TO) != call.va())
                .filter(call -> call.range().overlaps(call.destination()))
                .mapToInt(call -> call.len() + (1 << order) - 1)
                .reduce(0, Math::max);
    }

    /**
     * The model's swap settings, for the swap device that the program's {@code setup} line names. The swap slot cache
     * is off, so that a freed slot is the next one to be used.
     */
    private static Profile profile(Call setup, Design design) throws UnsupportedByModel {
        boolean asynchronous = setup.is(Arg.SWAP, "loop") || setup.is(Arg.SWAP, "file");
        Profile.Device device = asynchronous ? Profile.Device.ASYNC : Profile.Device.SYNC;
        // The design may override these settings. If it needs another kind of device, it cannot run the program.
        Profile profile = design.adaptProfile(new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, device));
        if (profile.device() != device) {
            throw new UnsupportedByModel(
                    "setup swap=" + setup.valueText(Arg.SWAP) + " with the design " + design.name());
        }
        return profile;
    }

    /**
     * Adds dynamic tag storage at the start of each node. The lowest frames are allocated first, so untagged pages land
     * in the tag storage. They have to move when a tagged page needs that storage.
     */
    private static Bounds withTagStorage(Bounds basic) throws UnsupportedByModel {
        // Each node gets as many tag pages as it had frames before, and STORAGE_RATIO data pages for each tag page. For
        // example, a node of 4 frames becomes 4 tag pages followed by 8 data pages.
        int tagPages = basic.pages() / NODES;
        int framesPerNode = (1 + STORAGE_RATIO) * tagPages;
        if (NODES * framesPerNode > Pfn.MAX) {
            throw new UnsupportedByModel("room for the tag storage of " + basic.pages() + " pages");
        }
        int dataPages = framesPerNode - tagPages;
        List<Region> regions = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            int firstTagPage = node * framesPerNode;
            int firstDataPage = firstTagPage + tagPages;
            int blockPages = 1 << basic.order(); // tag storage is reserved in blocks of this size
            regions.add(new Region(firstDataPage, dataPages, firstTagPage, tagPages, blockPages, STORAGE_RATIO));
        }
        return basic.withPages(NODES * framesPerNode).withRegions(List.copyOf(regions));
    }
}
