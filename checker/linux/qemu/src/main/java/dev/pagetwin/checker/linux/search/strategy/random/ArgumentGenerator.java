package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.List;

/**
 * Draws a call's arguments, except its range, and favours those likely to do something in the current state. The odds
 * are tuned constants. An unchecked program may also use features that the specification does not model.
 */
record ArgumentGenerator(Memory memory, ProgramShape shape, Capabilities kernel, Dice dice, RangeGenerator ranges) {
    private static final int MAX_DEVICE_PAGES = 64;

    private static final int MANY_CHILDREN = 70;

    /** The arguments drawn earlier are already set in {@code call}. */
    int draw(Arg arg, Call call, Range range) {
        CallType type = call.type();
        boolean isMmap = type == CallType.MMAP;
        Vma vma = memory.vma(range.mm(), range.va());
        return switch (arg) {
            case MAP -> shape.mapWeights().draw(dice);
            case OFF -> ranges.drawFileOffset(vma, range);
            case PROT -> drawProtection(type, vma);
            case MTE -> flag(drawProtMte(isMmap));
            case POPULATE -> flag(dice.oneIn(isMmap ? 8 : 2));
            case NORESERVE -> flag(dice.oneIn(memory.isUnchecked() ? 3 : 20));
            case GROWSDOWN -> flag(mayGrowDown(call) && dice.oneIn(4));
            case DEVICE -> flag(mayMapDevice(call) && dice.oneIn(4));
            // Whether the mapping goes on for 4 GiB beyond the test range, so that it owns whole page tables.
            case WIDE -> flag(shape.wide() && mayBeWide(call, range));
            case TO -> ranges.drawDestination(type, range);
            case GROW -> drawGrowth(call, range);
            // MREMAP_DONTUNMAP is invalid if the range grows, and for hugetlb pages.
            case DONTUNMAP -> call.has(Arg.GROW) || memory.usesHugetlb() ? 0 : drawUniformly(arg);
            case CHILD -> drawOtherProcess(range.mm());
            case COUNT -> dice.oneIn(6) ? MANY_CHILDREN : dice.logUniformUpTo(3);
            case GRANULE -> drawFirstGranule();
            case GRANULES -> drawGranuleCount(call);
            case DATA, TAG -> drawStoredValue(arg);
            // Whether the stored value counts up from page to page, or from granule to granule.
            case VARY ->
                shape.storesFewValues() ? arg.parse("no") : drawNamedValue(arg, "by-page", "by-page", "by-granule");
            case IO -> drawIoMode();
            case WP -> flag(dice.timesOutOf(type == CallType.UFFD_PROTECT ? 3 : 1, 4));
            // Not random: whether a new registration ends userfaultfd write protection.
            case ENDS_WP -> flag(vma.has(Vma.Flag.UFFD_WP) && kernel.has(Feature.UFFD_ENDS_WP));
            case ORDER -> drawFolioOrder(type);
            case SMALLER -> memory.setup().get(arg);
            // Whether the buffer that a call copies tags to or from is too short for the last page.
            case CUT -> flag(dice.oneIn(4));
            case NODE -> dice.oneIn(4) ? 0 : 1;
            case VIA -> dice.weighted(/* move_pages */ 24, /* mbind */ 8, /* migrate_pages */ 1);
            // The defaults: MOVE migrates shared pages too, and PFN names no page frame.
            case MOVE, PFN -> arg.min();
            case SWAP -> drawSwapDevice();
            default -> drawUniformly(arg);
        };
    }

    private boolean drawProtMte(boolean isMmap) {
        int outOf = isMmap ? 4 : 3 * 4;
        return dice.timesOutOf(shape.taggedInFour(), outOf);
    }

    private int drawProtection(CallType type, Vma vma) {
        if (type == CallType.MMAP || !vma.has(Vma.Flag.WRITE)) {
            return dice.weighted(/* rw */ 14, /* ro */ 1, /* none */ 1);
        }
        return dice.weighted(/* rw */ 2, /* ro */ 4, /* none */ 1);
    }

    /** The specification does not model {@code MAP_GROWSDOWN}, so it is only for unchecked programs. */
    private boolean mayGrowDown(Call mmap) {
        return memory.isUnchecked() && !memory.usesHugetlb() && !mmap.has(Arg.MAP);
    }

    private boolean mayMapDevice(Call mmap) {
        return memory.isUnchecked()
                && !memory.usesHugetlb()
                && mmap.has(Arg.MAP)
                && kernel.has(Feature.DEVICE)
                && memory.pages() <= MAX_DEVICE_PAGES;
    }

    private boolean mayBeWide(Call call, Range range) {
        return range.end() == memory.pages() && !call.has(Arg.POPULATE) && !call.has(Arg.DEVICE);
    }

    /** In pages. An mremap that does not move always grows, since it would do nothing otherwise. */
    private int drawGrowth(Call mremap, Range range) {
        boolean inPlace = mremap.get(Arg.TO) == range.va();
        return inPlace || dice.oneIn(5) ? dice.logUniformUpTo(4) : 0;
    }

    private int drawOtherProcess(int mm) {
        return (mm + 1 + dice.below(Memory.PROCESSES - 1)) % Memory.PROCESSES;
    }

    private int drawFirstGranule() {
        if (shape.storesFewValues()) {
            return 0;
        }
        return dice.of(0, 0, 0, 1, Arg.GRANULE.max(), dice.below(Content.GRANULES));
    }

    private int drawGranuleCount(Call call) {
        if (shape.storesFewValues()) {
            return 1;
        }
        int restOfPage = Content.GRANULES - call.get(Arg.GRANULE);
        return dice.of(1, 1, restOfPage, dice.logUniformUpTo(restOfPage));
    }

    /** Some programs store only 0 and 1, so that pages become equal and KSM can merge them. */
    private int drawStoredValue(Arg arg) {
        if (shape.storesFewValues()) {
            return dice.below(2);
        }
        return dice.oneIn(10) ? 0 : drawUniformly(arg);
    }

    /** Without {@link Arg#FILE}, the file is a memfd, which has buffered I/O only. */
    private int drawIoMode() {
        if (!memory.setup().has(Arg.FILE)) {
            return Arg.IO.parse("buffered");
        }
        return dice.weighted(/* buffered */ 2, /* direct */ 1, /* dontcache */ 1);
    }

    private int drawFolioOrder(CallType type) {
        int largest = memory.setup().get(Arg.ORDER);
        int typical = type == CallType.THP ? largest : 0;
        return dice.of(0, typical, dice.below(largest + 1));
    }

    private int drawSwapDevice() {
        if (dice.oneIn(4)) {
            return drawNamedValue(Arg.SWAP, "zram", "brd", "loop", "file");
        }
        return memory.setup().get(Arg.SWAP);
    }

    private int drawUniformly(Arg arg) {
        return dice.below(arg.max() + 1);
    }

    private int drawNamedValue(Arg arg, String... values) {
        return arg.parse(dice.of(List.of(values)));
    }

    private static int flag(boolean set) {
        return set ? 1 : 0;
    }
}
