package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.Answer;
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
 * One page that an {@code observe} call has reported, and the <em>facts</em> that a litmus test may claim about it:
 * named values such as {@code present=yes} or {@code mapcount=2}.
 *
 * <p>Pagemap names only the frame that a PTE maps. A page may also have a frame in the swap cache or the page cache,
 * whose flags were then not read. Such facts are given as unknown, never as false.
 *
 * @param program the calls up to the {@code observe}
 * @param descriptor the raw value of the page's PTE, or of its PMD mapping
 * @param frameOrSwapEntry as pagemap encodes it
 * @param order of the page's folio; negative if the kernel has no pagemap and kpageflags
 */
public record ObservedPage(Program program, PageState state, long descriptor, long frameOrSwapEntry, long order) {
    private static final int SWAP_TYPE_MASK = 0x1f;

    /** Higher swap types than the guest's devices have are markers, migration entries and the like. */
    private static final int SWAP_DEVICES = 16;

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

    /** The pages that a call, counted from 1, has reported. Each occurs once. */
    public static List<ObservedPage> of(Program program, Trace trace, int number) {
        long[] descriptors = trace.pageTables(number);
        if (descriptors == null || trace.pageStates(number) == null) {
            return List.of();
        }
        List<PageState> states = PageState.of(program, trace, number);
        Program soFar = program.first(number);
        Map<Integer, ObservedPage> pages = new LinkedHashMap<>();
        for (int i = 0; i < states.size(); i++) {
            PageState state = states.get(i);
            pages.putIfAbsent(
                    state.page(),
                    new ObservedPage(
                            soFar,
                            state,
                            descriptors[state.page() << program.setup().get(Arg.HUGETLB)],
                            PageState.frameOrSwapEntry(trace, number, i),
                            PageState.folioOrder(trace, number, i)));
        }
        return List.copyOf(pages.values());
    }

    /** A call of the page's process on this page alone. */
    public Call call(CallType type) {
        return Call.of(type).with(Arg.MM, state.mm()).with(Arg.VA, state.page());
    }

    /** Whether the PTE refers to a swap slot. */
    public boolean hasSwapEntry() {
        return state.has("swapped") && (frameOrSwapEntry & SWAP_TYPE_MASK) < SWAP_DEVICES;
    }

    /** Whether the page may belong to the file, which can hold a frame or a swap slot without any PTE. */
    public boolean mayBeOnlyInFile() {
        boolean hasVma = state.resident() >= 0;
        if (state.has("present") || hasSwapEntry() || !hasVma) {
            return false;
        }
        // After an mremap, a mapping of the file may be anywhere.
        boolean moves = program.calls().stream().anyMatch(call -> call.type() == CallType.MREMAP);
        return program.calls().stream()
                .filter(call -> call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private"))
                .anyMatch(mmap -> moves || isInRangeOf(mmap));
    }

    private boolean isInRangeOf(Call call) {
        return call.va() <= state.page() && state.page() < call.range().end();
    }

    /**
     * Whether the swap cache or the page cache may have a frame that pagemap does not name. mincore(2) misses a frame
     * that is not up to date: after fallocate(2), or during a read from swap.
     */
    public boolean mayHaveUnmappedFrame() {
        boolean mayBeUnderRead = hasSwapEntry() && mayBeReadingSwap();
        return !state.has("present") && (state.has("resident") || mayBeUnderRead || mayBeOnlyInFile());
    }

    /** Whether a call may have swapped a page out, and a later one may have begun a read that it did not wait for. */
    private boolean mayBeReadingSwap() {
        if (program.setup().is(Arg.SWAP, "zram")) {
            return false; // zram reads synchronously
        }
        // Under memory pressure, reclaim may run at any time. Otherwise it takes a call that is invisible to the
        // program, such as a pageout.
        boolean maybeSwappedOut = program.uses(Arg.LIMIT) || program.uses(Arg.RAM);
        for (Call call : program.calls()) {
            CallType type = call.type();
            maybeSwappedOut |= type.invisible() && type != CallType.OBSERVE;
            if (maybeSwappedOut && !NEVER_SWAP_IN.contains(type)) {
                return true;
            }
        }
        return false;
    }

    /** The facts of the page's PTE, pagemap entry and frame, by name. Those that could not be read are unknown. */
    public Map<String, String> facts() {
        Map<String, String> ofPagemap = state.pagemapFacts();
        Map<String, String> ofFrame = frameFacts(state.has("present"));
        if (order < 0) {
            ofPagemap.replaceAll((name, value) -> Answer.UNKNOWN);
        }
        if (!PageState.reportsSharing(program) && state.has("present")) {
            ofPagemap.put("exclusive", Answer.UNKNOWN);
        }
        if (order < 0 || mayHaveUnmappedFrame()) {
            ofFrame.replaceAll((name, value) -> Answer.UNKNOWN);
        }
        if (hasSwapEntry() && state.has("resident")) {
            ofFrame.put("swapcache", Answer.YES);
        }
        Map<String, String> facts = state.pteFacts(descriptor);
        facts.putAll(ofPagemap);
        facts.putAll(ofFrame);
        facts.put("resident", state.has("resident") ? Answer.YES : Answer.NO);
        return facts;
    }

    /** The facts of the frame that was read or, without {@code hasFrame}, of a page that has none. */
    public Map<String, String> frameFacts(boolean hasFrame) {
        Map<String, String> facts = state.flagFacts();
        facts.put("mapcount", Long.toString(state.mapcount()));
        facts.put("node", hasFrame ? node() : Answer.NOTHING);
        facts.put(Answer.ORDER, hasFrame ? Long.toString(order) : Answer.NOTHING);
        return facts;
    }

    /** The order of the folio that the page maps, as the value of a fact. */
    public String mappedOrder() {
        if (order < 0) {
            return Answer.UNKNOWN;
        }
        return state.has("present") ? Long.toString(order) : Answer.NOTHING;
    }

    /** The NUMA node of a page that has a frame, as the value of a fact. */
    public String node() {
        if (state.node() >= 0) {
            return Long.toString(state.node());
        }
        return state.has("zero") || state.has("special") ? Answer.NOTHING : Answer.UNKNOWN;
    }
}
