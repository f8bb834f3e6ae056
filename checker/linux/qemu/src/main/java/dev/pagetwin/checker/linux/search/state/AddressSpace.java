package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A test program under construction, and the VMAs that the specification predicts for it. Immutable; nothing runs here.
 * Each test is about one range of pages, called "the folio" even if it consists of small pages.
 */
public final class AddressSpace {

    /** The I/O of one folio takes a fraction of this time. */
    private static final int IO_WAIT_MICROSECONDS = 3000;

    private final Capabilities kernel;
    private final Mapping layout;
    private final List<Call> calls;

    private final Memory memory;

    private AddressSpace(Capabilities kernel, Mapping layout, List<Call> calls, Memory memory) {
        this.kernel = kernel;
        this.layout = layout;
        this.calls = calls;
        this.memory = memory;
    }

    // Building the program.

    static AddressSpace empty(Capabilities kernel, Mapping layout) {
        return new AddressSpace(kernel, layout, List.of(), Memory.initial(layout.setup()));
    }

    /** Null if one of the state's calls cannot be made. */
    public static @Nullable AddressSpace of(Capabilities kernel, State state) {
        AddressSpace space = new StartStateBuilder(kernel, state.start()).build();
        for (Move move : state.moves()) {
            if (space == null) {
                return null;
            }
            space = space.then(move);
        }
        return space;
    }

    public @Nullable AddressSpace then(Move move) {
        return then(List.of(place(move)));
    }

    /**
     * If the specification cannot predict the calls, the whole program is rebuilt with {@link Arg#UNCHECKED}. Returns
     * null if they are impossible even then, or leave no process alive.
     */
    public @Nullable AddressSpace then(List<Call> furtherCalls) {
        Memory after = predictIfSupported(new Program(memory.setup(), furtherCalls));
        List<Call> allCalls = programFollowedBy(furtherCalls).calls();
        if (after == null) {
            return retryAsUnchecked(allCalls);
        }
        AddressSpace next = new AddressSpace(kernel, layout, allCalls, after);
        return next.processes().isEmpty() ? null : next;
    }

    private @Nullable AddressSpace retryAsUnchecked(List<Call> allCalls) {
        if (memory.isUnchecked()) {
            return null;
        }
        Call uncheckedSetup = memory.setup().with(Arg.UNCHECKED, true);
        return rebuiltWith(uncheckedSetup, allCalls);
    }

    /** Null if the kernel lacks a call, or the specification cannot predict it. */
    private @Nullable Memory predictIfSupported(Program added) {
        if (kernel.missingFeatureFor(added) != null) {
            return null;
        }
        Memory after = memory;
        for (Step step : added.steps()) {
            Memory next = step.predictVmas(after);
            if (next == null) {
                return null;
            }
            after = next;
        }
        return after;
    }

    /** Starts again from an empty address space with the same layout. Returns null as {@link #then(List)} does. */
    public @Nullable AddressSpace rebuiltWith(Call setup, List<Call> allCalls) {
        AddressSpace empty = new AddressSpace(kernel, layout, List.of(), Memory.initial(setup));
        return empty.then(allCalls);
    }

    // The program so far, and its effect.

    public Program program() {
        return new Program(memory.setup(), calls);
    }

    public Program programFollowedBy(List<Call> furtherCalls) {
        return program().followedBy(furtherCalls);
    }

    boolean hasCalled(CallType type) {
        return calls.stream().anyMatch(call -> call.type() == type);
    }

    Call lastCall() {
        return calls.getLast();
    }

    public Memory memory() {
        return memory;
    }

    FolioWindows windows() {
        return new FolioWindows(layout, memory, calls);
    }

    List<Integer> processes() {
        return windows().processes();
    }

    /** A digest by which the search recognises a state that it has reached before. */
    public String stateDigest(List<PageState> pages) {
        List<Vma> vmas = windows().sampledVmas();
        // withoutLruFlags() drops the flags of LRU ageing, which would make too many states look different.
        List<Integer> pageHashes =
                pages.stream().map(page -> page.withoutLruFlags().hashCode()).toList();
        // If the effect of a call does not show in the pages, the call itself must tell the states apart.
        List<String> unobservableCalls = calls.stream()
                .filter(call -> CallTable.row(call.type()).has(CallRow.Flag.UNOBSERVABLE))
                .map(Call::toString)
                .distinct()
                .sorted()
                .toList();
        return Digest.of(List.of(vmas, pageHashes, unobservableCalls).toString());
    }

    // Calls that a test may add. These methods do not change the program.

