package dev.pagetwin.checker.linux.search.strategy.random;

import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;

/**
 * Draws the pages of a random call, within the <em>test range</em>: the {@code memory.pages()} page numbers that the
 * program may use. The odds are tuned constants.
 */
record RangeGenerator(Memory memory, ProgramShape shape, Dice dice) {
    /** In a larger range, uniform draws would rarely give two calls the same page. */
    private static final int MAX_UNIFORM_PAGES = 128;

    private static final int DESTINATION_ATTEMPTS = 6;

    Range drawNear(CallType type, Range previous) {
        int mm = drawProcess(previous);
        int len = drawLength(type);
        return new Range(mm, fitIntoTestRange(drawFirstPage(previous, len), len), len);
    }

    private int drawProcess(Range previous) {
        int mm = dice.oneIn(8) ? dice.below(Memory.PROCESSES) : previous.mm();
        while (!memory.isAlive(mm)) {
            mm = dice.below(Memory.PROCESSES);
        }
        return mm;
    }

    private int drawLength(CallType type) {
        if (!type.takes(Arg.LEN)) {
            return 1;
        }
        int fewPages = 1 + dice.below(4);
        int wholeHalfOrQuarter = Math.max(1, memory.pages() >> dice.below(3));
        int len = dice.of(1, 1, fewPages, wholeHalfOrQuarter);
        int rarity = type.isMemoryAccess() ? 3 : 1;
        if (type == CallType.COLLAPSE || dice.timesOutOf(shape.wholeFoliosInEight(), 8 * rarity)) {
            int folioOrder = memory.setup().get(Arg.ORDER);
            len = 1 << folioOrder;
        }
        // These calls touch each of their pages, so the shape limits their length.
        if (type.isMemoryAccess() || type == CallType.UFFD_COPY) {
            len = Math.min(len, shape.maxAccessPages());
        }
        return Math.min(len, memory.pages());
    }

    private int drawFirstPage(Range previous, int len) {
        boolean staysNearPrevious = dice.timesOutOf(6, 8);
        if (!staysNearPrevious) {
            return drawAnyPage();
        }
        if (len >= previous.len()) {
            return previous.va();
        }
        return previous.va() + dice.below(Math.min(previous.len(), shape.maxAccessPages()));
    }

    private int drawAnyPage() {
        int pages = memory.pages();
        if (pages <= MAX_UNIFORM_PAGES) {
            return dice.below(pages);
        }
        int startOrMiddle = dice.of(0, pages / 2);
        // From 4 pages before to 7 pages after. A page before the start wraps around to the end.
        int distance = dice.below(12) - 4;
        return Math.floorMod(startOrMiddle + distance, pages);
    }

    private int fitIntoTestRange(int va, int len) {
        boolean align = Integer.bitCount(len) == 1 && !dice.oneIn(6);
        int first = align ? va - va % len : va;
        int lastPossible = memory.pages() - len;
        return Math.min(first, lastPossible);
    }

    /** Often right beside the source, where VMAs merge. */
    int drawDestination(CallType type, Range source) {
        int to = source.va();
        boolean inPlace = type == CallType.MREMAP && dice.oneIn(8);
        if (inPlace) {
            return to;
        }
        int justBelow = Math.max(0, source.va() - source.len());
        for (int attempt = 0; attempt < DESTINATION_ATTEMPTS; attempt++) {
            to = fitIntoTestRange(dice.of(drawAnyPage(), drawAnyPage(), source.end(), justBelow), source.len());
            boolean overlapsSource = Math.abs(to - source.va()) < source.len();
            if (!overlapsSource) {
                break;
            }
        }
        return to;
    }

    /** In pages. */
    int drawFileOffset(Vma vma, Range range) {
        if (dice.oneIn(6)) {
            return fitIntoTestRange(drawAnyPage(), range.len());
        }
        int offset = vma.fileBacked() ? vma.offset() : range.va();
        return Math.min(offset, memory.pages() - range.len());
    }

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

    private boolean continuesVma(int mm, int va) {
        if (va <= 0 || va >= memory.pages()) {
            return false;
        }
        Vma actual = memory.vma(mm, va).withoutPteFlags();
        Vma ifContinued = memory.vma(mm, va - 1).pagesFurtherOn(1);
        return actual.equals(ifContinued);
    }
}
