package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.observe.PageReports;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds out where the pages under test are, after the calls that a test program has made so far.
 *
 * <p>A test is about one range of pages, "the folio". The program has a few address ranges of the folio's size, its
 * <em>windows</em>. The folio starts in the first window, and calls such as mremap may move it to another. Addresses
 * ({@code va}) are page numbers, and {@code mm} is the number of a process.
 *
 * @param mapping gives the size of the folio, and the first page of each window
 * @param memory the VMAs that the specification predicts after the calls
 * @param calls the calls of the program so far
 */
record FolioWindows(Mapping mapping, Memory memory, List<Call> calls) {
    /** In a folio with more pages than this, a test reads and writes only a few sample pages. */
    static final int MAX_ACCESSED_PAGES = 128;

    /**
     * Returns where the folio is in a process. It starts at page 0; a child inherits its place, and a call such as
     * mremap can change its place.
     */
    Range folio(int mm) {
        int[] firstPageByProcess = new int[Memory.PROCESSES];
        for (Call call : calls) {
            if (call.type() == CallType.FORK) {
                firstPageByProcess[call.get(Arg.CHILD)] = firstPageByProcess[call.mm()];
            } else if (call.type().takes(Arg.TO)) {
                // The call moves pages, and TO is their destination.
                boolean movesWholeFolio = call.va() == firstPageByProcess[call.mm()] && call.len() == mapping.size();
                if (movesWholeFolio) {
                    firstPageByProcess[call.mm()] = call.get(Arg.TO);
                }
            }
        }
        return new Range(mm, firstPageByProcess[mm], mapping.size());
    }

    /**
     * Returns the ranges that a test checks at its end. For each process, these are the folio and every other window in
     * which the process maps the head, middle or tail page.
     */
    List<Range> usedWindows() {
        Set<Range> windows = new LinkedHashSet<>();
        for (int mm : processes()) {
            windows.add(folio(mm));
            for (int va : mapping.windows()) {
                Range window = new Range(mm, va, mapping.size());
                boolean hasVma =
                        samples(window).stream().anyMatch(page -> vma(page).mapped());
                if (hasVma) {
                    windows.add(window);
                }
            }
        }
        return List.copyOf(windows);
    }

    /** Returns the VMAs at the head, middle and tail page of each of the {@link #usedWindows}. */
    List<Vma> sampledVmas() {
        return usedWindows().stream()
                .flatMap(window -> samples(window).stream())
                .map(this::vma)
                .toList();
    }

    private Vma vma(Range page) {
        return memory.vma(page.mm(), page.va());
    }

    /** Returns the numbers of the live processes, in ascending order. */
    List<Integer> processes() {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .boxed()
                .toList();
    }

    /**
     * Returns the pages of a window that a test reads and writes. That is the whole window if it is small, and
     * otherwise only its {@link #samples}.
     */
    static List<Range> accessedPages(Range window) {
        return window.len() <= MAX_ACCESSED_PAGES ? List.of(window) : samples(window);
    }

    /** Returns the head, middle and tail page of a window. */
    static List<Range> samples(Range window) {
        return PageReports.samples(/* va= */ 0, window.len()).stream()
                .distinct()
                .map(window::page)
                .toList();
    }
}