    /** Returns the call that a move stands for in this address space, with the error that it must return, if any. */
    public Call place(Move move) {
        Range folio = windows().folio(move.call().mm());
        return place(move, folio);
    }

    Call place(Move move, Range folio) {
        return new MovePlacer(layout, memory, calls).place(move, folio);
    }

    /** One copy for each contiguous mapped range of each process, unless the specification cannot predict it. */
    public List<Call> callsCoveringAllPages(Call call) {
        return AnyCalls.onAllPages(memory, call);
    }

    public static Call callOnRange(Call call, Range range) {
        return call.with(Arg.MM, range.mm()).with(Arg.VA, range.va()).with(Arg.LEN, range.len());
    }

    /** Swaps the pages out and reads them back, which shows lost dirty bits and tags. */
    public List<Call> readBackCalls() {
        return new ReadBackCalls(this, layout.mmap()).build();
    }

    // The calls around the tested one: they observe, drain, evict and wait.

    public List<Call> observationCalls(boolean withVmasAndCounters) {
        CallType last = lastCall().type();
        // During direct I/O, swap I/O advances by an amount that depends on the scheduler, so wait for its end
        // first.
        boolean afterDirectIo = last == CallType.DIRECT_READ || last == CallType.DIRECT_WRITE;
        List<Call> observing = new ArrayList<>(afterDirectIo ? awaitIoCalls() : List.of());
        for (Range window : windows().usedWindows()) {
            observing.add(callOnRange(Call.of(CallType.OBSERVE), window));
        }
        if (withVmasAndCounters) {
            observing.addAll(awaitIoCalls());
            processes().forEach(mm -> observing.add(observeCall("process").with(Arg.MM, mm)));
            observing.add(observeCall("system"));
        }
        return observing;
    }

    public Call observeCall(String view) {
        return byFirstProcess(CallType.OBSERVE).with(Arg.VIEW, view);
    }

    /**
     * move_pages() drains the LRU batches even for an unmapped page, such as the one after the second window. The
     * fallback, a read of the system's counters, is slower and can hide a leaked page.
     */
    Call drainLruBatches() {
        // The first two windows are adjacent, and start at page 0.
        int pageAfterSecondWindow = 2 * windows().mapping().size();
        Call migrate = byFirstProcess(CallType.MIGRATE).with(Arg.VA, pageAfterSecondWindow);
        boolean canMigrate = memory.defines(migrate) && kernel.missingFeatureFor(memory.setup(), migrate) == null;
        return canMigrate ? migrate : observeCall("system");
    }

    /** Reclaims pages and waits for their I/O. Empty for hugetlb pages, which cannot be reclaimed. */
    List<Call> eviction(List<Range> ranges) {
        List<Call> evicting = new ArrayList<>();
        if (memory.usesHugetlb()) {
            return evicting;
        }
        ranges.forEach(range -> evicting.add(callOnRange(Call.of(CallType.PAGEOUT), range)));
        evicting.addAll(awaitIoCalls());
        // MADV_PAGEOUT leaves a page in the swap cache with asynchronous I/O, and mapped if KSM has shared it. A
        // reclaim of the whole cgroup then removes it.
        boolean mayStayInMemory = memory.setup().has(Arg.SLOW_IO) || hasCalled(CallType.KSM);
        if (mayStayInMemory && kernel.has(Feature.MEMCG)) {
            if (hasCalled(CallType.KSM)) {
                // Clear the accessed bits, so that reclaim regards the pages as unused.
                evicting.add(byFirstProcess(CallType.INSPECT).with(Arg.WALK, "clear_refs"));
            }
            int largestRangeLength = ranges.stream().mapToInt(Range::len).max().orElse(1);
            evicting.add(byFirstProcess(CallType.RECLAIM).with(Arg.LEN, largestRangeLength));
        }
        return evicting;
    }

    public List<Call> awaitIoCalls() {
        if (!memory.setup().has(Arg.SLOW_IO)) {
            return List.of();
        }
        return List.of(byFirstProcess(CallType.SLEEP).with(Arg.WAIT, IO_WAIT_MICROSECONDS));
    }

    Call byFirstProcess(CallType type) {
        return Call.of(type).with(Arg.MM, processes().get(0));
    }

    // Complete test programs.

    public Program programWithPageReport() {
        return programFollowedBy(observationCalls(/* withVmasAndCounters= */ false));
    }

    /** Returns the program on which two kernels are compared: it reports pages and counters, and then reads back. */
    public Program comparisonProgram() {
        return programFollowedBy(observationCalls(/* withVmasAndCounters= */ true))
                .followedBy(readBackCalls());
    }
}
