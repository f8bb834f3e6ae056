package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.List;
import java.util.Set;

/**
 * Draws the pages and the other arguments of one call, for the {@link ProgramGenerator}. The draws favour arguments
 * that are likely to do something, but the specification may still leave the call undefined in this state.
 *
 * <p>Addresses ({@code va}) are page numbers within the <em>test range</em>, the addresses that a program may use. The
 * numbers in the draws are tuned odds: {@code dice.oneIn(8)} is true one time in 8, {@code chance(6, 8)} six times in
 * 8, and a value that is listed twice in {@code dice.of} is twice as likely.
 *
 * <p>Every argument of a call is an int, and {@code call.has(arg)} means that the argument is not at its default. For
 * example, an mmap without {@link Arg#MAP} is anonymous. The <em>setup</em> is a program's first call. It holds
 * settings such as the folio order, and whether the program's file is on a disk ({@link Arg#FILE}). An <em>access</em>
 * is a call that only reads or writes memory. {@code mm} is the number of a process.
 *
 * <p>The <em>focus</em> is the range of the previous call. A program is <em>unchecked</em> if the specification does
 * not judge its reads, which allows mappings that the specification does not model. A <em>granule</em> is the 16 bytes
 * that share one MTE tag.
 *
 * @param memory the specification's state before the call
 * @param shape the random choices that hold for the whole program, such as how many mappings have MTE tags
 */
record CallGenerator(Memory memory, ProgramShape shape, Capabilities kernel, Dice dice) {
    /**
     * Pages are drawn uniformly from a test range of at most this size. In a larger range, uniform draws would rarely
     * give two calls the same page.
     */
    private static final int MAX_UNIFORM_PAGES = 128;

    /** The largest test range in which a program maps device memory. */
    private static final int MAX_DEVICE_PAGES = 64;

    /** How often a destination is drawn at most, to find one that does not overlap the source. */
    private static final int DESTINATION_ATTEMPTS = 6;

    /** The large number of children that a {@code fork.idle} call gets now and then. */
    private static final int MANY_CHILDREN = 70;

    /**
     * The arguments that {@link #on} does not draw: the range, which is given, and arguments such as race timing that
     * other strategies vary.
     */
    private static final Set<Arg> NOT_DRAWN = Set.of(
            Arg.MM,
            Arg.VA,
            Arg.LEN,
            Arg.SHRINK,
            Arg.BEYOND,
            Arg.WAIT,
            Arg.FAIL_NTH,
            Arg.ERROR,
            Arg.VA_TAG,
            Arg.TO_TAG,
            Arg.RACE,
            Arg.KILL,
            Arg.DELAY,
            Arg.RESUME,
            Arg.RESUME_FLUSH);

    /** Draws a call of a type, mostly in the process and on the pages of {@code focus}. */
    Call near(CallType type, Range focus) {
        int mm = drawProcess(focus);
        int len = drawLength(type);
        Range range = new Range(mm, fitIntoTestRange(drawFirstPage(focus, len), len), len);
        boolean undoesEarlierCall = CallTable.row(type).has(CallRow.Flag.UNDOES);
        // A call that undoes another, such as munlock, covers a whole VMA more often than other calls do.
        boolean usesWholeVma = !type.access() && type.takes(Arg.LEN) && dice.oneIn(undoesEarlierCall ? 2 : 8);
        return on(type, usesWholeVma ? wholeVma(defaultCallOn(type, range)) : range);
    }

    /** Returns a call on a range, with all other arguments at their defaults. */
    private static Call defaultCallOn(CallType type, Range range) {
        return AddressSpace.on(Call.of(type), range);
    }

    /** Draws a call of a type on exactly this range. */
    Call on(CallType type, Range range) {
        Call call = defaultCallOn(type, range);
        for (Arg arg : type.args()) {
            if (!NOT_DRAWN.contains(arg)) {
                call = call.with(arg, drawArgument(arg, call, range));
            }
        }
        // Only shared and private mappings are of a file, and so have an offset.
        if (type == CallType.MMAP && !call.is(Arg.MAP, "shared") && !call.is(Arg.MAP, "private")) {
            call = call.with(Arg.OFF, 0);
        }
        // Neither device memory nor a file on a disk can have PROT_MTE.
        boolean untaggableBacking =
                call.has(Arg.DEVICE) || (call.has(Arg.MAP) && memory.setup().has(Arg.FILE));
        // lacks() returns a feature that the call needs and the kernel does not have, or null. The missing feature may
        // be MTE, so PROT_MTE is dropped in that case too.
        if (untaggableBacking || kernel.lacks(memory.setup(), call) != null) {
            return call.with(Arg.MTE, false);
        }
        return call;
    }

