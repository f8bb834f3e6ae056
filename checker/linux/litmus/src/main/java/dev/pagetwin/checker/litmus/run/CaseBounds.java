package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.plan.FolioSizes;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Sizes the machine for a program. A step's cost grows with the machine, so that has little more than the program can
 * use.
 */
final class CaseBounds {
    /** {@code CONT_PTES} with 4K pages. */
    private static final int CONT_PTES = 16;

    /** Data pages for each page of tag storage. The real ratio would put every small test into one block. */
    private static final int STORAGE_RATIO = 2;

    private CaseBounds() {}

    /** The simplest machine that the design applies to, if there is any. */
    static Bounds fitting(Program program, Design design) throws ModelLacks {
        Bounds plain = plain(program, design);
        Bounds wanted = design.managesTagStorage() ? withTagStorage(plain) : plain;
        Bounds contpte = wanted.withCont(CONT_PTES);
        if (plain.order() > 0) {
            return design.skipReason(contpte) == null ? contpte : wanted;
        }
        return design.skipReason(wanted) == null ? wanted : contpte;
    }

    private static Bounds plain(Program program, Design design) throws ModelLacks {
        int processes = 1;
        int vas = 1;
        int offsets = 0;
        int granules = 1;
        int mapped = 0;
        int spare = 1;
        int order = FolioSizes.of(program.setup()).order();
        for (Call call : program.calls()) {
            processes = Math.max(processes, 1 + Math.max(call.mm(), call.get(Arg.CHILD)));
            granules = Math.max(granules, call.get(Arg.GRANULE) + call.get(Arg.GRANULES));
            if (call.type().takes(Arg.VA)) {
                vas = Math.max(
                        vas, Math.max(call.range().end(), call.destination().end()));
            }
            if (call.is(Arg.MAP, "shared")
                    || call.type().takes(Arg.OFF) && !call.type().takes(Arg.VA)) {
                offsets = Math.max(offsets, call.get(Arg.OFF) + call.len());
            }
            switch (call.type()) {
                case MMAP, FALLOCATE -> mapped += call.len();
                case MREMAP -> mapped += call.has(Arg.DONTUNMAP) ? call.len() : call.get(Arg.GROW);
                case SOFT_OFFLINE, PIN -> spare++;
                case THP -> order = Math.max(order, FolioSizes.of(call).order());
                case COLLAPSE -> order = Math.max(order, call.len() >> Bounds.MAX_ORDER > 0 ? Bounds.MAX_ORDER : 0);
                default -> {}
            }
        }
        if (order == Bounds.MAX_ORDER && collapsesAfterSwap(program)) {
            // Pages from swap take the highest frames and others the lowest, and the new THP must fit between them.
            spare++;
        }
        // As in a real page, the number of granules is a power of two.
        granules = Integer.highestOneBit(2 * granules - 1);
        if (offsets > 0 && program.uses(Arg.GROW)) {
            offsets = program.setup().get(Arg.PAGES);
        }
        // A large folio stays whole while any page of it is in use, beside the pages that have replaced the others.
        int copies = order == 0 || order == Bounds.MAX_ORDER ? processes : processes + 1;
        int folios = (mapped + (1 << order) - 1) >> order;
        // Few programs copy every page. One that does run out of frames is skipped at that point.
        int perNode = Math.min(Pfn.MAX / 2, (folios * copies + spare) << order);
        if (mapped > perNode || offsets > CallPlans.MOST_OFFSETS) {
            throw new ModelLacks("room for " + Math.max(offsets, mapped) + " pages");
        }
        int slots = program.setup().is(Arg.SWAP, "one-slot") ? 1 : slotsFor(perNode, order);
        return new Bounds(
                processes,
                Math.min(Va.MAX, vas + temporaryPages(program, order)),
                2 * perNode,
                slots,
                granules,
                Content.TAGS,
                CallPlans.DATA_VALUES,
                profile(program.setup(), design),
                offsets,
                order,
                1,
                0,
                List.of());
    }

    private static boolean collapsesAfterSwap(Program program) {
        Set<CallType> pagingOut = Set.of(CallType.PAGEOUT, CallType.PROCESS_MADVISE, CallType.RECLAIM);
        return program.calls().stream()
                .dropWhile(call -> !pagingOut.contains(call.type()))
                .anyMatch(call -> call.type() == CallType.COLLAPSE);
    }

    /** Large and small folios each have their own half of the slots. */
    private static int slotsFor(int pages, int order) {
        return order == 0 ? pages : 2 * pages;
    }

    /** The free addresses by way of which an mremap reaches an overlapping range, with any alignment in a folio. */
    private static int temporaryPages(Program program, int order) {
        return program.calls().stream()
                .filter(call -> call.type() == CallType.MREMAP && call.get(Arg.TO) != call.va())
                .filter(call -> call.range().overlaps(call.destination()))
                .mapToInt(call -> call.len() + (1 << order) - 1)
                .reduce(0, Math::max);
    }

    /** Without the swap slot cache, a freed slot is the next one to be used. */
    private static Profile profile(Call setup, Design design) throws ModelLacks {
        boolean asynchronous = setup.is(Arg.SWAP, "loop") || setup.is(Arg.SWAP, "file");
        Profile.Device device = asynchronous ? Profile.Device.ASYNC : Profile.Device.SYNC;
        Profile profile = design.profile(new Profile(Profile.SaveAt.WRITEBACK, /* slotCache= */ false, device));
        if (profile.device() != device) {
            throw new ModelLacks("setup swap=" + setup.word(Arg.SWAP) + " with the design " + design.name());
        }
        return profile;
    }

    /**
     * Each node begins with its tag storage. Untagged pages land there first, and must move when a tagged page needs
     * the block.
     */
    private static Bounds withTagStorage(Bounds plain) throws ModelLacks {
        int tagPages = plain.pages() / 2;
        int perNode = (1 + STORAGE_RATIO) * tagPages;
        if (2 * perNode > Pfn.MAX) {
            throw new ModelLacks("room for the tag storage of " + plain.pages() + " pages");
        }
        List<Region> regions = Stream.of(0, perNode)
                .map(start -> new Region(
                        start + tagPages, perNode - tagPages, start, tagPages, 1 << plain.order(), STORAGE_RATIO))
                .toList();
        return plain.withPages(2 * perNode).withRegions(regions);
    }
}
