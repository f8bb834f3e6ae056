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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A test program under construction, together with the VMAs that the specification predicts after its calls. Immutable:
 * {@link #then} returns a new address space.
 *
 * <p>Each test is about one range of pages, called <em>the folio</em> here even if it consists of small pages. The
 * class is used in three steps:
 *
 * <ol>
 *   <li>{@link #of} turns a {@link State} into the calls that build it on one kernel.
 *   <li>{@link #place} turns a {@link Move}, whose pages are relative to the folio, into a call with real page numbers.
 *       {@link MovePlacer} does that work.
 *   <li>{@link #observation} and {@link #readBack} give the calls that end a test: they report the states of the pages,
 *       swap the pages out, and read them again. {@link ReadBackCalls} builds the calls that swap out and read back.
 * </ol>
 *
 * <p>A <em>window</em> is one of the few address ranges, each of the folio's size, to which calls may move the folio;
 * see {@link Mapping}. A program is <em>unchecked</em> if the specification does not define one of its calls, and so
 * does not judge its results. Addresses ({@code va}) are page numbers, and {@code mm} is the number of a process. The
 * <em>setup</em> is a program's first call, which holds the settings of the whole program.
 */
public final class AddressSpace {

    /** In a folio with more pages than this, a test reads and writes only a few sample pages. */
    static final int MAX_ACCESSED_PAGES = 128;

    /** How long a program sleeps to let swap I/O finish. The I/O of one folio takes a fraction of this time. */
    private static final int IO_WAIT_MICROSECONDS = 3000;

    private final Capabilities kernel;
    /** Where the folio is mapped at first (page 0), its size in pages, and the first page of each window. */
    private final Mapping mapping;
    /** The calls of the program so far, without its setup call. */
    private final List<Call> calls;

    /** The specification's state after the calls. */
    private final Memory memory;

    private AddressSpace(Capabilities kernel, Mapping mapping, List<Call> calls, Memory memory) {
        this.kernel = kernel;
        this.mapping = mapping;
        this.calls = calls;
        this.memory = memory;
    }

    /** An address space with no VMA yet. */
    static AddressSpace empty(Capabilities kernel, Mapping mapping) {
        return new AddressSpace(kernel, mapping, List.of(), Memory.initial(mapping.setup()));
    }

    /** Builds a state in the specification. Returns null if one of its calls cannot be made. */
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

    /** The calls so far. The program is unchecked if the specification does not define one of them. */
    public Program program() {
        return new Program(memory.setup(), calls);
    }

    /** The calls so far, followed by {@code furtherCalls}. */
    public Program program(List<Call> furtherCalls) {
        return program().then(furtherCalls);
    }

    /** Returns the address space after a move, or null if the move cannot be made. */
    public @Nullable AddressSpace then(Move move) {
        return then(List.of(place(move)));
    }

    /**
     * Returns the address space after further calls, which may race. If the specification does not define them, the
     * whole program is applied again as an unchecked program, in which more calls are allowed.
     *
     * @return null if the calls cannot be made even then, or leave no process alive
     */
    public @Nullable AddressSpace then(List<Call> furtherCalls) {
        Program added = new Program(memory.setup(), furtherCalls);
        boolean kernelSupportsCalls = kernel.lacks(added) == null;
        Memory after = kernelSupportsCalls ? memory : null;
        // A step is one call, or several calls that race. predict() returns null if the step is undefined. From then on
        // "after" stays null, as it does if the kernel lacks a feature.
        for (Step step : added.steps()) {
            after = after == null ? null : step.predict(after);
        }
        if (after == null) {
            if (memory.unchecked()) {
                return null;
            }
            Call uncheckedSetup = memory.setup().with(Arg.UNCHECKED, true);
            return replaying(uncheckedSetup, program(furtherCalls).calls());
        }
        AddressSpace next =
                new AddressSpace(kernel, mapping, program(furtherCalls).calls(), after);
        return next.processes().isEmpty() ? null : next;
    }

    /**
     * Starts again from an empty address space with the same windows, and applies another setup and other calls.
     * Returns null as {@link #then(List)} does.
     */
    public @Nullable AddressSpace replaying(Call setup, List<Call> others) {
        return new AddressSpace(kernel, mapping, List.of(), Memory.initial(setup)).then(others);
    }

    /** Returns the call that a move stands for in this address space, with the error that it must return, if any. */
    public Call place(Move move) {
        return place(move, folio(move.call().mm()));
    }

    /** Returns the call that a move stands for if the folio is taken to be the given range. */
    Call place(Move move, Range folio) {
        return new MovePlacer(mapping, memory, calls).place(move, folio);
    }

    /**
     * Returns where the folio is in a process. It starts at page 0; a child inherits its place, and a call such as
     * mremap can change its place.
     */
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

    /** Returns the numbers of the live processes, in ascending order. */
    List<Integer> processes() {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::alive)
                .boxed()
                .toList();
    }

    /**
     * Returns the ranges to observe and read back: for each process its folio, and each other window in which it has a
     * VMA.
     */
    List<Range> windows() {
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

    /**
     * Returns copies of a call, one for each stretch of mapped pages of each process. A copy that the specification
     * does not define is left out.
     */
    public List<Call> onEachVma(Call call) {
        return AnyCalls.onAllPages(memory, call);
    }

    public Memory memory() {
        return memory;
    }

    /**
     * Returns a digest by which the search recognises a state that it has reached before. The digest covers the VMAs,
     * the observed pages, and the calls that have an effect which cannot be observed.
     */
    public String key(List<PageState> pages) {
        List<Vma> vmas = windows().stream()
                .flatMap(window -> samples(window).stream())
                .map(this::vma)
                .toList();
        // abstracted() drops a page's place in the LRU lists, which would make too many states look different.
        List<Integer> pageHashes =
                pages.stream().map(page -> page.abstracted().hashCode()).toList();
        // If the effect of a call does not show in the pages, the call itself must tell the states apart.
        List<String> unobservableCalls = calls.stream()
                .filter(call -> CallTable.row(call.type()).has(CallRow.Flag.UNOBSERVABLE))
                .map(Call::toString)
                .distinct()
                .sorted()
                .toList();
        return Digest.of(List.of(vmas, pageHashes, unobservableCalls).toString());
    }

    /**
     * Returns the calls that report the states of the pages in each window, beginning with the folio. With {@code
     * withCounters}, further calls report the VMAs of each process and the counters of the system.
     */
    public List<Call> observation(boolean withCounters) {
        CallType last = lastCall().type();
        // Swap I/O that is in flight advances during direct I/O, by an amount that depends on the scheduler. So that
        // the observation is repeatable, it first waits until that swap I/O has ended.
        boolean afterDirectIo = last == CallType.DIRECT_READ || last == CallType.DIRECT_WRITE;
        List<Call> observing = new ArrayList<>(afterDirectIo ? awaitIo() : List.of());
        windows().forEach(window -> observing.add(on(Call.of(CallType.OBSERVE), window)));
        if (withCounters) {
            observing.addAll(awaitIo());
            processes().forEach(mm -> observing.add(observe("process").with(Arg.MM, mm)));
            observing.add(observe("system"));
        }
        return observing;
    }

    /**
     * Returns a call that drains the per-CPU LRU batches.
     *
     * <p>move_pages() drains them even if its page is unmapped. So it is called on the unmapped page after the second
     * window, where it has no other effect. If move_pages() is not available, the call reads the system's counters
     * instead. That also drains the batches, but it is slower and can hide a leaked page.
     */
    Call drain() {
        int pageAfterSecondWindow = 2 * mapping.size();
        Call migrate = byFirstProcess(CallType.MIGRATE).with(Arg.VA, pageAfterSecondWindow);
        boolean canMigrate = memory.defines(migrate) && kernel.lacks(memory.setup(), migrate) == null;
        return canMigrate ? migrate : observe("system");
    }

    /** Returns an observe call for a value of {@link Arg#VIEW}, such as {@code process} or {@code system}. */
    public Call observe(String view) {
        return byFirstProcess(CallType.OBSERVE).with(Arg.VIEW, view);
    }

    /**
     * Returns the calls that swap the pages out and read them back, which shows lost dirty bits and tags. After mlock
     * or with hugetlb, a last call checks the kernel's accounting.
     */
    public List<Call> readBack() {
        return new ReadBackCalls(this, mapping.mmap()).build();
    }

    /** The calls that reclaim some pages and wait for their I/O. Empty for hugetlb pages, which cannot be reclaimed. */
    List<Call> eviction(List<Range> ranges) {
        List<Call> evicting = new ArrayList<>();
        if (memory.hugetlb()) {
            return evicting;
        }
        ranges.forEach(range -> evicting.add(on(Call.of(CallType.PAGEOUT), range)));
        evicting.addAll(awaitIo());
        // MADV_PAGEOUT leaves a page in the swap cache if the I/O is asynchronous (SLOW_IO), and leaves it mapped if
        // KSM has shared it. Only a reclaim of the whole memory cgroup removes the page in these cases.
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

    /** The call that waits for swap I/O, or none if all I/O is synchronous. */
    public List<Call> awaitIo() {
        if (!memory.setup().has(Arg.SLOW_IO)) {
            return List.of();
        }
        return List.of(byFirstProcess(CallType.SLEEP).with(Arg.WAIT, IO_WAIT_MICROSECONDS));
    }

    boolean hasCalled(CallType type) {
        return calls.stream().anyMatch(call -> call.type() == type);
    }

    Call lastCall() {
        return calls.get(calls.size() - 1);
    }

    private Vma vma(Range page) {
        return memory.vma(page.mm(), page.va());
    }

    /** Returns a call by the first live process, for calls whose process does not matter. */
    Call byFirstProcess(CallType type) {
        return Call.of(type).with(Arg.MM, processes().get(0));
    }

    /**
     * Returns the pages of a window that a test reads and writes. That is the whole window if it is small, and
     * otherwise only its {@link #samples}.
     */
    static List<Range> accessed(Range window) {
        return window.len() <= MAX_ACCESSED_PAGES ? List.of(window) : samples(window);
    }

    /** Returns the head, middle and tail page of a window. */
    static List<Range> samples(Range window) {
        return PageState.samples(0, window.len()).stream()
                .distinct()
                .map(window::page)
                .toList();
    }

    /** Returns a call with the process and the pages of a range. */
    public static Call on(Call call, Range range) {
        return call.with(Arg.MM, range.mm()).with(Arg.VA, range.va()).with(Arg.LEN, range.len());
    }
}
