package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One page of a test program, as the program's call {@code observe} has reported it. This class derives the page's
 * <em>facts</em>: named values such as {@code present=yes} or {@code mapcount=2}, which a test can make assertions
 * about.
 *
 * <p>A fact can have two special values. {@link RunOutcome#NOTHING} says that there is no such thing: a page without a
 * frame has no NUMA node. {@link RunOutcome#UNKNOWN} says that it cannot be read. For example, pagemap shows a frame
 * only if a PTE maps it, so the flags of an unmapped frame in the swap cache are unknown.
 *
 * @param program the program's calls, up to and including the {@code observe}
 * @param state the page's bits from its PTE, pagemap and kpageflags. {@code state.has("present")} says that a PTE maps
 *     a frame, and {@code state.has("resident")} that mincore(2) finds the page in memory
 * @param descriptor the raw value of the page's PTE, or of its PMD mapping
 * @param frameOrSwapEntry as pagemap encodes it
 * @param order the order of the page's folio, unless the kernel {@link #lacksPagemap}. Only
 *     {@code view=each} reports it
 */
public record ObservedPage(Program program, PageState state, long descriptor, long frameOrSwapEntry, long order) {
    private static final int SWAP_TYPE_MASK = 0x1f;

    /**
     * The swap types below this number are real devices. Higher types encode PTE markers, migration entries and the
     * like.
     */
    private static final int SWAP_DEVICES = 16;

    /** The pages that the call with this number, counted from 1, has reported. No page is listed twice. */
    public static List<ObservedPage> of(Program program, Trace trace, int number) {
        long[] descriptorByBasePage = trace.pageTables(number);
        long[] encodedStates = trace.pageStates(number);
        if (descriptorByBasePage == null || encodedStates == null) {
            return List.of();
        }
        List<PageState> states = PageState.of(program, trace, number);
        Program soFar = program.firstCalls(number);
        // A program on hugetlb numbers its pages in huge pages. In other programs this order is 0.
        int hugetlbOrder = program.setup().get(Arg.HUGETLB);
        Map<Integer, ObservedPage> firstReportByPage = new LinkedHashMap<>();
        for (int i = 0; i < states.size(); i++) {
            PageState state = states.get(i);
            long descriptor = descriptorByBasePage[state.page() << hugetlbOrder];
            RawPageState raw = RawPageState.nth(encodedStates, i);
            firstReportByPage.putIfAbsent(
                    state.page(), new ObservedPage(soFar, state, descriptor, raw.frameOrSwapEntry(), raw.order()));
        }
        return List.copyOf(firstReportByPage.values());
    }

    /** Returns a call of the given type, made by this page's process on just this page. */
    public Call call(CallType type) {
        return Call.of(type).with(Arg.MM, state.mm()).with(Arg.VA, state.page());
    }

    /** The facts of the page's PTE, pagemap entry and frame, by name. Those that could not be read are unknown. */
    public Map<String, String> facts() {
        Map<String, String> facts = state.pteFacts(descriptor);
        facts.putAll(pagemapFactsOrUnknown());
        facts.putAll(frameFactsOrUnknown());
        facts.put("resident", state.has("resident") ? RunOutcome.YES : RunOutcome.NO);
        return facts;
    }

    private Map<String, String> pagemapFactsOrUnknown() {
        Map<String, String> facts = state.pagemapFacts();
        if (lacksPagemap()) {
            facts.replaceAll((_, _) -> RunOutcome.UNKNOWN);
        }
        // For small hugetlb pages, pagemap's "exclusive" bit is unreliable.
        if (!PageReports.isSharingReliable(program) && state.has("present")) {
            facts.put("exclusive", RunOutcome.UNKNOWN);
        }
        return facts;
    }

    private Map<String, String> frameFactsOrUnknown() {
        Map<String, String> facts = frameFacts(/* hasFrame= */ state.has("present"));
        if (lacksPagemap() || mayHaveUnmappedFrame()) {
            facts.replaceAll((_, _) -> RunOutcome.UNKNOWN);
        }
        // A swapped-out page that mincore(2) finds in memory must be in the swap cache.
        if (hasSwapEntry() && state.has("resident")) {
            facts.put("swapcache", RunOutcome.YES);
        }
        return facts;
    }

    /** The facts of the page's frame. Without a frame, there is no node and no order. */
    public Map<String, String> frameFacts(boolean hasFrame) {
        Map<String, String> facts = state.flagFacts();
        facts.put("mapcount", Long.toString(state.mapcount()));
        facts.put("node", hasFrame ? node() : RunOutcome.NOTHING);
        facts.put(RunOutcome.ORDER, hasFrame ? Long.toString(order) : RunOutcome.NOTHING);
        return facts;
    }

    /** The order of the folio that is mapped at this page, as the value of a fact. */
    public String mappedOrder() {
        if (lacksPagemap()) {
            return RunOutcome.UNKNOWN;
        }
        return state.has("present") ? Long.toString(order) : RunOutcome.NOTHING;
    }

    /** The NUMA node of a page that has a frame, as the value of a fact. */
    public String node() {
        if (state.node() >= 0) {
            return Long.toString(state.node());
        }
        // move_pages(2) has returned an error. That is expected for the zero page and for a special PTE.
        return state.has("zero") || state.has("special") ? RunOutcome.NOTHING : RunOutcome.UNKNOWN;
    }

    /** Whether the kernel lacks the files pagemap and kpageflags. The guest signals that with a negative order. */
    private boolean lacksPagemap() {
        return order < 0;
    }

    /** Whether the page is not mapped, but may have a frame in the swap cache or the page cache. */
    public boolean mayHaveUnmappedFrame() {
        if (state.has("present")) {
            return false;
        }
        if (state.has("resident")) {
            return true;
        }
        // mincore(2) has found no frame, but it overlooks frames whose data is not yet valid. Such a frame is either
        // still being read from swap, or belongs to the file and was left uninitialised by fallocate(2).
        boolean swapReadMayBeRunning = hasSwapEntry() && EarlierCalls.mayBeReadingSwap(program);
        return swapReadMayBeRunning || mayBeOnlyInFile();
    }

    /** Whether the PTE refers to a swap slot. */
    public boolean hasSwapEntry() {
        return state.has("swapped") && (frameOrSwapEntry & SWAP_TYPE_MASK) < SWAP_DEVICES;
    }

    /**
     * Whether the page has an empty PTE, but may lie in a mapping of the program's file. The file can then hold the
     * page's data in a frame or a swap slot.
     */
    public boolean mayBeOnlyInFile() {
        if (state.has("present") || hasSwapEntry() || !state.hasVma()) {
            return false;
        }
        return EarlierCalls.mayHaveMappedFileAt(program, state.page());
    }
}