    /** Returns the pages of the whole VMA that contains the first page of a call. */
    Range wholeVma(Call call) {
        int first = call.va();
        int end = first + 1;
        while (continuesVma(call.mm(), first)) {
            first--;
        }
        while (continuesVma(call.mm(), end)) {
            end++;
        }
        return new Range(call.mm(), first, end - first);
    }

    /**
     * Whether a page is in the same VMA as the page below it: the attributes are equal, and any file offsets are
     * consecutive.
     */
    private boolean continuesVma(int mm, int va) {
        if (va <= 0 || va >= memory.pages()) {
            return false;
        }
        // advanced(n) gives the attributes that the same VMA has n pages further on, without the flags of single PTEs.
        Vma actual = memory.vma(mm, va).advanced(0);
        Vma ifContinued = memory.vma(mm, va - 1).advanced(1);
        return actual.equals(ifContinued);
    }

    /** Draws a live process, usually the process of {@code focus}. */
    private int drawProcess(Range focus) {
        int mm = dice.oneIn(8) ? dice.below(Memory.PROCESSES) : focus.mm();
        while (!memory.alive(mm)) {
            mm = dice.below(Memory.PROCESSES);
        }
        return mm;
    }

    /** Draws a number of pages: one, a few, a large part of the test range, or a whole folio. */
    private int drawLength(CallType type) {
        if (!type.takes(Arg.LEN)) {
            return 1;
        }
        int fewPages = 1 + dice.below(4);
        int wholeHalfOrQuarter = Math.max(1, memory.pages() >> dice.below(3));
        int len = dice.of(1, 1, fewPages, wholeHalfOrQuarter);
        // The shape says how many of 8 calls cover a whole folio. An access does so a third as often.
        int outOf = type.access() ? 3 * 8 : 8;
        if (type == CallType.COLLAPSE || chance(shape.wholeFoliosInEight(), outOf)) {
            len = 1 << memory.setup().get(Arg.ORDER);
        }
        // These calls touch each of their pages, so the shape limits their length.
        if (type.access() || type == CallType.UFFD_COPY) {
            len = Math.min(len, shape.maxAccess());
        }
        return Math.min(len, memory.pages());
    }

    /** Draws the first page of a call on {@code len} pages, mostly within {@code focus}. */
    private int drawFirstPage(Range focus, int len) {
        boolean inFocus = chance(6, 8);
        if (!inFocus) {
            return anyPage();
        }
        if (len >= focus.len()) {
            return focus.va();
        }
        return focus.va() + dice.below(Math.min(focus.len(), shape.maxAccess()));
    }

    /** Draws any page of a small test range. In a large range, draws one near the start, the middle or the end. */
    private int anyPage() {
        int pages = memory.pages();
        if (pages <= MAX_UNIFORM_PAGES) {
            return dice.below(pages);
        }
        int startOrMiddle = dice.of(0, pages / 2);
        // From 4 pages before to 7 pages after. A page before the start wraps around to the end.
        int distance = dice.below(12) - 4;
        return Math.floorMod(startOrMiddle + distance, pages);
    }

    /**
     * Returns a first page at or below {@code va} from which {@code len} pages fit into the test range. If {@code len}
     * is a power of two, the page is usually aligned to it.
     */
    private int fitIntoTestRange(int va, int len) {
        boolean align = Integer.bitCount(len) == 1 && !dice.oneIn(6);
        int first = align ? va - va % len : va;
        int lastPossible = memory.pages() - len;
        return Math.min(first, lastPossible);
    }

