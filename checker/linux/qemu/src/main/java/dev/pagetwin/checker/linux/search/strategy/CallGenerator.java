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
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.List;
import java.util.Set;

/**
 * Draws the range and the other arguments of a call, in one state of memory. The call may be undefined in that state.
 */
record CallGenerator(Memory memory, ProgramShape shape, Capabilities kernel, Dice dice) {
    /** In a larger test range, calls on uniformly drawn pages would hardly meet. */
    private static final int MAX_UNIFORM_PAGES = 128;

    private static final int MAX_DEVICE_PAGES = 64;
    private static final int DESTINATION_ATTEMPTS = 6;
    private static final int MANY_CHILDREN = 70;

    /** The arguments that keep their values: the range, and those that other strategies vary. */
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
        int mm = process(focus);
        int len = length(type);
        Range range = new Range(mm, fit(firstPage(focus, len), len), len);
        boolean undoes = CallTable.row(type).has(CallRow.Flag.UNDOES);
        boolean wholeVma = !type.access() && type.takes(Arg.LEN) && dice.oneIn(undoes ? 2 : 8);
        return on(type, wholeVma ? wholeVma(AddressSpace.on(Call.of(type), range)) : range);
    }

    /** Draws a call of a type on exactly this range. */
    Call on(CallType type, Range range) {
        Call call = AddressSpace.on(Call.of(type), range);
        for (Arg arg : type.args()) {
            if (!NOT_DRAWN.contains(arg)) {
                call = call.with(arg, value(arg, call, range));
            }
        }
        if (type == CallType.MMAP && !call.is(Arg.MAP, "shared") && !call.is(Arg.MAP, "private")) {
            call = call.with(Arg.OFF, 0);
        }
        boolean untaggableBacking =
                call.has(Arg.DEVICE) || call.has(Arg.MAP) && memory.setup().has(Arg.FILE);
        if (untaggableBacking || kernel.lacks(memory.setup(), call) != null) {
            return call.with(Arg.MTE, false);
        }
        return call;
    }

    /** The whole VMA that has a call's first page. */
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

    /** Whether a page is in the same VMA as the page below it. */
    private boolean continuesVma(int mm, int va) {
        if (va <= 0 || va >= memory.pages()) {
            return false;
        }
        return memory.vma(mm, va).advanced(0).equals(memory.vma(mm, va - 1).advanced(1));
    }

    private int process(Range focus) {
        int mm = dice.oneIn(8) ? dice.below(Memory.PROCESSES) : focus.mm();
        while (!memory.alive(mm)) {
            mm = dice.below(Memory.PROCESSES);
        }
        return mm;
    }

    private int length(CallType type) {
        if (!type.takes(Arg.LEN)) {
            return 1;
        }
        int fewPages = 1 + dice.below(4);
        int wholeHalfOrQuarter = Math.max(1, memory.pages() >> dice.below(3));
        int len = dice.of(1, 1, fewPages, wholeHalfOrQuarter);
        if (type == CallType.COLLAPSE || chance(shape.wholeFoliosInEight(), type.access() ? 24 : 8)) {
            len = 1 << memory.setup().get(Arg.ORDER);
        }
        if (type.access() || type == CallType.UFFD_COPY) {
            len = Math.min(len, shape.maxAccess());
        }
        return Math.min(len, memory.pages());
    }

    private int firstPage(Range focus, int len) {
        boolean inFocus = chance(6, 8);
        if (!inFocus) {
            return anyPage();
        }
        if (len >= focus.len()) {
            return focus.va();
        }
        return focus.va() + dice.below(Math.min(focus.len(), shape.maxAccess()));
    }

    private int anyPage() {
        int pages = memory.pages();
        if (pages <= MAX_UNIFORM_PAGES) {
            return dice.below(pages);
        }
        int startOrMiddle = dice.of(0, pages / 2);
        int distance = dice.below(12) - 4;
        return Math.floorMod(startOrMiddle + distance, pages);
    }

    /**
     * Moves a range into the test range, and mostly aligns it if its length is a power of two. Returns its first page.
     */
    private int fit(int va, int len) {
        boolean align = Integer.bitCount(len) == 1 && !dice.oneIn(6);
        return Math.min(align ? va - va % len : va, memory.pages() - len);
    }

    /** Draws one argument of a call whose earlier arguments are set. */
    private int value(Arg arg, Call call, Range range) {
        CallType type = call.type();
        boolean mmap = type == CallType.MMAP;
        Vma vma = memory.vma(range.mm(), range.va());
        return switch (arg) {
            case MAP -> shape.mapWeights().draw(dice);
            case OFF -> fileOffset(vma, range);
            case PROT -> protection(type, vma);
            case MTE -> flag(chance(shape.taggedInFour(), mmap ? 4 : 12));
            case POPULATE -> flag(dice.oneIn(mmap ? 8 : 2));
            case NORESERVE -> flag(dice.oneIn(memory.unchecked() ? 3 : 20));
            case GROWSDOWN -> flag(mayGrowDown(call) && dice.oneIn(4));
            case DEVICE -> flag(mayMapDevice(call) && dice.oneIn(4));
            case WIDE -> flag(shape.wide() && mayBeWide(call, range));
            case TO -> destination(type, range);
            case GROW -> growth(call, range);
            case DONTUNMAP -> call.has(Arg.GROW) || memory.hugetlb() ? 0 : anyValue(arg);
            case CHILD -> otherProcess(range.mm());
            case COUNT -> dice.oneIn(6) ? MANY_CHILDREN : dice.logarithmic(3);
            case GRANULE -> firstGranule();
            case GRANULES -> granuleCount(call);
            case DATA, TAG -> storedValue(arg);
            case VARY -> shape.fewValues() ? arg.parse("no") : oneOf(arg, "by-page", "by-page", "by-granule");
            case IO -> ioMode();
            case WP -> flag(chance(type == CallType.UFFD_PROTECT ? 3 : 1, 4));
            case ENDS_WP -> flag(vma.has(Vma.Flag.UFFD_WP) && kernel.has(Feature.UFFD_ENDS_WP));
            case ORDER -> folioOrder(type);
            case SMALLER -> memory.setup().get(arg);
            case CUT -> flag(dice.oneIn(4));
            case NODE -> dice.oneIn(4) ? 0 : 1;
            case VIA -> dice.weighted(/* move_pages */ 24, /* mbind */ 8, /* migrate_pages */ 1);
            case MOVE, PFN -> arg.min();
            case SWAP -> swapDevice();
            default -> anyValue(arg);
        };
    }

    /** Mostly keeps the offset that the range maps already, or takes its address. */
    private int fileOffset(Vma vma, Range range) {
        if (dice.oneIn(6)) {
            return fit(anyPage(), range.len());
        }
        int offset = vma.fileBacked() ? vma.offset() : range.va();
        return Math.min(offset, memory.pages() - range.len());
    }

    /** A new VMA is mostly writable, and an old one mostly changes. */
    private int protection(CallType type, Vma vma) {
        if (type == CallType.MMAP || !vma.has(Vma.Flag.WRITE)) {
            return dice.weighted(/* rw */ 14, /* ro */ 1, /* none */ 1);
        }
        return dice.weighted(/* rw */ 2, /* ro */ 4, /* none */ 1);
    }

    private boolean mayGrowDown(Call mmap) {
        return memory.unchecked() && !memory.hugetlb() && !mmap.has(Arg.MAP);
    }

    private boolean mayMapDevice(Call mmap) {
        return memory.unchecked()
                && !memory.hugetlb()
                && mmap.has(Arg.MAP)
                && kernel.has(Feature.DEVICE)
                && memory.pages() <= MAX_DEVICE_PAGES;
    }

    private boolean mayBeWide(Call call, Range range) {
        return range.end() == memory.pages() && !call.has(Arg.POPULATE) && !call.has(Arg.DEVICE);
    }

    /** Draws where to move a range: often right beside it, where VMAs merge. */
    private int destination(CallType type, Range source) {
        int to = source.va();
        boolean inPlace = type == CallType.MREMAP && dice.oneIn(8);
        if (inPlace) {
            return to;
        }
        int justBelow = Math.max(0, source.va() - source.len());
        for (int attempt = 0; attempt < DESTINATION_ATTEMPTS; attempt++) {
            to = fit(dice.of(anyPage(), anyPage(), source.end(), justBelow), source.len());
            boolean overlapsSource = Math.abs(to - source.va()) < source.len();
            if (!overlapsSource) {
                break;
            }
        }
        return to;
    }

    private int growth(Call mremap, Range range) {
        boolean inPlace = mremap.get(Arg.TO) == range.va();
        return inPlace || dice.oneIn(5) ? dice.logarithmic(4) : 0;
    }

    private int otherProcess(int mm) {
        return (mm + 1 + dice.below(Memory.PROCESSES - 1)) % Memory.PROCESSES;
    }

    private int firstGranule() {
        if (shape.fewValues()) {
            return 0;
        }
        return dice.of(0, 0, 0, 1, Arg.GRANULE.max(), dice.below(Content.GRANULES));
    }

    private int granuleCount(Call call) {
        if (shape.fewValues()) {
            return 1;
        }
        int restOfPage = Content.GRANULES - call.get(Arg.GRANULE);
        return dice.of(1, 1, restOfPage, dice.logarithmic(restOfPage));
    }

    private int storedValue(Arg arg) {
        if (shape.fewValues()) {
            return dice.below(2);
        }
        return dice.oneIn(10) ? 0 : anyValue(arg);
    }

    private int ioMode() {
        if (!memory.setup().has(Arg.FILE)) {
            return Arg.IO.parse("buffered");
        }
        return dice.weighted(/* buffered */ 2, /* direct */ 1, /* dontcache */ 1);
    }

    private int folioOrder(CallType type) {
        int largest = memory.setup().get(Arg.ORDER);
        int typical = type == CallType.THP ? largest : 0;
        return dice.of(0, typical, dice.below(largest + 1));
    }

    private int swapDevice() {
        if (dice.oneIn(4)) {
            return oneOf(Arg.SWAP, "zram", "brd", "loop", "file");
        }
        return memory.setup().get(Arg.SWAP);
    }

    private int anyValue(Arg arg) {
        return dice.below(arg.max() + 1);
    }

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
