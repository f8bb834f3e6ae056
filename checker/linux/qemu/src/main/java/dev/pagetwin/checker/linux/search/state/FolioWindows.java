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
 * Finds where the folio is after a program's calls. It starts in the first window, an address range of its size, and
 * calls such as mremap may move it to another. Addresses are page numbers.
 */
record FolioWindows(Mapping mapping, Memory memory, List<Call> calls) {
    /** In a folio with more pages than this, a test reads and writes only a few sample pages. */
    static final int MAX_ACCESSED_PAGES = 128;

    Range folio(int mm) {
        int[] firstPageByProcess = new int[Memory.PROCESSES];
        for (Call call : calls) {
            if (call.type() == CallType.FORK) {
                firstPageByProcess[call.get(Arg.CHILD)] = firstPageByProcess[call.mm()];
            } else if (call.type().takes(Arg.TO)) {
                boolean movesWholeFolio = call.va() == firstPageByProcess[call.mm()] && call.len() == mapping.size();
                if (movesWholeFolio) {
                    firstPageByProcess[call.mm()] = call.get(Arg.TO);
                }
            }
        }
        return new Range(mm, firstPageByProcess[mm], mapping.size());
    }

    /** The ranges that a test checks at its end: each process's folio, and the other windows that it maps. */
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

    List<Vma> sampledVmas() {
        return usedWindows().stream()
                .flatMap(window -> samples(window).stream())
                .map(this::vma)
                .toList();
    }

    private Vma vma(Range page) {
        return memory.vma(page.mm(), page.va());
    }

    List<Integer> processes() {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .boxed()
                .toList();
    }

    static List<Range> accessedPages(Range window) {
        return window.len() <= MAX_ACCESSED_PAGES ? List.of(window) : samples(window);
    }

    static List<Range> samples(Range window) {
        return PageReports.samples(/* va= */ 0, window.len()).stream()
                .distinct()
                .map(window::page)
                .toList();
    }
}
