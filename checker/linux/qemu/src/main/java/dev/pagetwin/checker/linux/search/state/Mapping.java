package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.search.state.Dimension.Value;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The first two calls of a kernel test's program, and the layout of the program's addresses.
 *
 * <p>A test is about one range of pages, called "the folio" even if it consists of small pages. The folio is mapped at
 * page 0. The program has up to three <em>windows</em>, which are address ranges of the folio's size. Calls such as
 * mremap can move the folio between them. For a folio of 4 pages, the windows begin at page 0, at page 4 (adjacent) and
 * at page 9 (misaligned, after a hole).
 *
 * @param setup the call that configures the guest for the program
 * @param mmap maps the folio at page 0
 * @param windows the first page of each window
 */
record Mapping(Call setup, Call mmap, List<Integer> windows) {
    /** The fewest pages that a test maps, unless it uses hugetlb. It is the default length for small pages. */
    private static final int MIN_PAGES = 4;

    private static final int SMALLEST_PAGE_SIZE = 4096;

    private static final Map<String, Arg> ARGS_BY_NAME =
            Stream.of(Arg.values()).collect(Collectors.toMap(Arg::text, arg -> arg));

    /**
     * Builds the two calls for a test.
     *
     * @param values the properties that the test's pages should have, such as {@code folio=mthp}. Some have settings,
     *     such as {@code order=2}, which become arguments of the two calls
     */
    static Mapping of(Capabilities kernel, List<Value> values) {
        Call setup = Call.of(CallType.SETUP).with(Arg.SWAP, kernel.anySwapDevice());
        Call mmap = Call.of(CallType.MMAP);
        for (Value value : values) {
            for (String setting : value.settings()) {
                // resolve() replaces symbols, such as PMD in "order=PMD", by this kernel's numbers.
                String[] nameAndValue = kernel.resolve(setting).split("=");
                Arg arg = Optional.ofNullable(ARGS_BY_NAME.get(nameAndValue[0])).orElseThrow();
                // A call ignores an argument that it does not take.
                setup = setup.with(arg, nameAndValue[1]);
                mmap = mmap.with(arg, nameAndValue[1]);
            }
        }
        // The length is 1 unless a setting gives it. Such a length is in units of 4 KB, whatever the kernel's page
        // size, so that the range always fits into the guest's memory.
        boolean hasExplicitLength = mmap.len() > 1;
        int pages = hasExplicitLength ? mmap.len() * SMALLEST_PAGE_SIZE / kernel.pageSize() : folioPages(kernel, setup);
        List<Integer> windows = windows(setup, mmap, pages);
        int endOfLastWindow = windows.getLast() + pages;
        // BELOW is the number of pages that lie below a page table boundary. If a setting asks for such a boundary, put
        // it in the middle of the folio.
        int pagesBelowBoundary = setup.has(Arg.BELOW) ? (pages + 1) / 2 : 0;
        // PAGES is the size of the address range that the program may use.
        Call sizedSetup = setup.with(Arg.PAGES, Math.min(Arg.PAGES.max(), endOfLastWindow))
                .with(Arg.BELOW, pagesBelowBoundary);
        return new Mapping(sizedSetup, mmap.with(Arg.LEN, pages), windows);
    }

    /**
     * Returns the number of pages to map. With hugetlb, each of these pages is a huge page. A test then maps one huge
     * page if that is large, and otherwise two.
     */
    private static int folioPages(Capabilities kernel, Call setup) {
        if (!setup.has(Arg.HUGETLB)) {
            return Math.max(MIN_PAGES, 1 << setup.get(Arg.ORDER));
        }
        boolean hugePageIsLarge = setup.get(Arg.HUGETLB) == kernel.pmdOrder() || kernel.pageSize() > SMALLEST_PAGE_SIZE;
        return hugePageIsLarge ? 1 : 2;
    }

    /** Returns the first page of each window, for a folio of {@code pages} pages. */
    private static List<Integer> windows(Call setup, Call mmap, int pages) {
        if (mmap.has(Arg.WIDE)) {
            // A wide mapping goes on for 4 GiB, and so leaves no room for other windows.
            return List.of(0);
        }
        // Hugetlb pages and executable file mappings ("text") get no misaligned window.
        boolean mustBeAligned = setup.has(Arg.HUGETLB) || setup.is(Arg.FILE, "text");
        return mustBeAligned ? List.of(0, pages) : List.of(0, pages, 2 * pages + 1);
    }

    /** The number of pages in the folio. */
    int size() {
        return mmap.len();
    }

    /** Whether an mmap maps the program's file. In a test's notation, {@code map=private} also means the file. */
    static boolean mapsFile(Call mmap) {
        return mmap.is(Arg.MAP, "shared") || mmap.is(Arg.MAP, "private");
    }
}
