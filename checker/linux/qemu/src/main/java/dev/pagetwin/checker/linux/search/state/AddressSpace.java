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

/** A {@link State} on one kernel: its program, its VMAs in the specification, and where its folio is. Immutable. */
public final class AddressSpace {

    /** Accesses use only a part of a folio with more pages than this. */
    private static final int MAX_ACCESS = 128;

    /** The microseconds to wait for I/O. That of one folio takes a fraction of this. */
    private static final int IO_TIME = 3000;

    /** The byte with which the read-back tests write protection. No move stores it. */
    private static final int PROBE_DATA = 41;

    private final Capabilities kernel;
    private final Mapping mapping;
    private final List<Call> calls;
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

    /** The calls so far, followed by {@code more}. */
    public Program program(List<Call> more) {
        return program().then(more);
    }

    public @Nullable AddressSpace then(Move move) {
        return then(List.of(place(move)));
    }

    /** The state after further calls, which may race. Null if they cannot be made, or leave no process. */
    public @Nullable AddressSpace then(List<Call> more) {
        Program added = new Program(memory.setup(), more);
        Memory after = kernel.lacks(added) == null ? memory : null;
        for (Step step : added.steps()) {
            after = after == null ? null : step.predict(after);
        }
        if (after == null) {
            return memory.unchecked()
                    ? null
                    : replaying(
                            memory.setup().with(Arg.UNCHECKED, true),
                            program(more).calls());
        }
        AddressSpace next = new AddressSpace(kernel, mapping, program(more).calls(), after);
        return next.processes().isEmpty() ? null : next;
    }

    /** Starts again with the same layout, and makes other calls. Null as in {@link #then(List)}. */
    public @Nullable AddressSpace replaying(Call setup, List<Call> others) {
        return new AddressSpace(kernel, mapping, List.of(), Memory.initial(setup)).then(others);
    }

    /** The call that a move stands for here, with the error that it must return. */
    public Call place(Move move) {
        return place(move, folio(move.call().mm()));
    }

    /** Places a move as if {@code folio} were all pages of the folio. */
    Call place(Move move, Range folio) {
        Call call = move.type() == CallType.MMAP && move.part() != Part.GIVEN ? likeFirst(move.call()) : move.call();
        if (move.part() == Part.GIVEN || !memory.alive(call.mm())) {
            return call;
        }

        Range range = range(move, folio);
        int index = range.va() - folio.va();
        Vma vma = memory.vma(call.mm(), range.va());
        int offset;
        if (vma.fileBacked()) {
            offset = vma.offset();
        } else if (move.part() == Part.NEXT) {
            offset = range.va();
        } else {
            offset = index;
        }
        int to = switch (move.to()) {
            case BESIDE -> window(1, folio) + index;
            case FAR -> window(2, folio) + index;
            case WITHIN -> {
                if (move.type() == CallType.MREMAP) {
                    yield range.va();
                }
                yield index == 0 ? folio.end() - 1 : folio.va();
            }
        };
        long migrations = calls.stream()
                .filter(earlier -> earlier.type() == CallType.MIGRATE)
                .count();
        Call placed = on(call, range)
                .with(Arg.OFF, call.type() == CallType.MMAP && !Mapping.mapsFile(call) ? 0 : offset)
                .with(Arg.TO, to)
                .with(Arg.GROW, move.to() == Move.Destination.WITHIN)
                .with(Arg.NODE, migrations % 2 == 0)
                .with(Arg.CHILD, freeProcess())
                .with(Arg.SWAP, (call.has(Arg.SWAP) ? call : memory.setup()).get(Arg.SWAP));
        return memory.unchecked() ? placed : Errors.expecting(memory, placed);
    }

    /** The arguments of an mmap say how it differs from the first one. One that both have goes back to its default. */
    private Call likeFirst(Call changes) {
        Call mmap = mapping.mmap();
        for (Arg arg : CallType.MMAP.args()) {
            if (changes.has(arg)) {
                mmap = mmap.with(arg, mmap.get(arg) == changes.get(arg) ? 0 : changes.get(arg));
            }
        }
        return mmap;
    }

    private Range range(Move move, Range folio) {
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
        return move.type().access() && size > MAX_ACCESS
                ? new Range(range.mm(), range.va(), Math.min(range.len(), 2))
                : range;
    }

