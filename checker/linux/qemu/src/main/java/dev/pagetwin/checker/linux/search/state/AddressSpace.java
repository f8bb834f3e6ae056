package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.CallTable.Part;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errors;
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
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A test program under construction, together with the VMAs that the specification predicts after its calls. Immutable:
 * {@link #then} returns a new address space.
 *
 * <p>Each test is about one range of pages, called <em>the folio</em> here even if it consists of small pages. The
 * class has three jobs:
 *
 * <ol>
 *   <li>{@link #of} turns a {@link State} into the calls that build it on one kernel.
 *   <li>{@link #place} turns a {@link Move}, whose pages are relative to the folio, into a call with real page numbers.
 *   <li>{@link #observation} and {@link #readBack} give the calls that end a test: they report the states of the pages,
 *       swap the pages out, and read them again.
 * </ol>
 *
 * <p>A <em>window</em> is one of the few address ranges, each of the folio's size, to which calls may move the folio;
 * see {@link Mapping}. A program is <em>unchecked</em> if the specification does not define one of its calls, and so
 * does not judge its results. Addresses ({@code va}) are page numbers, and {@code mm} is the number of a process.
 */
public final class AddressSpace {

    /** Accesses use only a part of a folio with more pages than this. */
    private static final int MAX_ACCESSED_PAGES = 128;

    /** The microseconds to wait for I/O. That of one folio takes a fraction of this. */
    private static final int IO_WAIT_MICROSECONDS = 3000;

    /** The byte with which the read-back tests write protection. No move stores it. */
    private static final int PROBE_DATA = 41;

    /** Positions in {@link Mapping#windows}. */
    private static final int ADJACENT_WINDOW = 1;

    private static final int MISALIGNED_WINDOW = 2;

    private final Capabilities kernel;
    private final Mapping mapping;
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
        Memory after = kernel.lacks(added) == null ? memory : null;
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
        AddressSpace next = new AddressSpace(kernel, mapping, program(furtherCalls).calls(), after);
        return next.processes().isEmpty() ? null : next;
    }

    /**
     * Builds another program with the same windows, from a setup and its calls. Returns null as {@link #then(List)}
     * does.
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
        Call call = move.type() == CallType.MMAP && move.part() != Part.GIVEN ? applyToFirstMmap(move.call()) : move.call();
        if (move.part() == Part.GIVEN || !memory.alive(call.mm())) {
            return call;
        }

        Range range = pagesOf(move, folio);
        int offset = fileOffset(move, range, folio, memory.vma(call.mm(), range.va()));
        int to = destination(move, range, folio);
        // Migrations alternate between the two NUMA nodes, so that each one moves the pages.
        long migrations = calls.stream()
                .filter(earlier -> earlier.type() == CallType.MIGRATE)
                .count();
        Call placed = on(call, range)
                .with(Arg.OFF, call.type() == CallType.MMAP && !Mapping.mapsFile(call) ? 0 : offset)
                .with(Arg.TO, to)
                .with(Arg.GROW, move.to() == Move.Destination.WITHIN)
                .with(Arg.NODE, migrations % 2 == 0)
                .with(Arg.CHILD, freeProcessNumber())
                .with(Arg.SWAP, (call.has(Arg.SWAP) ? call : memory.setup()).get(Arg.SWAP));
        return memory.unchecked() ? placed : Errors.expecting(memory, placed);
    }

    /** Returns the file offset, in pages, for a move on {@code range}, which begins in {@code vma}. */
    private static int fileOffset(Move move, Range range, Range folio, Vma vma) {
        if (vma.fileBacked()) {
            return vma.offset();
        }
        return move.part() == Part.NEXT ? range.va() : range.va() - folio.va();
    }

    /** Returns the page to which a move takes {@code range}. Calls that move no pages ignore it. */
    private int destination(Move move, Range range, Range folio) {
        int indexInFolio = range.va() - folio.va();
        return switch (move.to()) {
            case BESIDE -> windowStart(ADJACENT_WINDOW, folio) + indexInFolio;
            case FAR -> windowStart(MISALIGNED_WINDOW, folio) + indexInFolio;
            case WITHIN -> {
                if (move.type() == CallType.MREMAP) {
                    yield range.va();
                }
                yield indexInFolio == 0 ? folio.end() - 1 : folio.va();
            }
        };
    }

    /**
     * Returns the mmap that a move stands for. The move's arguments are changes to the mmap that first mapped the
     * folio. An argument that has the same value in both is toggled back to its default.
     */
    private Call applyToFirstMmap(Call changes) {
        Call mmap = mapping.mmap();
        for (Arg arg : CallType.MMAP.args()) {
            if (changes.has(arg)) {
                mmap = mmap.with(arg, mmap.get(arg) == changes.get(arg) ? 0 : changes.get(arg));
            }
        }
        return mmap;
    }

    /** Returns the part of the folio that a move acts on. An access to a very large folio is cut to two pages. */
    private Range pagesOf(Move move, Range folio) {
        int size = folio.len();
        Range range = switch (move.part()) {
            case WHOLE, GIVEN -> folio;
            case HEAD -> folio.page(0);
            case MIDDLE -> folio.page(size / 2);
            case TAIL -> folio.page(size - 1);
            case INNER ->
                move.type().takes(Arg.LEN)
                        ? new Range(folio.mm(), folio.va() + size / 4, (size + 1) / 2)
                        : folio.page(size / 2);
            case NEXT -> new Range(folio.mm(), Math.min(size, memory.pages() - size), size);
        };
        return move.type().access() && size > MAX_ACCESSED_PAGES
                ? new Range(range.mm(), range.va(), Math.min(range.len(), 2))
                : range;
    }

    /** The first page of a window, or 0 if the folio is there already. */
    private int windowStart(int index, Range folio) {
        int va = mapping.windows().get(Math.min(index, mapping.windows().size() - 1));
        return va == folio.va() ? 0 : va;
    }

    /** Where the calls so far have moved the folio in a process. */
    Range folio(int mm) {
        int[] va = new int[Memory.PROCESSES];
        for (Call call : calls) {
            if (call.type() == CallType.FORK) {
                va[call.get(Arg.CHILD)] = va[call.mm()];
            } else if (call.type().takes(Arg.TO) && call.va() == va[call.mm()] && call.len() == mapping.size()) {
                va[call.mm()] = call.get(Arg.TO);
            }
        }
        return new Range(mm, va[mm], mapping.size());
    }

    /** Returns the number for the child of a fork: the first that is not in use, or else the last. */
    private int freeProcessNumber() {
        int mm = 0;
        while (mm < Memory.PROCESSES - 1 && memory.alive(mm)) {
            mm++;
        }
        return mm;
    }

    private List<Integer> processes() {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::alive)
                .boxed()
                .toList();
    }

    /**
     * Returns the ranges to observe and read back: for each process its folio, and each other window in which it has a
     * VMA.
     */
    private List<Range> windows() {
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
     * the observed pages, and those calls whose effect no observation shows.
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
     * The calls that report the page states, those of the folio first. With {@code withCounters}, also VMAs and
     * counters.
     */
    public List<Call> observation(boolean withCounters) {
        CallType last = calls.get(calls.size() - 1).type();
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
     * Returns a call that drains the per-CPU LRU batches. move_pages() does that even for an unmapped page, so it is
     * called on the hole before the last window. Observing the system's counters drains them too, but is only the
     * fallback, since it is slower and can hide a leaked page.
     */
    Call drain() {
        Call migrate = byFirstProcess(CallType.MIGRATE).with(Arg.VA, 2 * mapping.size());
        return memory.defines(migrate) && kernel.lacks(memory.setup(), migrate) == null ? migrate : observe("system");
    }

    /** A call that reports an {@link Arg#VIEW}. */
    public Call observe(String view) {
        return byFirstProcess(CallType.OBSERVE).with(Arg.VIEW, view);
    }

    /**
     * Returns the calls that swap the pages out and read them back, which shows lost dirty bits and tags. After mlock
     * or with hugetlb, a last call checks the kernel's accounting.
     */
    public List<Call> readBack() {
        int survivor = processes().get(0);
        List<Range> survivorWindows =
                windows().stream().filter(window -> window.mm() == survivor).toList();
        List<Call> reading = new ArrayList<>();
        if (processes().size() > 1) {
            // MADV_PAGEOUT skips a page that two processes map, so all processes but one read their pages and exit.
            List<Range> others = windows().subList(survivorWindows.size(), windows().size());
            reading.addAll(readBack(others));
            processes().stream()
                    .skip(1)
                    .forEach(mm -> reading.add(Call.of(CallType.EXIT).with(Arg.MM, mm)));
        }
        reading.addAll(readBack(survivorWindows));
        reading.addAll(readFileBack());
        if (memory.hugetlb() || hasCalled(CallType.MLOCK)) {
            reading.add(byFirstProcess(memory.hugetlb() || memory.unchecked() ? CallType.MUNMAP_ALL : CallType.VMLCK));
        }
        return reading;
    }

    /**
     * If the last call may have unmapped the pages of a shared file, returns calls that map them again, and read them
     * before and after an eviction. MADV_PAGEOUT would not find them unmapped.
     */
    private List<Call> readFileBack() {
        CallType last = calls.get(calls.size() - 1).type();
        Call mmap = mapping.mmap().with(Arg.MM, processes().get(0));
        boolean unmaps = CallTable.row(last).has(CallRow.Flag.DESTRUCTIVE) || last == CallType.EXIT;
        boolean isEvictableFile = mmap.is(Arg.MAP, "shared") && !memory.hugetlb();
        if (!unmaps || !isEvictableFile || !memory.defines(mmap)) {
            return List.of();
        }
        List<Call> reads = samples(mmap.range()).stream()
                .map(page -> on(Call.of(CallType.READ), page))
                .toList();
        return Stream.of(List.of(mmap), reads, eviction(accessed(mmap.range())), reads)
                .flatMap(List::stream)
                .toList();
    }

    /**
     * Returns the calls that evict some windows and read sample pages of each. A page is made readable first if need
     * be, and is also read by the KVM guest if that has stored tags.
     */
    private List<Call> readBack(List<Range> windows) {
        List<Call> reading = eviction(
                windows.stream().flatMap(window -> accessed(window).stream()).toList());
        List<Range> pages = windows.stream().flatMap(this::pagesToRead).toList();
        for (Range page : pages) {
            if (vma(page).mapped() && !vma(page).has(Vma.Flag.READ)) {
                reading.add(on(Call.of(CallType.MPROTECT), page));
            }
            Call byGuest = on(Call.of(CallType.GUEST_LDG), page);
            if (hasCalled(CallType.GUEST_STG) && memory.defines(byGuest)) {
                reading.add(byGuest);
            }
            reading.add(on(Call.of(CallType.READ), page));
        }
        if (hasCalled(CallType.UFFD_REGISTER)) {
            reading.addAll(probeWriteProtection(windows, pages));
        }
        return reading;
    }

    /**
     * Returns the calls that show whether userfaultfd write-protects the pages. A store shows that, except in
     * asynchronous mode, where pagemap is asked before and after the stores.
     */
    private List<Call> probeWriteProtection(List<Range> windows, List<Range> pages) {
        List<Call> protectionQueries = windows.stream()
                .map(window -> on(Call.of(CallType.UFFD_PROTECTED), window))
                .filter(count -> memory.setup().is(Arg.TRACKING, "async") && memory.defines(count))
                .toList();
        List<Call> probing = new ArrayList<>(protectionQueries);
        pages.forEach(page -> probing.add(on(Call.of(CallType.STORE), page).with(Arg.DATA, PROBE_DATA)));
        protectionQueries.forEach(count -> probing.add(count.with(Arg.SCAN, true)));
        return probing;
    }

    /**
     * Returns the sample pages of a window, and the pages on both sides of each end of the last call's range. An
     * off-by-one error in a batched PTE operation shows only there.
     */
    private Stream<Range> pagesToRead(Range window) {
        Range last = calls.get(calls.size() - 1).range();
        Stream<Range> edges = Stream.of(last.va() - 1, last.va(), last.end() - 1, last.end())
                .filter(va -> window.va() <= va && va < window.end())
                .map(va -> window.page(va - window.va()));
        return Stream.concat(samples(window).stream(), edges).distinct();
    }

    /** The calls that reclaim some pages and wait for their I/O. hugetlb pages get none. */
    List<Call> eviction(List<Range> ranges) {
        List<Call> evicting = new ArrayList<>();
        if (!memory.hugetlb()) {
            ranges.forEach(range -> evicting.add(on(Call.of(CallType.PAGEOUT), range)));
            evicting.addAll(awaitIo());
            // A page stays in the swap cache after asynchronous I/O, and stays mapped if KSM has shared it.
            // Only a reclaim of the whole cgroup removes such a page.
            boolean mayStayInMemory = memory.setup().has(Arg.SLOW_IO) || hasCalled(CallType.KSM);
            if (mayStayInMemory && kernel.has(Feature.MEMCG)) {
                Call age = byFirstProcess(CallType.INSPECT).with(Arg.WALK, "clear_refs");
                int pages = ranges.stream().mapToInt(Range::len).max().orElse(1);
                Call reclaim = byFirstProcess(CallType.RECLAIM).with(Arg.LEN, pages);
                evicting.addAll(hasCalled(CallType.KSM) ? List.of(age, reclaim) : List.of(reclaim));
            }
        }
        return evicting;
    }

    /** The call that waits for swap I/O, or none if all I/O is synchronous. */
    public List<Call> awaitIo() {
        return memory.setup().has(Arg.SLOW_IO) ? List.of(byFirstProcess(CallType.SLEEP).with(Arg.WAIT, IO_WAIT_MICROSECONDS)) : List.of();
    }

    private boolean hasCalled(CallType type) {
        return calls.stream().anyMatch(call -> call.type() == type);
    }

    private Vma vma(Range page) {
        return memory.vma(page.mm(), page.va());
    }

    /** Returns a call by the first live process, for calls whose process does not matter. */
    private Call byFirstProcess(CallType type) {
        return Call.of(type).with(Arg.MM, processes().get(0));
    }

    /** The pages of a window that accesses use: all, or three of a large one. */
    static List<Range> accessed(Range window) {
        return window.len() <= MAX_ACCESSED_PAGES ? List.of(window) : samples(window);
    }

    /** Returns the head, middle and tail page of a window. */
    private static List<Range> samples(Range window) {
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
