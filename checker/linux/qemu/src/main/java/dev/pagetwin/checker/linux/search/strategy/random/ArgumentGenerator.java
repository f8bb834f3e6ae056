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
 * Draws the arguments of a call in a random test program, except for its range of pages. The draws favour arguments
 * that are likely to do something in the current state. The odds are tuned constants; a value that is listed twice in
 * {@code dice.of} is twice as likely.
 *
 * <p>Every argument is an int: 0 or 1 for a flag, and the position of the name for a choice. {@code call.has(arg)}
 * means that the argument is not at its default. For example, an mmap without {@link Arg#MAP} is anonymous.
 *
 * <p>The <em>test range</em> is the {@code memory.pages()} virtual pages that the program may use. What an
 * <em>unchecked</em> program reads is not compared with the specification. So such a program may also use features that
 * the specification does not model.
 *
 * @param memory the specification's state before the call
 * @param shape the random choices that hold for the whole program, such as how many mappings have MTE tags
 */
record ArgumentGenerator(Memory memory, ProgramShape shape, Capabilities kernel, Dice dice, RangeGenerator ranges) {
    /** Device memory is mapped only if the test range has at most this many pages. */
    private static final int MAX_DEVICE_PAGES = 64;

    /** The call {@code fork.idle} forks children that do nothing. Now and then it forks this many. */
    private static final int MANY_CHILDREN = 70;

    /**
     * Draws one argument of a call on {@code range}. The arguments that were drawn earlier are already set in {@code
     * call}.
     */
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
            // The number of child processes: usually 1 to 3.
            case COUNT -> dice.oneIn(6) ? MANY_CHILDREN : dice.logUniformUpTo(3);
            case GRANULE -> drawFirstGranule();
            case GRANULES -> drawGranuleCount(call);
            case DATA, TAG -> drawStoredValue(arg);
            // Whether the stored value counts up from page to page, or from granule to granule.
            case VARY ->
                shape.storesFewValues() ? arg.parse("no") : drawNamedValue(arg, "by-page", "by-page", "by-granule");
            case IO -> drawIoMode();
            // Whether a userfaultfd call write-protects the pages: 3 times in 4 for UFFD_PROTECT, otherwise 1 in 4.
            case WP -> flag(dice.timesOutOf(type == CallType.UFFD_PROTECT ? 3 : 1, 4));
            // Not random: set if the VMA is registered for userfaultfd write protection, and the kernel lets a new
            // registration end that mode.
            case ENDS_WP -> flag(vma.has(Vma.Flag.UFFD_WP) && kernel.has(Feature.UFFD_ENDS_WP));
            case ORDER -> drawFolioOrder(type);
            // Not random: whether the folio orders below ORDER are enabled too stays as in the program's setup.
            case SMALLER -> memory.setup().get(arg);
            // Whether the buffer that a call copies tags to or from is too short for the last page.
            case CUT -> flag(dice.oneIn(4));
            // The NUMA node, and the system call that migrates the pages to it.
            case NODE -> dice.oneIn(4) ? 0 : 1;
            case VIA -> dice.weighted(/* move_pages */ 24, /* mbind */ 8, /* migrate_pages */ 1);
            // Not random: the minimum is the default. For MOVE, it lets migration move shared pages too. For PFN, it
            // names no page frame to inspect in place of an unmapped page.
            case MOVE, PFN -> arg.min();
            case SWAP -> drawSwapDevice();
            default -> drawUniformly(arg);
        };
    }

    /**
     * Draws whether a call asks for {@code PROT_MTE}. If {@code shape.taggedInFour()} is 3, for example, 3 in 4 mmap
     * calls do, and 3 in 12 mprotect calls.
     */
    private boolean drawProtMte(boolean isMmap) {
        int outOf = isMmap ? 4 : 3 * 4;
        return dice.timesOutOf(shape.taggedInFour(), outOf);
    }

    /** Draws the protection. A new or unwritable VMA mostly becomes writable, and a writable one mostly read-only. */
    private int drawProtection(CallType type, Vma vma) {
        if (type == CallType.MMAP || !vma.has(Vma.Flag.WRITE)) {
            return dice.weighted(/* rw */ 14, /* ro */ 1, /* none */ 1);
        }
        return dice.weighted(/* rw */ 2, /* ro */ 4, /* none */ 1);
    }

    /**
     * Whether an mmap may get {@code MAP_GROWSDOWN}. The specification does not model that flag, so it is only for
     * unchecked programs. The mapping must be anonymous and not hugetlb.
     */
    private boolean mayGrowDown(Call mmap) {
        return memory.isUnchecked() && !memory.usesHugetlb() && !mmap.has(Arg.MAP);
    }

    /** Whether an mmap may map device memory. Among other conditions, it must not be a plain anonymous mapping. */
    private boolean mayMapDevice(Call mmap) {
        return memory.isUnchecked()
                && !memory.usesHugetlb()
                && mmap.has(Arg.MAP)
                && kernel.has(Feature.DEVICE)
                && memory.pages() <= MAX_DEVICE_PAGES;
    }

    /** Whether a mapping may go on beyond the end of the test range. */
    private boolean mayBeWide(Call call, Range range) {
        return range.end() == memory.pages() && !call.has(Arg.POPULATE) && !call.has(Arg.DEVICE);
    }

    /**
     * Draws by how many pages an mremap grows its range. An mremap that does not move always grows, since it would do
     * nothing otherwise.
     */
    private int drawGrowth(Call mremap, Range range) {
        boolean inPlace = mremap.get(Arg.TO) == range.va();
        return inPlace || dice.oneIn(5) ? dice.logUniformUpTo(4) : 0;
    }

    /** Draws any process other than {@code mm}. */
    private int drawOtherProcess(int mm) {
        return (mm + 1 + dice.below(Memory.PROCESSES - 1)) % Memory.PROCESSES;
    }

    /** Draws the 16-byte granule at which an access begins within its page, mostly the first. */
    private int drawFirstGranule() {
        if (shape.storesFewValues()) {
            return 0;
        }
        return dice.of(0, 0, 0, 1, Arg.GRANULE.max(), dice.below(Content.GRANULES));
    }

    /** Draws how many granules an access covers, up to the end of the page. */
    private int drawGranuleCount(Call call) {
        if (shape.storesFewValues()) {
            return 1;
        }
        int restOfPage = Content.GRANULES - call.get(Arg.GRANULE);
        return dice.of(1, 1, restOfPage, dice.logUniformUpTo(restOfPage));
    }

    /**
     * Draws the data or the tag to store. Some programs store only 0 and 1, so that pages become
     * equal and KSM can merge them.
     */
    private int drawStoredValue(Arg arg) {
        if (shape.storesFewValues()) {
            return dice.below(2);
        }
        return dice.oneIn(10) ? 0 : drawUniformly(arg);
    }

    /** Draws how a call reads or writes the file. Without {@link Arg#FILE}, it is a memfd, with buffered I/O only. */
    private int drawIoMode() {
        if (!memory.setup().has(Arg.FILE)) {
            return Arg.IO.parse("buffered");
        }
        return dice.weighted(/* buffered */ 2, /* direct */ 1, /* dontcache */ 1);
    }

    /**
     * Draws a folio order, at most the order with which the program began. The call {@code THP}, which sets the order
     * for later page faults, favours that largest order. Other calls favour order 0.
     */
    private int drawFolioOrder(CallType type) {
        int largest = memory.setup().get(Arg.ORDER);
        int typical = type == CallType.THP ? largest : 0;
        return dice.of(0, typical, dice.below(largest + 1));
    }

    /** Draws a swap device, usually the device in the program's setup. */
    private int drawSwapDevice() {
        if (dice.oneIn(4)) {
            return drawNamedValue(Arg.SWAP, "zram", "brd", "loop", "file");
        }
        return memory.setup().get(Arg.SWAP);
    }

    private int drawUniformly(Arg arg) {
        return dice.below(arg.max() + 1);
    }

    /** Draws one of the named values of an argument. */
    private int drawNamedValue(Arg arg, String... values) {
        return arg.parse(dice.of(List.of(values)));
    }

    private static int flag(boolean set) {
        return set ? 1 : 0;
    }
}
