package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Decodes what {@code observe} calls have reported about pages. Calls are numbered from 1. */
public final class PageReports {
    private static final long EXCLUSIVE = 1L << 56;

    /** With 4 KB pages. With any page size, a hugetlb page of a lower order is mapped by contiguous PTEs. */
    private static final int MIN_PMD_ORDER = 9;

    private PageReports() {}

    static List<PageState> decode(Program program, Trace trace, int callNumber) {
        long[] words = trace.pageStates(callNumber);
        long[] descriptors = trace.pageTables(callNumber);
        if (words == null || descriptors == null) {
            return List.of();
        }
        Call call = program.calls().get(callNumber - 1);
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

    public static List<Integer> pagesReportedBy(Call call) {
        if (call.is(Arg.VIEW, "each")) {
            return IntStream.range(call.va(), call.va() + call.len()).boxed().toList();
        }
        return call.type() == CallType.OBSERVE && !call.has(Arg.VIEW) ? samples(call.va(), call.len()) : List.of();
    }

    /** The first, the middle and the last page, which may be the same in a short range. */
    public static List<Integer> samples(int va, int len) {
        return List.of(va, va + len / 2, va + len - 1);
    }

    /**
     * {@code pagemap} and {@code smaps} are unreliable for hugetlb pages below PMD size: {@code hugetlb_pmd_shared()}
     * treats their PTE table as a PMD table, and reads stale data as its share count.
     */
    static boolean isSharingReliable(Program program) {
        boolean usesHugetlb = program.setup().has(Arg.HUGETLB);
        int hugetlbOrder = program.setup().get(Arg.HUGETLB);
        return !usesHugetlb || hugetlbOrder >= MIN_PMD_ORDER;
    }

    /** As pagemap encodes it, for the first page that the call has reported; 0 if there is none. */
    public static long frameOrSwapEntry(Trace trace, int callNumber) {
        long[] words = trace.pageStates(callNumber);
        return words == null ? 0 : RawPageState.nth(words, 0).frameOrSwapEntry();
    }
}
