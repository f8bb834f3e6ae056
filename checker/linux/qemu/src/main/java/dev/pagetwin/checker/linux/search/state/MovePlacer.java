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
 * Turns a {@link Move} into a call with real page numbers.
 *
 * <p>Addresses ({@code va}) are page numbers. For a folio of 4 pages:
 *
 * <pre>
 * pages 0 to 3    where the folio is at first
 * pages 4 to 7    the destination BESIDE
 * pages 9 to 12   the destination FAR, which is not aligned to the folio's size
 * </pre>
 *
 * @param memory the specification's state before the move
 */
record MovePlacer(Mapping mapping, Memory memory, List<Call> earlierCalls) {
    private static final int BESIDE_WINDOW = 1, FAR_WINDOW = 2;

    private static final int DEFAULT_VALUE = 0;

    /** An access to a very large folio is cut to this length, to save time. */
    private static final int SHORTENED_ACCESS_PAGES = 2;

    Call place(Move move, Range folio) {
        if (move.part() == Part.GIVEN) {
            return move.call();
        }
        Call call = move.type() == CallType.MMAP ? variantOfFirstMmap(move.call()) : move.call();
        if (!memory.isAlive(call.mm())) {
            return call;
        }
        Call placed = withOtherArgs(withAddresses(call, move, folio), move);
        // In an unchecked program the specification does not predict results, so no error is expected either.
        return memory.isUnchecked() ? placed : Errors.withDocumentedError(memory, placed);
    }

    /**
     * Returns the folio's first mmap with the arguments of {@code changes}. If {@code mmap mte=yes} would change
     * nothing, the folio is mapped without tags instead.
     */
    private Call variantOfFirstMmap(Call changes) {
        Call mmap = mapping.mmap();
        for (Arg arg : CallType.MMAP.args()) {
            if (changes.has(arg)) {
                int requested = changes.get(arg);
                boolean wouldChangeNothing = mmap.get(arg) == requested;
                mmap = mmap.with(arg, wouldChangeNothing ? DEFAULT_VALUE : requested);
            }
        }
        return mmap;
    }

    private Call withAddresses(Call call, Move move, Range folio) {
        Range range = pagesOf(move, folio);
        int offset = fileOffset(move, range, folio, memory.vma(call.mm(), range.va()));
        int to = destination(move, range, folio);
        boolean isAnonymousMmap = call.type() == CallType.MMAP && !Mapping.mapsFile(call);
        return AddressSpace.callOnRange(call, range)
                .with(Arg.OFF, isAnonymousMmap ? 0 : offset)
                .with(Arg.TO, to);
    }

    private Range pagesOf(Move move, Range folio) {
        int size = folio.len();
        Range range = switch (move.part()) {
            case WHOLE, GIVEN -> folio;
            case HEAD -> folio.page(0);
            case MIDDLE -> folio.page(size / 2);
            case TAIL -> folio.page(size - 1);
            case INNER -> move.type().takes(Arg.LEN) ? middleHalf(folio) : folio.page(size / 2);
            case NEXT -> rangeAfterFirstWindow(folio);
        };
        boolean isAccessToVeryLargeFolio = move.type().isMemoryAccess() && size > FolioWindows.MAX_ACCESSED_PAGES;
        if (isAccessToVeryLargeFolio) {
            return new Range(range.mm(), range.va(), Math.min(range.len(), SHORTENED_ACCESS_PAGES));
        }
        return range;
    }

    private static Range middleHalf(Range folio) {
        return new Range(folio.mm(), folio.va() + folio.len() / 4, (folio.len() + 1) / 2);
    }

    private Range rangeAfterFirstWindow(Range folio) {
        int size = folio.len();
        int endOfFirstWindow = size;
        int lastPossibleStart = memory.pages() - size;
        return new Range(folio.mm(), Math.min(endOfFirstWindow, lastPossibleStart), size);
    }

    /** In pages. */
    private static int fileOffset(Move move, Range range, Range folio, Vma vma) {
        if (vma.fileBacked()) {
            return vma.offset();
        }
        // No file is mapped here, so pretend that one begins with the folio. NEXT does not follow a folio that moves,
        // so it counts from page 0.
        int startOfFile = move.part() == Part.NEXT ? 0 : folio.va();
        return range.va() - startOfFile;
    }

    private int destination(Move move, Range range, Range folio) {
        int indexInFolio = range.va() - folio.va();
        return switch (move.to()) {
            case BESIDE -> destinationWindowStart(BESIDE_WINDOW, folio) + indexInFolio;
            case FAR -> destinationWindowStart(FAR_WINDOW, folio) + indexInFolio;
            case WITHIN -> {
                // mremap grows the VMA in place. Other calls move a page to the other end of the folio.
                if (move.type() == CallType.MREMAP) {
                    yield range.va();
                }
                yield indexInFolio == 0 ? folio.end() - 1 : folio.va();
            }
        };
    }

    /** A folio that is in that window already goes back to the first, at page 0. */
    private int destinationWindowStart(int index, Range folio) {
        int va = mapping.windows().get(Math.min(index, mapping.windows().size() - 1));
        return va == folio.va() ? 0 : va;
    }

    private Call withOtherArgs(Call call, Move move) {
        int pagesToGrow = move.to() == Move.Destination.WITHIN ? 1 : 0;
        int swapDevice =
                call.has(Arg.SWAP) ? call.get(Arg.SWAP) : memory.setup().get(Arg.SWAP);
        return call.with(Arg.GROW, pagesToGrow)
                .with(Arg.NODE, nextMigrationNode())
                .with(Arg.CHILD, freeProcessNumber())
                .with(Arg.SWAP, swapDevice);
    }

    /** Alternates between nodes 1 and 0, so that each migration moves the pages. */
    private int nextMigrationNode() {
        long migrations = earlierCalls.stream()
                .filter(earlier -> earlier.type() == CallType.MIGRATE)
                .count();
        boolean lastWentToNode1 = migrations % 2 == 1;
        return lastWentToNode1 ? 0 : 1;
    }

    /** If all numbers are in use, returns the highest. */
    private int freeProcessNumber() {
        int mm = 0;
        while (mm < Memory.PROCESSES - 1 && memory.isAlive(mm)) {
            mm++;
        }
        return mm;
    }
}
