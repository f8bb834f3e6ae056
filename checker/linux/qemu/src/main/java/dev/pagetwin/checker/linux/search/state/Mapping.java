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
 * The first two calls of a start state's program, and the layout of its addresses.
 *
 * <p>The folio under test is mapped at page 0. Calls such as mremap can move it to other <em>windows</em>, which are
 * address ranges of its size. For a folio of 4 pages, the windows begin at page 0, at page 4 (adjacent) and at page 9
 * (misaligned, after a hole).
 *
 * @param setup the call that configures the guest for the program
 * @param mmap maps the folio at page 0
 * @param windows the first page of each window
 */
record Mapping(Call setup, Call mmap, List<Integer> windows) {
    /** The pages that stand for a folio where there are no large ones. */
    private static final int SMALL_PAGES = 4;

    private static final int SMALLEST_PAGE_SIZE = 4096;

    private static final Map<String, Arg> ARGS =
            Stream.of(Arg.values()).collect(Collectors.toMap(Arg::text, arg -> arg));

    /**
     * Builds the calls from the settings of the values, such as {@code order=CONT}. Each call ignores arguments that it
     * does not take.
     */
    static Mapping of(Capabilities kernel, List<Value> values) {
        Call setup = Call.of(CallType.SETUP).with(Arg.SWAP, kernel.anySwapDevice());
        Call mmap = Call.of(CallType.MMAP);
        for (Value value : values) {
            for (String setting : value.settings()) {
                String[] nameAndValue = kernel.resolve(setting).split("=");
                Arg arg = Optional.ofNullable(ARGS.get(nameAndValue[0])).orElseThrow();
                setup = setup.with(arg, nameAndValue[1]);
                mmap = mmap.with(arg, nameAndValue[1]);
            }
        }
        // An explicit length is in units of 4 KB on every kernel, so that the range always fits into the guest.
        boolean hasExplicitLength = mmap.len() > 1;
        int pages = hasExplicitLength ? mmap.len() * SMALLEST_PAGE_SIZE / kernel.pageSize() : folioPages(kernel, setup);
        List<Integer> windows = windows(setup, mmap, pages);
        int endOfLastWindow = windows.get(windows.size() - 1) + pages;
        int halfOfPages = (pages + 1) / 2;
        Call sizedSetup = setup.with(Arg.PAGES, Math.min(Arg.PAGES.max(), endOfLastWindow))
                .with(Arg.BELOW, setup.has(Arg.BELOW) ? halfOfPages : 0);
        return new Mapping(sizedSetup, mmap.with(Arg.LEN, pages), windows);
    }

    /**
     * Returns the number of pages to map. With hugetlb the unit is a huge page: two are mapped if they are small, and
     * else one.
     */
    private static int folioPages(Capabilities kernel, Call setup) {
        if (!setup.has(Arg.HUGETLB)) {
            return Math.max(SMALL_PAGES, 1 << setup.get(Arg.ORDER));
        }
        boolean hugePageIsLarge = setup.get(Arg.HUGETLB) == kernel.pmdOrder() || kernel.pageSize() > SMALLEST_PAGE_SIZE;
        return hugePageIsLarge ? 1 : 2;
    }

    private static List<Integer> windows(Call setup, Call mmap, int pages) {
        if (mmap.has(Arg.WIDE)) {
            // A wide mapping covers the places of all other windows.
            return List.of(0);
        }
        boolean mustBeAligned = setup.has(Arg.HUGETLB) || setup.is(Arg.FILE, "text");
        return mustBeAligned ? List.of(0, pages) : List.of(0, pages, 2 * pages + 1);
    }

    /** The number of pages in the folio. */
    int size() {
        return mmap.len();
    }

    static boolean mapsFile(Call mmap) {
        return mmap.is(Arg.MAP, "shared") || mmap.is(Arg.MAP, "private");
    }
}
