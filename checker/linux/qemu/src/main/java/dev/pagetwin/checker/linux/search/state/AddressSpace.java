package dev.pagetwin.checker.linux.search.state;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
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
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The address spaces of a test's processes, together with the calls that create them. Nothing runs here: the
 * specification predicts the VMAs. The search for kernel bugs builds a test program by adding calls with {@link #then},
 * which returns a new object, and finally gives the {@link #program} to a kernel.
 *
 * <p>Each test is about one range of pages, called "the folio" even if it consists of small pages. A {@link Move} is a
 * call whose pages are given relative to the folio, such as "mprotect the head page". A test is built in three stages:
 *
 * <ol>
 *   <li>{@link #of} gives the calls that map the folio, and bring it into the wanted {@link State}, such as "swapped
 *       out and shared".
 *   <li>{@link #place} turns the move to be tested into a call with real page numbers.
 *   <li>{@link #observationCalls} and {@link #readBackCalls} give the calls that end the test: they report the states
 *       of the pages, swap the pages out, and read them again.
 * </ol>
 */
public final class AddressSpace {

    private final Capabilities kernel;
    /** Where the folio is mapped at first, and where calls may move it. */
    private final Mapping layout;
    /** The calls so far. In the program they follow the setup call, which holds the program's settings. */
    private final List<Call> calls;

    /** The specification's model of the processes and their VMAs, after the calls. It also keeps the setup call. */
    private final Memory memory;

    private AddressSpace(Capabilities kernel, Mapping layout, List<Call> calls, Memory memory) {
        this.kernel = kernel;
        this.layout = layout;
        this.calls = calls;
        this.memory = memory;
    }

    // Building the program.

    /** An address space with no VMA yet. */
    static AddressSpace empty(Capabilities kernel, Mapping layout) {
        return new AddressSpace(kernel, layout, List.of(), Memory.initial(layout.setup()));
    }

    /** Returns an address space whose program reaches {@code state}, or null if one of its calls cannot be made. */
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

    /** Returns the address space after a move, or null if the move cannot be made. */
    public @Nullable AddressSpace then(Move move) {
        return then(List.of(place(move)));
    }

    /**
     * Returns the address space after further calls, which may race.
     *
     * <p>If the specification cannot predict these calls, the whole program is rebuilt with the setting
     * {@link Arg#UNCHECKED}. That setting allows more kinds of call, but the specification then does not judge what the
     * program reads.
     *
     * @return null if the calls are impossible even with that setting, or if they leave no process alive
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

    /** Builds the program again with the setting {@link Arg#UNCHECKED}. Gives up if it has that setting already. */
    private @Nullable AddressSpace retryAsUnchecked(List<Call> allCalls) {
        if (memory.isUnchecked()) {
            return null;
        }
        Call uncheckedSetup = memory.setup().with(Arg.UNCHECKED, true);
        return rebuiltWith(uncheckedSetup, allCalls);
    }

    /**
     * Returns the model after more calls, or null if the kernel lacks a call or the specification cannot predict it.
     */
    private @Nullable Memory predictIfSupported(Program added) {
        if (kernel.missingFeatureFor(added) != null) {
            return null;
        }
        Memory after = memory;
        // A step is one call, or several calls that race.
        for (Step step : added.steps()) {
            Memory next = step.predictVmas(after);
            if (next == null) {
                return null;
            }
            after = next;
        }
        return after;
    }

    /**
     * Starts again from an empty address space with the same layout, and makes the given calls under the given setup.
     * Returns null as {@link #then(List)} does.
     */
    public @Nullable AddressSpace rebuiltWith(Call setup, List<Call> allCalls) {
        AddressSpace empty = new AddressSpace(kernel, layout, List.of(), Memory.initial(setup));
        return empty.then(allCalls);
    }

    // The program so far, and its effect.

    /** The program so far. */
    public Program program() {
        return new Program(memory.setup(), calls);
    }

    /** The calls so far, followed by {@code furtherCalls}. */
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

    /** Returns a view of the live processes, and of the address ranges in which they have the folio's pages now. */
    FolioWindows windows() {
        return new FolioWindows(layout, memory, calls);
    }

    /** Returns the numbers of the live processes, in ascending order. */
    List<Integer> processes() {
        return windows().processes();
    }

    /**
     * Returns a digest by which the search recognises a state that it has reached before. The digest covers the VMAs,
     * the observed pages, and the calls that have an effect which cannot be observed.
     */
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

    // Calls that a test may add. These methods only return the calls; they do not change the program.

    /** Returns the call that a move stands for in this address space, with the error that it must return, if any. */
    public Call place(Move move) {
        Range folio = windows().folio(move.call().mm());
        return place(move, folio);
    }

    /** Returns the call that a move stands for if the folio is taken to be the given range. */
    Call place(Move move, Range folio) {
        return new MovePlacer(layout, memory, calls).place(move, folio);
    }

    /**
     * Returns copies of a call that together act on all mapped pages: one copy for each contiguous mapped range of each
     * process. A copy is left out if the specification cannot predict it.
     */
    public List<Call> callsCoveringAllPages(Call call) {
        return AnyCalls.onAllPages(memory, call);
    }

    /** Returns a call with the process and the pages of a range. */
    public static Call callOnRange(Call call, Range range) {
        return call.with(Arg.MM, range.mm()).with(Arg.VA, range.va()).with(Arg.LEN, range.len());
    }

    /**
     * Returns the calls that report the states of the pages.
     *
     * @param withVmasAndCounters whether they also report the VMAs and the system's counters
     */
    public List<Call> observationCalls(boolean withVmasAndCounters) {
        return helperCalls().observation(withVmasAndCounters);
    }

    /**
     * Returns the calls that swap the pages out and read them back, which shows lost dirty bits and tags. After mlock
     * or with hugetlb, a last call checks the kernel's accounting.
     */
    public List<Call> readBackCalls() {
        return new ReadBackCalls(this, layout.mmap()).build();
    }

    /** Returns an observe call for a value of {@link Arg#VIEW}, such as {@code process} or {@code system}. */
    public Call observeCall(String view) {
        return helperCalls().observe(view);
    }

    /** The call that waits for swap I/O, or none if all I/O is synchronous. */
    public List<Call> awaitIoCalls() {
        return helperCalls().awaitIo();
    }

    /** Returns the factory of the calls that surround the tested one, such as those that observe or evict pages. */
    HelperCalls helperCalls() {
        return new HelperCalls(this, kernel);
    }

    // Complete test programs.

    /** Returns the calls so far, followed by calls that report the states of the pages. */
    public Program programWithPageReport() {
        return programFollowedBy(observationCalls(/* withVmasAndCounters= */ false));
    }

    /** Returns the program on which two kernels are compared: it reports pages and counters, and then reads back. */
    public Program comparisonProgram() {
        return programFollowedBy(observationCalls(/* withVmasAndCounters= */ true))
                .followedBy(readBackCalls());
    }
}
