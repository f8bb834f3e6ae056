package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.List;

/**
 * Turns a {@link Move} into a call with real page numbers. A move names its pages relative to the folio under test, as
 * in "mprotect the head page".
 *
 * <p>A call such as mremap also needs a destination. The test's program has up to three <em>windows</em>, which are
 * address ranges of the folio's size. For a folio of 4 pages, they begin at page 0 (where the folio is at first), at
 * page 4 (adjacent) and at page 9 (misaligned). Addresses ({@code va}) are page numbers.
 *
 * @param mapping the windows, and the mmap that first mapped the folio
 * @param memory the processes and VMAs that the specification predicts before the move
 * @param earlierCalls the calls that led to that state
 */
record MovePlacer(Mapping mapping, Memory memory, List<Call> earlierCalls) {
    /** The index in {@link Mapping#windows} of the window that directly follows the first. */
    private static final int ADJACENT_WINDOW = 1;

    /** The index in {@link Mapping#windows} of the window that is not aligned to the folio's size. */
    private static final int MISALIGNED_WINDOW = 2;

    /** The number of pages to which an access to a very large folio is cut, to save time. */
    private static final int SHORTENED_ACCESS_PAGES = 2;

    /**
     * Returns the call for a move, with the error that it must return, if any. {@code folio} is where the folio is now.
     */
    Call place(Move move, Range folio) {
        if (move.part() == Part.GIVEN) {
            // The call's own arguments name its pages already.
            return move.call();
        }
        Call call = move.type() == CallType.MMAP ? firstMmapWithToggledArgs(move.call()) : move.call();
        if (!memory.isAlive(call.mm())) {
            return call;
        }
        Call placed = withRemainingArgs(withAddresses(call, move, folio), move);
        // In an unchecked program the specification does not predict results, so no error is expected either.
        return memory.isUnchecked() ? placed : Errors.withDocumentedError(memory, placed);
    }

    /**
     * Returns the mmap that first mapped the folio, with some arguments changed. Each argument of {@code toggles} is
     * set, or is reset to its default (0) if the first mmap has that value already. So the move {@code mmap mte=yes}
     * maps an untagged folio again with tags, and a tagged folio without tags.
     */
    private Call firstMmapWithToggledArgs(Call toggles) {
        Call mmap = mapping.mmap();
        for (Arg arg : CallType.MMAP.args()) {
            if (toggles.has(arg)) {
                mmap = mmap.with(arg, mmap.get(arg) == toggles.get(arg) ? 0 : toggles.get(arg));
            }
        }
        return mmap;
    }

    /** Fills in the call's pages, its file offset and its destination. A call ignores those that it does not take. */
    private Call withAddresses(Call call, Move move, Range folio) {
        Range range = pagesOf(move, folio);
        int offset = fileOffset(move, range, folio, memory.vma(call.mm(), range.va()));
        int to = destination(move, range, folio);
        boolean isAnonymousMmap = call.type() == CallType.MMAP && !Mapping.mapsFile(call);
        return AddressSpace.callOnRange(call, range)
                .with(Arg.OFF, isAnonymousMmap ? 0 : offset)
                .with(Arg.TO, to);
    }

    /** Returns the pages that a move acts on. */
    private Range pagesOf(Move move, Range folio) {
        int size = folio.len();
        Range range = switch (move.part()) {
            case WHOLE, GIVEN -> folio;
            case HEAD -> folio.page(0);
            case MIDDLE -> folio.page(size / 2);
            case TAIL -> folio.page(size - 1);
            case INNER -> move.type().takes(Arg.LEN) ? middleHalf(folio) : folio.page(size / 2);
            // The pages right after the first window. They start earlier if they would exceed the program's addresses.
            case NEXT -> new Range(folio.mm(), Math.min(size, memory.pages() - size), size);
        };
        boolean isAccessToVeryLargeFolio = move.type().isMemoryAccess() && size > FolioWindows.MAX_ACCESSED_PAGES;
        if (isAccessToVeryLargeFolio) {
            return new Range(range.mm(), range.va(), Math.min(range.len(), SHORTENED_ACCESS_PAGES));
        }
        return range;
    }

    /** Returns the folio without its first and last quarter. */
    private static Range middleHalf(Range folio) {
        return new Range(folio.mm(), folio.va() + folio.len() / 4, (folio.len() + 1) / 2);
    }

    /** Returns the file offset, in pages, for a move on {@code range}, which begins in {@code vma}. */
    private static int fileOffset(Move move, Range range, Range folio, Vma vma) {
        if (vma.fileBacked()) {
            return vma.offset();
        }
        // The VMA has no file offset, so choose one. Pages within the folio use their index in it. The part NEXT lies
        // outside the folio, and uses its page number.
        return move.part() == Part.NEXT ? range.va() : range.va() - folio.va();
    }

    /** Returns the page to which a move takes {@code range}. Calls that move no pages ignore it. */
    private int destination(Move move, Range range, Range folio) {
        int indexInFolio = range.va() - folio.va();
        return switch (move.to()) {
            case BESIDE -> destinationWindowStart(ADJACENT_WINDOW, folio) + indexInFolio;
            case FAR -> destinationWindowStart(MISALIGNED_WINDOW, folio) + indexInFolio;
            case WITHIN -> {
                // mremap grows the VMA in place. Other calls move a page to the other end of the folio.
                if (move.type() == CallType.MREMAP) {
                    yield range.va();
                }
                yield indexInFolio == 0 ? folio.end() - 1 : folio.va();
            }
        };
    }

    /**
     * Returns the first page of the window to which the folio goes. Normally that is the window with this index, or the
     * last window if there are fewer. If the folio is there already, it goes back to the first window, at page 0.
     */
    private int destinationWindowStart(int index, Range folio) {
        int va = mapping.windows().get(Math.min(index, mapping.windows().size() - 1));
        return va == folio.va() ? 0 : va;
    }

    /** Fills in the arguments that only a few calls take: those of mremap, migration, fork and swap devices. */
    private Call withRemainingArgs(Call call, Move move) {
        int pagesToGrow = move.to() == Move.Destination.WITHIN ? 1 : 0;
        int swapDevice =
                call.has(Arg.SWAP) ? call.get(Arg.SWAP) : memory.setup().get(Arg.SWAP);
        return call.with(Arg.GROW, pagesToGrow)
                .with(Arg.NODE, nextMigrationNode())
                .with(Arg.CHILD, freeProcessNumber())
                .with(Arg.SWAP, swapDevice);
    }

    /** Migrations alternate between the two NUMA nodes, so that each one moves the pages. */
    private int nextMigrationNode() {
        long migrations = earlierCalls.stream()
                .filter(earlier -> earlier.type() == CallType.MIGRATE)
                .count();
        return migrations % 2 == 0 ? 1 : 0;
    }

    /**
     * Returns the number for the child of a fork: the lowest number that is not in use. If all are in use, the highest
     * number is returned.
     */
    private int freeProcessNumber() {
        int mm = 0;
        while (mm < Memory.PROCESSES - 1 && memory.isAlive(mm)) {
            mm++;
        }
        return mm;
    }
}
