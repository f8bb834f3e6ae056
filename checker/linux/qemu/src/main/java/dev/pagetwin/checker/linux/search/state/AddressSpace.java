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
 * does not judge its results. Addresses ({@code va}) are page numbers, and {@code mm} is the number of a process.
 */
public final class AddressSpace {

    /** Accesses use only a part of a folio with more pages than this. */
    static final int MAX_ACCESSED_PAGES = 128;

    /** How long a program sleeps to let swap I/O finish. The I/O of one folio takes a fraction of this time. */
    private static final int IO_WAIT_MICROSECONDS = 3000;

    private final Capabilities kernel;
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
     * whole program is tried again as an unchecked one.
     *
     * @return null if the calls cannot be made even then, or leave no process alive
     */
    public @Nullable AddressSpace then(List<Call> furtherCalls) {
        Program added = new Program(memory.setup(), furtherCalls);
        boolean kernelSupportsCalls = kernel.lacks(added) == null;
        Memory after = kernelSupportsCalls ? memory : null;
        // Apply each step in the specification. Null means that the specification does not define a step.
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

    /** Places a move as if {@code folio} were all pages of the folio. */
    Call place(Move move, Range folio) {
        return new MovePlacer(mapping, memory, calls).place(move, folio);
    }

    /** Returns where the folio is in a process, by following it through the forks and moves so far. */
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
                if (samples(window).stream().anyMatch(page -> vma(page).mapped())) {
                    windows.add(window);
                }
            }
        }
        return List.copyOf(windows);
    }

    /** A call on each stretch of mapped pages of each process, where the specification defines it. */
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
        List<Integer> pageHashes =
                pages.stream().map(page -> page.abstracted().hashCode()).toList();
        List<String> unobservableCalls = calls.stream()
                .filter(call -> CallTable.row(call.type()).has(CallRow.Flag.UNOBSERVABLE))
                .map(Call::toString)
                .distinct()
                .sorted()
                .toList();
        return Digest.of(List.of(vmas, pageHashes, unobservableCalls).toString());
    }

    /**
     * The calls that report the page states, beginning with the folio. With {@code withCounters}, further calls report
     * the VMAs and the counters.
     */
    public List<Call> observation(boolean withCounters) {
        CallType last = lastCall().type();
        // How far swap I/O gets during direct I/O depends on the scheduler, so the observation waits for its end.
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
     * Returns a call that drains the per-CPU LRU batches. move_pages() drains them even if its page is unmapped, so it
     * is called on an unmapped page between the windows. If move_pages() is not available, the call reads the system's
     * counters instead. That drains the batches too, but is slower and can hide a leaked page.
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
        // A page stays in the swap cache after asynchronous I/O, and stays mapped if KSM has shared it.
        // Only a reclaim of the whole cgroup removes such a page.
        boolean mayStayInMemory = memory.setup().has(Arg.SLOW_IO) || hasCalled(CallType.KSM);
        if (mayStayInMemory && kernel.has(Feature.MEMCG)) {
            if (hasCalled(CallType.KSM)) {
                // Clear the accessed bits, so that reclaim regards the pages as unused.
                evicting.add(byFirstProcess(CallType.INSPECT).with(Arg.WALK, "clear_refs"));
            }
            int pages = ranges.stream().mapToInt(Range::len).max().orElse(1);
            evicting.add(byFirstProcess(CallType.RECLAIM).with(Arg.LEN, pages));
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

    /** Returns the pages of a window that a test reads and writes: all, or only the {@link #samples} of a large one. */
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
