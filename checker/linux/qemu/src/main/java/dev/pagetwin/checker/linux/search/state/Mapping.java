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
 * A program's setup, the mmap of its folio at page 0, and the first page of each window to which the folio can move.
 * For 4 pages, windows begin at 0, 4 (adjacent) and 9 (misaligned, after a hole).
 */
record Mapping(Call setup, Call mmap, List<Integer> windows) {
    /** The fewest pages that a test maps, unless it uses hugetlb. */
    private static final int MIN_PAGES = 4;

    private static final int SMALLEST_PAGE_SIZE = 4096;

    private static final Map<String, Arg> ARGS_BY_NAME =
            Stream.of(Arg.values()).collect(Collectors.toMap(Arg::text, arg -> arg));

    static Mapping of(Capabilities kernel, List<Value> values) {
        Call setup = Call.of(CallType.SETUP).with(Arg.SWAP, kernel.anySwapDevice());
        Call mmap = Call.of(CallType.MMAP);
        for (Value value : values) {
            for (String setting : value.settings()) {
                String[] nameAndValue = kernel.resolve(setting).split("=");
                Arg arg = Optional.ofNullable(ARGS_BY_NAME.get(nameAndValue[0])).orElseThrow();
                // A call ignores an argument that it does not take.
                setup = setup.with(arg, nameAndValue[1]);
                mmap = mmap.with(arg, nameAndValue[1]);
            }
        }
        // A length from a setting is in units of 4 KB, whatever the page size, so that it fits into the guest's memory.
        boolean hasExplicitLength = mmap.len() > 1;
        int pages = hasExplicitLength ? mmap.len() * SMALLEST_PAGE_SIZE / kernel.pageSize() : folioPages(kernel, setup);
        List<Integer> windows = windows(setup, mmap, pages);
        int endOfLastWindow = windows.getLast() + pages;
        // If a setting asks for a page table boundary, put it in the middle of the folio.
        int pagesBelowBoundary = setup.has(Arg.BELOW) ? (pages + 1) / 2 : 0;
        // PAGES is the size of the address range that the program may use.
        Call sizedSetup = setup.with(Arg.PAGES, Math.min(Arg.PAGES.max(), endOfLastWindow))
                .with(Arg.BELOW, pagesBelowBoundary);
        return new Mapping(sizedSetup, mmap.with(Arg.LEN, pages), windows);
    }

    /** With hugetlb, this counts huge pages. */
    private static int folioPages(Capabilities kernel, Call setup) {
        if (!setup.has(Arg.HUGETLB)) {
            return Math.max(MIN_PAGES, 1 << setup.get(Arg.ORDER));
        }
        boolean hugePageIsLarge = setup.get(Arg.HUGETLB) == kernel.pmdOrder() || kernel.pageSize() > SMALLEST_PAGE_SIZE;
        return hugePageIsLarge ? 1 : 2;
    }

    private static List<Integer> windows(Call setup, Call mmap, int pages) {
        if (mmap.has(Arg.WIDE)) {
            // A wide mapping goes on for 4 GiB, and so leaves no room for other windows.
            return List.of(0);
        }
        // Hugetlb pages and executable file mappings ("text") get no misaligned window.
        boolean mustBeAligned = setup.has(Arg.HUGETLB) || setup.is(Arg.FILE, "text");
        return mustBeAligned ? List.of(0, pages) : List.of(0, pages, 2 * pages + 1);
    }

    int size() {
        return mmap.len();
    }

    /** In a test's notation, {@code map=private} also means the file. */
    static boolean mapsFile(Call mmap) {
        return mmap.is(Arg.MAP, "shared") || mmap.is(Arg.MAP, "private");
    }
}
