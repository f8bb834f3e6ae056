package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.FolioSizes;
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
import java.util.Set;

/** Chooses the machine for one case. A larger one is slower to check, so it gets little more than the program uses. */
final class CaseBounds {
    /** {@code CONT_PTES} with 4K pages. */
    private static final int CONT_PTES = 16;

    /** Data pages per page of tag storage. With the hardware's 32, a small test would exercise little of the design. */
    private static final int STORAGE_RATIO = 2;

    /** Half of the frames are on each NUMA node. */
    private static final int NODES = 2;

    private CaseBounds() {}

    /** The simplest machine: it has contpte if the program has large folios, unless the design demands otherwise. */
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

    private static int framesPerNode(ProgramDemand demand) {
        int order = demand.order;
        // Each process may copy each page. A large folio stays allocated while any page is in use, so leave room for
        // one more copy, unless the folios are PMD-sized.
        boolean hasMidSizeFolios = order != 0 && order != Bounds.MAX_ORDER;
        int copies = hasMidSizeFolios ? demand.processes + 1 : demand.processes;
        int folioPages = 1 << order;
        int folios = Math.ceilDiv(demand.mappedPages, folioPages);
        // The spare folios serve, for example, as the destination of a migration.
        int framesNeeded = (folios * copies + demand.spareFolios) * folioPages;
        // Few programs copy every page, so Pfn.MAX rarely matters. One that does run out of frames is skipped.
        return Math.min(Pfn.MAX / NODES, framesNeeded);
    }

    /** Large and small folios each use their own half of the slots. */
    private static int slotsFor(int pages, int order) {
        return order == 0 ? pages : 2 * pages;
    }

    /** An overlapping mremap moves through a free range, whose alignment may need up to a folio more. */
    private static int addressesForOverlappingMremap(Program program, int order) {
        return program.calls().stream()
                .filter(call -> call.type() == CallType.MREMAP && call.get(Arg.TO) != call.va())
                .filter(call -> call.range().overlaps(call.destination()))
                .mapToInt(call -> call.len() + (1 << order) - 1)
                .reduce(0, Math::max);
    }

    /** The swap slot cache is off, so that a freed slot is the next one to be used. */
    private static Profile profile(Call setup, Design design) throws UnsupportedByModel {
        boolean asynchronous = setup.is(Arg.SWAP, "loop") || setup.is(Arg.SWAP, "file");
        Profile.Device device = asynchronous ? Profile.Device.ASYNC : Profile.Device.SYNC;
        // The design may override these settings, but cannot run the program if it needs another kind of device.
        Profile profile = design.adaptProfile(new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, device));
        if (profile.device() != device) {
            throw new UnsupportedByModel(
                    "setup swap=" + setup.valueText(Arg.SWAP) + " with the design " + design.name());
        }
        return profile;
    }

    /** Tag storage starts each node. Low frames are allocated first, so untagged pages land there, and have to move. */
    private static Bounds withTagStorage(Bounds basic) throws UnsupportedByModel {
        // For example, a node of 4 frames becomes 4 tag pages followed by 8 data pages.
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

    private static final class ProgramDemand {
        private static final int PMD_PAGES = 1 << Bounds.MAX_ORDER;

        int processes = 1;

        /** The size of the address space, in pages. */
        int addresses = 1;

        /** Up to the last granule that a call names. */
        int granules = 1;

        /** The size of the program's shmem file, in pages; 0 if the program does not use the file. */
        int filePages;

        int mappedPages;

        /** Folios that are needed besides the mapped pages, such as the destination of a migration. */
        int spareFolios = 1;

        int order;

        ProgramDemand(Program program) {
            order = FolioSizes.of(program.setup()).largestOrder();
            for (Call call : program.calls()) {
                processes = Math.max(processes, 1 + Math.max(call.mm(), call.get(Arg.CHILD)));
                granules = Math.max(granules, call.get(Arg.GRANULE) + call.get(Arg.GRANULES));
                if (call.type().takes(Arg.VA)) {
                    int end = Math.max(call.range().end(), call.destination().end());
                    addresses = Math.max(addresses, end);
                }
                if (call.usesFile()) {
                    filePages = Math.max(filePages, call.get(Arg.OFF) + call.len());
                }
                switch (call.type()) {
                    case MMAP, FALLOCATE -> mappedPages += call.len();
                    // With dontunmap the source stays mapped, so the whole length is new.
                    case MREMAP -> mappedPages += call.has(Arg.DONTUNMAP) ? call.len() : call.get(Arg.GROW);
                    case SOFT_OFFLINE, PIN -> spareFolios++;
                    case THP -> order = Math.max(order, FolioSizes.of(call).largestOrder());
                    // Only a range of at least a PMD's size can be collapsed into a THP.
                    case COLLAPSE -> order = Math.max(order, call.len() >= PMD_PAGES ? Bounds.MAX_ORDER : 0);
                    default -> {}
                }
            }
            if (order == Bounds.MAX_ORDER && collapsesAfterSwap(program)) {
                // Swapped-in pages get node 0's highest frames, and others its lowest. The THP needs a block between
                // them.
                spareFolios++;
            }
            if (filePages > 0 && program.uses(Arg.GROW)) {
                // An mremap may grow a mapping of the file up to the file's end.
                filePages = program.setup().get(Arg.PAGES);
            }
        }

        private static boolean collapsesAfterSwap(Program program) {
            Set<CallType> pagingOut = Set.of(CallType.PAGEOUT, CallType.PROCESS_MADVISE, CallType.RECLAIM);
            return program.calls().stream()
                    .dropWhile(call -> !pagingOut.contains(call.type()))
                    .anyMatch(call -> call.type() == CallType.COLLAPSE);
        }
    }
}
