package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Decodes what a test program's {@code observe} calls have reported about pages, and says which pages they report on.
 * The reports are part of the {@link Trace}, the record of one run of the program. Calls are numbered from 1.
 */
public final class PageReports {
    /** The pagemap bit which says that only this process maps the page. */
    private static final long EXCLUSIVE = 1L << 56;

    /**
     * The order of a PMD mapping with 4 KB pages. With any page size, a hugetlb page of a lower order is mapped by
     * contiguous PTEs, and not by a PMD.
     */
    private static final int MIN_PMD_ORDER = 9;

    private PageReports() {}

    /** Returns the page states that one call has reported; empty if the call observed no pages. */
    static List<PageState> decode(Program program, Trace trace, int callNumber) {
        // The trace has a fixed number of words for each reported page, and the raw page table entries separately.
        long[] words = trace.pageStates(callNumber);
        long[] descriptors = trace.pageTables(callNumber);
        if (words == null || descriptors == null) {
            return List.of();
        }
        Call call = program.calls().get(callNumber - 1);
        // Drop the exclusive bit where the kernel does not report it reliably.
        long keptBits = PageState.PAGEMAP.allBits();
        long pagemapMask = isSharingReliable(program) ? keptBits : keptBits & ~EXCLUSIVE;
        int hugetlbOrder = program.setup().get(Arg.HUGETLB);
        List<PageState> states = new ArrayList<>();
        List<Integer> pages = pagesReportedBy(call);
        for (int i = 0; i < Math.min(pages.size(), words.length / RawPageState.WORDS); i++) {
            int page = pages.get(i);
            // A program on hugetlb counts in huge pages, but the trace has one descriptor for each base page.
            int firstBasePage = page << hugetlbOrder;
            RawPageState raw = RawPageState.nth(words, i);
            states.add(new PageState(
                    call.mm(),
                    page,
                    PteSummary.of(descriptors[firstBasePage]),
                    raw.pagemap() & pagemapMask,
                    raw.flags() & PageState.FLAGS.allBits(),
                    raw.mapcount(),
                    raw.resident(),
                    raw.node()));
        }
        return states;
    }

    /**
     * Returns the pages whose states a call reports. An {@code observe} call normally reports the first, the middle and
     * the last page of its range. With the argument {@code view=each}, it reports every page of the range. With any
     * other {@code view}, and for all other calls, the list is empty.
     */
    public static List<Integer> pagesReportedBy(Call call) {
        if (call.is(Arg.VIEW, "each")) {
            return IntStream.range(call.va(), call.va() + call.len()).boxed().toList();
        }
        return call.type() == CallType.OBSERVE && !call.has(Arg.VIEW) ? samples(call.va(), call.len()) : List.of();
    }

    /**
     * The pages that {@code observe} reports for the {@code len} pages from page {@code va} on: the first, the middle
     * and the last. In a short range these may be the same page.
     */
    public static List<Integer> samples(int va, int len) {
        return List.of(va, va + len / 2, va + len - 1);
    }

    /**
     * Whether {@code pagemap} and {@code smaps} reliably tell private pages from shared ones. They are unreliable for
     * hugetlb pages below PMD size, which a PTE table maps. The kernel's {@code hugetlb_pmd_shared()} treats that table
     * as a PMD table, and reads its share count. A PTE table has no such count, so the function reads stale data.
     */
    static boolean isSharingReliable(Program program) {
        boolean usesHugetlb = program.setup().has(Arg.HUGETLB);
        int hugetlbOrder = program.setup().get(Arg.HUGETLB);
        return !usesHugetlb || hugetlbOrder >= MIN_PMD_ORDER;
    }

    /**
     * The frame number or the swap entry, as pagemap encodes it, of the first page that a call has reported. Returns 0
     * if the call has reported no page.
     */
    public static long frameOrSwapEntry(Trace trace, int callNumber) {
        long[] words = trace.pageStates(callNumber);
        return words == null ? 0 : RawPageState.nth(words, 0).frameOrSwapEntry();
    }
}