    /**
     * Draws one argument of a call whose earlier arguments are set. {@link Arg} describes each argument. Every value is
     * an int: 0 or 1 for a flag, and the position of the name for a choice.
     */
    private int drawArgument(Arg arg, Call call, Range range) {
        CallType type = call.type();
        boolean mmap = type == CallType.MMAP;
        Vma vma = memory.vma(range.mm(), range.va());
        return switch (arg) {
            case MAP -> shape.mapWeights().draw(dice);
            case OFF -> drawFileOffset(vma, range);
            case PROT -> drawProtection(type, vma);
            // The shape says how many of 4 mmaps ask for PROT_MTE. Other calls ask a third as often.
            case MTE -> flag(chance(shape.taggedInFour(), mmap ? 4 : 12));
            case POPULATE -> flag(dice.oneIn(mmap ? 8 : 2));
            case NORESERVE -> flag(dice.oneIn(memory.unchecked() ? 3 : 20));
            case GROWSDOWN -> flag(mayGrowDown(call) && dice.oneIn(4));
            case DEVICE -> flag(mayMapDevice(call) && dice.oneIn(4));
            case WIDE -> flag(shape.wide() && mayBeWide(call, range));
            case TO -> drawDestination(type, range);
            case GROW -> drawGrowth(call, range);
            // MREMAP_DONTUNMAP is invalid if the range grows, and for hugetlb pages.
            case DONTUNMAP -> call.has(Arg.GROW) || memory.hugetlb() ? 0 : anyValue(arg);
            case CHILD -> drawOtherProcess(range.mm());
            // The number of child processes. logarithmic(n) draws from 1 to n, and favours small numbers.
            case COUNT -> dice.oneIn(6) ? MANY_CHILDREN : dice.logarithmic(3);
            case GRANULE -> drawFirstGranule();
            case GRANULES -> drawGranuleCount(call);
            case DATA, TAG -> drawStoredValue(arg);
            // Whether the stored value counts up from page to page, or from granule to granule.
            case VARY -> shape.fewValues() ? arg.parse("no") : oneOf(arg, "by-page", "by-page", "by-granule");
            case IO -> drawIoMode();
            // Whether a userfaultfd call write-protects the pages.
            case WP -> flag(chance(type == CallType.UFFD_PROTECT ? 3 : 1, 4));
            // Whether a userfaultfd registration may replace one for write protection. Some kernels refuse that.
            case ENDS_WP -> flag(vma.has(Vma.Flag.UFFD_WP) && kernel.has(Feature.UFFD_ENDS_WP));
            case ORDER -> drawFolioOrder(type);
            // Whether smaller folio orders are enabled stays as in the program's setup.
            case SMALLER -> memory.setup().get(arg);
            // Whether a buffer for tags ends before the tags of the last page.
            case CUT -> flag(dice.oneIn(4));
            // The NUMA node, and the system call that migrates the pages to it.
            case NODE -> dice.oneIn(4) ? 0 : 1;
            case VIA -> dice.weighted(/* move_pages */ 24, /* mbind */ 8, /* migrate_pages */ 1);
            // These two keep their defaults.
            case MOVE, PFN -> arg.min();
            case SWAP -> drawSwapDevice();
            default -> anyValue(arg);
        };
    }

    /**
     * Draws the file offset of an mmap. Usually a range that maps a file keeps its offset, and any other range gets its
     * page number as the offset.
     */
    private int drawFileOffset(Vma vma, Range range) {
        if (dice.oneIn(6)) {
            return fitIntoTestRange(anyPage(), range.len());
        }
        int offset = vma.fileBacked() ? vma.offset() : range.va();
        return Math.min(offset, memory.pages() - range.len());
    }

    /** Draws the protection. A new or unwritable VMA mostly becomes writable, and a writable one mostly read-only. */
    private int drawProtection(CallType type, Vma vma) {
        if (type == CallType.MMAP || !vma.has(Vma.Flag.WRITE)) {
            return dice.weighted(/* rw */ 14, /* ro */ 1, /* none */ 1);
        }
        return dice.weighted(/* rw */ 2, /* ro */ 4, /* none */ 1);
    }

    /**
     * Whether an mmap may get {@code MAP_GROWSDOWN}: it must be anonymous, not hugetlb, and in an unchecked program.
     */
    private boolean mayGrowDown(Call mmap) {
        return memory.unchecked() && !memory.hugetlb() && !mmap.has(Arg.MAP);
    }