    /** The first page of a window, or 0 if the folio is there already. */
    private int window(int index, Range folio) {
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

    /** The first process that is not alive, or else the last. */
    private int freeProcess() {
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

    /** For each process its folio, and the other windows in which it has a VMA. */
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

    /** Equal for programs that count as one state: the observed pages, their VMAs, and the calls that no page shows. */
    public String key(List<PageState> pages) {
        return Digest.of(List.of(
                        windows().stream()
                                .flatMap(window -> samples(window).stream())
                                .map(this::vma)
                                .toList(),
                        pages.stream().map(page -> page.abstracted().hashCode()).toList(),
                        calls.stream()
                                .filter(call -> CallTable.row(call.type()).has(CallRow.Flag.UNOBSERVABLE))
                                .map(Call::toString)
                                .distinct()
                                .sorted()
                                .toList())
                .toString());
    }

    /**
     * The calls that report the page states, those of the folio first. With {@code withCounters}, also VMAs and
     * counters.
     */
    public List<Call> observation(boolean withCounters) {
        CallType last = calls.get(calls.size() - 1).type();
        // While direct I/O waits for the disk, the scheduler decides how far the swap device gets.
        List<Call> observing =
                new ArrayList<>(last == CallType.DIRECT_READ || last == CallType.DIRECT_WRITE ? awaitIo() : List.of());
        windows().forEach(window -> observing.add(on(Call.of(CallType.OBSERVE), window)));
        if (withCounters) {
            observing.addAll(awaitIo());
            processes().forEach(mm -> observing.add(observe("process").with(Arg.MM, mm)));
            observing.add(observe("system"));
        }
        return observing;
    }

    /**
     * A call that drains the LRU batches. move_pages() does that even for the hole before the last window. So does
     * observing the system, but that is slower, and can hide a leaked page.
     */
    Call drain() {
        Call migrate = byAny(CallType.MIGRATE).with(Arg.VA, 2 * mapping.size());
        return memory.defines(migrate) && kernel.lacks(memory.setup(), migrate) == null ? migrate : observe("system");
    }

    /** A call that reports an {@link Arg#VIEW}. */
    public Call observe(String view) {
        return byAny(CallType.OBSERVE).with(Arg.VIEW, view);
    }

    /** The calls that swap the pages out and read them back, which shows lost dirty bits and tags. */
    public List<Call> readBack() {
        int last = processes().get(0);
        List<Range> own =
                windows().stream().filter(window -> window.mm() == last).toList();
        List<Call> reading = new ArrayList<>();
        if (processes().size() > 1) {
            // MADV_PAGEOUT passes over a page that two processes map, so the others read theirs and leave.
            List<Range> others = windows().subList(own.size(), windows().size());
            reading.addAll(readBack(others));
            processes().stream()
                    .skip(1)
                    .forEach(mm -> reading.add(Call.of(CallType.EXIT).with(Arg.MM, mm)));
        }
        reading.addAll(readBack(own));
        reading.addAll(readFileBack());
        if (memory.hugetlb() || hasCalled(CallType.MLOCK)) {
            reading.add(byAny(memory.hugetlb() || memory.unchecked() ? CallType.MUNMAP_ALL : CallType.VMLCK));
        }
        return reading;
    }

    /** MADV_PAGEOUT does not find the pages of a file that the last call has unmapped, so they are mapped again. */
    private List<Call> readFileBack() {
        CallType last = calls.get(calls.size() - 1).type();
        Call mmap = mapping.mmap().with(Arg.MM, processes().get(0));
        boolean unmaps = CallTable.row(last).has(CallRow.Flag.DESTRUCTIVE) || last == CallType.EXIT;
        if (!unmaps || !mmap.is(Arg.MAP, "shared") || memory.hugetlb() || !memory.defines(mmap)) {
            return List.of();
        }
        List<Call> reads = samples(mmap.range()).stream()
                .map(page -> on(Call.of(CallType.READ), page))
                .toList();
        return Stream.of(List.of(mmap), reads, eviction(accessed(mmap.range())), reads)
                .flatMap(List::stream)
                .toList();
    }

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

    /** A store shows whether userfaultfd protects a page. In asynchronous mode only pagemap does. */
    private List<Call> probeWriteProtection(List<Range> windows, List<Range> pages) {
        List<Call> counts = windows.stream()
                .map(window -> on(Call.of(CallType.UFFD_PROTECTED), window))
                .filter(count -> memory.setup().is(Arg.TRACKING, "async") && memory.defines(count))
                .toList();
        List<Call> probing = new ArrayList<>(counts);
        pages.forEach(page -> probing.add(on(Call.of(CallType.STORE), page).with(Arg.DATA, PROBE_DATA)));
        counts.forEach(count -> probing.add(count.with(Arg.SCAN, true)));
        return probing;
    }

    /** A batch that is off by one shows only at the edges of the last call's range. */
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
            if ((memory.setup().has(Arg.SLOW_IO) || hasCalled(CallType.KSM)) && kernel.has(Feature.MEMCG)) {
                Call age = byAny(CallType.INSPECT).with(Arg.WALK, "clear_refs");
                int pages = ranges.stream().mapToInt(Range::len).max().orElse(1);
                Call reclaim = byAny(CallType.RECLAIM).with(Arg.LEN, pages);
                evicting.addAll(hasCalled(CallType.KSM) ? List.of(age, reclaim) : List.of(reclaim));
            }
        }
        return evicting;
    }

    /** The call that waits for swap I/O, or none if all I/O is synchronous. */
    public List<Call> awaitIo() {
        return memory.setup().has(Arg.SLOW_IO) ? List.of(byAny(CallType.SLEEP).with(Arg.WAIT, IO_TIME)) : List.of();
    }

    private boolean hasCalled(CallType type) {
        return calls.stream().anyMatch(call -> call.type() == type);
    }

    private Vma vma(Range page) {
        return memory.vma(page.mm(), page.va());
    }

    private Call byAny(CallType type) {
        return Call.of(type).with(Arg.MM, processes().get(0));
    }

    /** The pages of a window that accesses use: all, or three of a large one. */
    static List<Range> accessed(Range window) {
        return window.len() <= MAX_ACCESS ? List.of(window) : samples(window);
    }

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
