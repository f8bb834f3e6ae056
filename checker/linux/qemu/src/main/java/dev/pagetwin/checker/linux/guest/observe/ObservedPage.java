package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The facts of a page that {@code observe} has reported. {@link RunOutcome#NOTHING} says that there is no such thing,
 * and {@link RunOutcome#UNKNOWN} that it cannot be read, like the flags of a frame that no PTE maps.
 *
 * @param program the program's calls, up to and including the {@code observe}
 * @param descriptor the raw PTE or PMD mapping
 * @param frameOrSwapEntry as pagemap encodes it
 * @param order the order of the page's folio, unless the kernel {@link #lacksPagemap}. Only
 *     {@code view=each} reports it
 */
public record ObservedPage(Program program, PageState state, long descriptor, long frameOrSwapEntry, long order) {
    private static final int SWAP_TYPE_MASK = 0x1f;

    /** Higher swap types encode PTE markers, migration entries and the like. */
    private static final int SWAP_DEVICES = 16;

    /** {@code number} counts calls from 1. No page is listed twice. */
    public static List<ObservedPage> of(Program program, Trace trace, int number) {
        long[] descriptorByBasePage = trace.pageTables(number);
        long[] encodedStates = trace.pageStates(number);
        if (descriptorByBasePage == null || encodedStates == null) {
            return List.of();
        }
        List<PageState> states = PageState.of(program, trace, number);
        Program soFar = program.firstCalls(number);
        // A program on hugetlb numbers its pages in huge pages.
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

    public Call call(CallType type) {
        return Call.of(type).with(Arg.MM, state.mm()).with(Arg.VA, state.page());
    }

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

    public Map<String, String> frameFacts(boolean hasFrame) {
        Map<String, String> facts = state.flagFacts();
        facts.put("mapcount", Long.toString(state.mapcount()));
        facts.put("node", hasFrame ? node() : RunOutcome.NOTHING);
        facts.put(RunOutcome.ORDER, hasFrame ? Long.toString(order) : RunOutcome.NOTHING);
        return facts;
    }

    public String mappedOrder() {
        if (lacksPagemap()) {
            return RunOutcome.UNKNOWN;
        }
        return state.has("present") ? Long.toString(order) : RunOutcome.NOTHING;
    }

    public String node() {
        if (state.node() >= 0) {
            return Long.toString(state.node());
        }
        // move_pages(2) has returned an error. That is expected for the zero page and for a special PTE.
        return state.has("zero") || state.has("special") ? RunOutcome.NOTHING : RunOutcome.UNKNOWN;
    }

    /** The guest sends a negative order if the kernel lacks pagemap and kpageflags. */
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
        // mincore(2) overlooks frames that are still being read from swap, or that fallocate(2) left uninitialised.
        boolean swapReadMayBeRunning = hasSwapEntry() && EarlierCalls.mayBeReadingSwap(program);
        return swapReadMayBeRunning || mayBeOnlyInFile();
    }

    public boolean hasSwapEntry() {
        return state.has("swapped") && (frameOrSwapEntry & SWAP_TYPE_MASK) < SWAP_DEVICES;
    }

    /** Whether the PTE is empty, but the program's file may hold the page in a frame or a swap slot. */
    public boolean mayBeOnlyInFile() {
        if (state.has("present") || hasSwapEntry() || !state.hasVma()) {
            return false;
        }
        return EarlierCalls.mayHaveMappedFileAt(program, state.page());
    }

    /** Estimates what a program may have done before its last call, an {@code observe}. In doubt, the answer is yes. */
    private static final class EarlierCalls {
        private static final Set<CallType> NEVER_SWAP_IN = EnumSet.of(
                CallType.PAGEOUT,
                CallType.RECLAIM,
                CallType.SLEEP,
                CallType.OBSERVE,
                CallType.FORK,
                CallType.EXIT,
                CallType.MREMAP,
                CallType.MUNMAP,
                CallType.DONTNEED);

        private EarlierCalls() {}

        static boolean mayHaveMappedFileAt(Program program, int page) {
            // After an mremap, a mapping of the file may be anywhere.
            boolean mayHaveMoved = program.calls().stream().anyMatch(call -> call.type() == CallType.MREMAP);
            return program.calls().stream()
                    .filter(EarlierCalls::mapsFile)
                    .anyMatch(mmap -> mayHaveMoved || covers(mmap, page));
        }

        private static boolean mapsFile(Call call) {
            return call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private");
        }

        private static boolean covers(Call call, int page) {
            return call.va() <= page && page < call.range().end();
        }

        static boolean mayBeReadingSwap(Program program) {
            if (program.setup().is(Arg.SWAP, "zram")) {
                return false; // zram reads synchronously
            }
            // With a cgroup limit or a special RAM size, pages may be swapped out at any time. Otherwise only calls
            // that are invisible to the process, such as pageout, do that.
            boolean maybeSwappedOut = program.uses(Arg.LIMIT) || program.uses(Arg.RAM);
            for (Call call : program.calls()) {
                CallType type = call.type();
                maybeSwappedOut |= type.isInvisibleToProcess() && type != CallType.OBSERVE;
                if (maybeSwappedOut && !NEVER_SWAP_IN.contains(type)) {
                    return true;
                }
            }
            return false;
        }
    }
}