    /** Whether an mmap may map device memory. */
    private boolean mayMapDevice(Call mmap) {
        return memory.unchecked()
                && !memory.hugetlb()
                && mmap.has(Arg.MAP)
                && kernel.has(Feature.DEVICE)
                && memory.pages() <= MAX_DEVICE_PAGES;
    }

    /** Whether a mapping may go on for 4 GiB beyond the test range; see {@link Arg#WIDE}. */
    private boolean mayBeWide(Call call, Range range) {
        return range.end() == memory.pages() && !call.has(Arg.POPULATE) && !call.has(Arg.DEVICE);
    }

    /** Draws where to move a range: often right beside it, where VMAs merge. */
    private int drawDestination(CallType type, Range source) {
        int to = source.va();
        boolean inPlace = type == CallType.MREMAP && dice.oneIn(8);
        if (inPlace) {
            return to;
        }
        int justBelow = Math.max(0, source.va() - source.len());
        for (int attempt = 0; attempt < DESTINATION_ATTEMPTS; attempt++) {
            to = fitIntoTestRange(dice.of(anyPage(), anyPage(), source.end(), justBelow), source.len());
            boolean overlapsSource = Math.abs(to - source.va()) < source.len();
            if (!overlapsSource) {
                break;
            }
        }
        return to;
    }

    /**
     * Draws by how many pages an mremap grows its range. An mremap that does not move always grows, since it would do
     * nothing otherwise.
     */
    private int drawGrowth(Call mremap, Range range) {
        boolean inPlace = mremap.get(Arg.TO) == range.va();
        return inPlace || dice.oneIn(5) ? dice.logarithmic(4) : 0;
    }

    /** Draws any process other than {@code mm}. */
    private int drawOtherProcess(int mm) {
        return (mm + 1 + dice.below(Memory.PROCESSES - 1)) % Memory.PROCESSES;
    }

    /** Draws the granule at which an access begins within its page, mostly the first. */
    private int drawFirstGranule() {
        if (shape.fewValues()) {
            return 0;
        }
        return dice.of(0, 0, 0, 1, Arg.GRANULE.max(), dice.below(Content.GRANULES));
    }

    /** Draws how many granules an access covers, up to the end of the page. */
    private int drawGranuleCount(Call call) {
        if (shape.fewValues()) {
            return 1;
        }
        int restOfPage = Content.GRANULES - call.get(Arg.GRANULE);
        return dice.of(1, 1, restOfPage, dice.logarithmic(restOfPage));
    }

    /**
     * Draws the data or the tag to store. A shape with {@code fewValues} stores only 0 and 1, so that pages become
     * equal and KSM can merge them.
     */
    private int drawStoredValue(Arg arg) {
        if (shape.fewValues()) {
            return dice.below(2);
        }
        return dice.oneIn(10) ? 0 : anyValue(arg);
    }

    /** Draws how a call reads or writes the file. Only a file on a disk has other modes than buffered I/O. */
    private int drawIoMode() {
        if (!memory.setup().has(Arg.FILE)) {
            return Arg.IO.parse("buffered");
        }
        return dice.weighted(/* buffered */ 2, /* direct */ 1, /* dontcache */ 1);
    }

    /**
     * Draws a folio order, at most the order in the program's setup. A call of type {@code THP} favours that largest
     * order, and other calls favour order 0.
     */
    private int drawFolioOrder(CallType type) {
        int largest = memory.setup().get(Arg.ORDER);
        int typical = type == CallType.THP ? largest : 0;
        return dice.of(0, typical, dice.below(largest + 1));
    }

    /** Draws a swap device, usually the device in the program's setup. */
    private int drawSwapDevice() {
        if (dice.oneIn(4)) {
            return oneOf(Arg.SWAP, "zram", "brd", "loop", "file");
        }
        return memory.setup().get(Arg.SWAP);
    }

    private int anyValue(Arg arg) {
        return dice.below(arg.max() + 1);
    }

    /** Draws one of the named values of an argument. */
    private int oneOf(Arg arg, String... values) {
        return arg.parse(dice.of(List.of(values)));
    }

    private boolean chance(int times, int outOf) {
        return dice.below(outOf) < times;
    }

    private static int flag(boolean set) {
        return set ? 1 : 0;
    }
}
