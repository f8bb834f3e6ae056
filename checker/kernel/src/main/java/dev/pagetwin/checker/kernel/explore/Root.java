package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.cex.Resource;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.observe.PageState;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Memory;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Where a search starts: one row of {@code roots.txt}.
 *
 * @param mmap maps the folio at page 0
 * @param then the steps that follow the writes; see {@code roots.txt}
 * @param special whether its setting is so rare that a search within a budget does not make every call in it
 * @param windows the first pages of the places where the folio can be. mremap moves it to a later one.
 */
public record Root(String name, Call setup, Call mmap, List<String> then, boolean special, List<Integer> windows) {
    /** The pages that stand for a folio where there are no large ones. */
    private static final int SMALL_PAGES = 4;

    /** Of a larger folio, only the observed pages are written and sent to swap. */
    private static final int MAX_WHOLE = 128;

    /** In microseconds. The I/O of a folio takes a fraction of it. */
    private static final int IO_TIME = 3000;

    /** Every row, whether or not this kernel has its features. */
    public static List<Root> all(Capabilities kernel) {
        return rows().map(kernel::resolve)
                .map(line -> parse(line.split("\\|", -1), kernel))
                .toList();
    }

    public static List<String> names() {
        return rows().map(line -> line.split("[ |*]")[0]).toList();
    }

    private static Stream<String> rows() {
        return Resource.text(Root.class, "roots.txt").lines().filter(line -> !line.startsWith("#"));
    }

    private static Root parse(String[] columns, Capabilities kernel) {
        Call setup = Call.parse("setup " + columns[1]);
        int huge = setup.get(Arg.HUGETLB);
        int pages = huge == 0
                ? Math.max(SMALL_PAGES, 1 << setup.get(Arg.ORDER))
                : huge == kernel.pmdOrder() || kernel.pageSize() > 4096 ? 1 : 2;
        Call mmap = Call.parse("mmap " + columns[2]).with(Arg.LEN, pages);
        // The third window is misaligned. Huge pages of hugetlb or on disk cannot have it. A wide mapping goes on over
        // all others.
        boolean aligned = huge > 0 || setup.is(Arg.FILE, "text");
        List<Integer> windows =
                mmap.has(Arg.WIDE) ? List.of(0) : aligned ? List.of(0, pages) : List.of(0, pages, 2 * pages + 1);
        setup = setup.with(Arg.PAGES, Math.min(Arg.PAGES.max(), windows.get(windows.size() - 1) + pages));
        if (setup.has(Arg.BELOW)) {
            setup = setup.with(Arg.BELOW, (pages + 1) / 2);
        }
        // Older kernels have no tags in hugetlb pages.
        boolean untagged = huge > 0 && kernel.lacks(setup, mmap) != null;
        return new Root(
                columns[0].replace("*", "").strip(),
                setup,
                untagged ? mmap.with(Arg.MTE, false) : mmap,
                Stream.of(columns[3].split(";"))
                        .map(String::strip)
                        .filter(step -> !step.isEmpty())
                        .toList(),
                columns[0].contains("*"),
                windows);
    }

    /** The pages of the folio. */
    int size() {
        return mmap.len();
    }

    /** Whether a KVM guest has tagged the folio. */
    boolean hasGuest() {
        return then.contains("guest");
    }

    /** Whether the second window has an empty VMA, into which userfaultfd can move pages. */
    boolean hasTarget() {
        return then.contains("target");
    }

    /** Maps and writes the folio. Untagged pages get equal data, so that KSM can merge them. */
    public Program program() {
        List<Call> calls = new ArrayList<>(List.of(mmap));
        Range folio = new Range(0, 0, size());
        boolean tailOnly = then.contains("tail-only");
        boolean unwritten = then.contains("unwritten");
        calls.addAll(tailOnly || unwritten ? List.of(on(CallType.LOAD, folio)) : List.of());
        List<Range> stores = tailOnly ? List.of(folio.page(size() - 1)) : written(folio);
        for (Range range : unwritten || then.contains("untouched") ? List.<Range>of() : stores) {
            Call store = on(CallType.STORE, range).with(Arg.DATA, 1 + range.va() % 2);
            if (Alphabet.mapsFile(mmap)) {
                // A hole or a new size can begin within a page.
                calls.add(store.with(Arg.GRANULE, Content.GRANULES - 1));
            }
            calls.add(store.with(Arg.VARY, mmap.has(Arg.MTE) && range.len() > 1));
            if (mmap.has(Arg.MTE)) {
                calls.add(on(CallType.STG, range).with(Arg.TAG, 3).with(Arg.VARY, range.len() > 1));
            }
        }
        if (then.contains("noise")) {
            // The last call stays the last, since races use it.
            calls.add(calls.size() - 1, noise(folio.page(size() / 2), 0, Content.GRANULES));
            calls.add(calls.size() - 1, noise(folio.page(size() - 1), Content.GRANULES / 4, Content.GRANULES / 2));
        }
        then.forEach(step -> calls.addAll(calls(step, folio)));
        return new Program(setup, calls);
    }

    private List<Call> calls(String step, Range folio) {
        return switch (step) {
            case "tail-only", "unwritten", "untouched", "noise" -> List.of();
            case "target" ->
                List.of(
                        mmap.with(Arg.VA, size()),
                        on(CallType.UFFD_REGISTER, new Range(0, size(), size())).with(Arg.MODE, "missing+wp"));
            case "guest" ->
                List.of(on(CallType.GUEST_STG, folio).with(Arg.TAG, 3).with(Arg.VARY, true));
            case "aged" -> List.of(on(CallType.COLD, folio), on(CallType.LOAD, folio.page(size() - 1)));
            case "use-up-pool" -> List.of(on(CallType.FALLOCATE, folio).with(Arg.OFF, size()));
            case "swap-out" -> eviction(List.of(folio));
            case "swap-in" -> List.of(on(CallType.READ, folio));
            default ->
                List.of(
                        step.contains("len=")
                                ? Call.parse(step)
                                : Call.parse(step).with(Arg.LEN, size()));
        };
    }

    private static Call noise(Range page, int granule, int granules) {
        return on(CallType.STORE, page)
                .with(Arg.GRANULE, granule)
                .with(Arg.GRANULES, granules)
                .with(Arg.DATA, Content.NOISE);
    }

    /** Of a race: which pages exist. */
    List<Call> occupancy(Memory memory) {
        List<Call> calls = new ArrayList<>(awaitIo(alive(memory).get(0)));
        calls.addAll(observation(memory, false));
        calls.add(by(CallType.OBSERVE, alive(memory).get(0)).with(Arg.VIEW, "file"));
        return calls;
    }

    /** The last call of the program, from a state at depth -1. */
    Job job(Job.Checks checks) {
        List<Call> calls = program().calls();
        int last = calls.size() - 1;
        State before = new State(this, new Program(setup, calls.subList(0, last)), -1, List.of(), name);
        return new Job(before, List.of(calls.get(last)), checks, false);
    }

    /** The windows in which a living process has a VMA; the first one if it has none. */
    List<Range> windowsOf(Memory memory, int mm) {
        List<Range> mapped = windows.stream()
                .map(va -> new Range(mm, va, size()))
                .filter(window -> mappedPages(memory, window) > 0)
                .toList();
        return mapped.isEmpty() ? List.of(new Range(mm, 0, size())) : mapped;
    }

    static long mappedPages(Memory memory, Range window) {
        return IntStream.range(window.va(), window.end())
                .filter(va -> memory.vma(window.mm(), va).mapped())
                .count();
    }

    /** The calls that observe a state. With {@code all}, also VMAs and counters. */
    List<Call> observation(Memory memory, boolean all) {
        List<Call> calls = new ArrayList<>();
        allWindows(memory).forEach(window -> calls.add(on(CallType.OBSERVE, window)));
        if (all) {
            calls.addAll(awaitIo(alive(memory).get(0)));
            alive(memory).forEach(mm -> calls.add(by(CallType.OBSERVE, mm).with(Arg.VIEW, "process")));
            calls.addAll(counters(memory));
        }
        return calls;
    }

    List<Call> counters(Memory memory) {
        return List.of(by(CallType.OBSERVE, alive(memory).get(0)).with(Arg.VIEW, "system"));
    }

    /** The calls that send pages to swap and read them back, which shows lost dirty bits and tags. Only a store shows whether userfaultfd protects a page. */
    List<Call> trip(Memory memory) {
        List<Call> calls = eviction(allWindows(memory));
        if (hasGuest()) {
            allWindows(memory).forEach(window -> calls.add(on(CallType.GUEST_LDG, window)));
        }
        List<Range> pages = allWindows(memory).stream()
                .flatMap(window -> samples(window).stream())
                .toList();
        pages.forEach(page -> calls.add(on(CallType.READ, page)));
        pages.stream()
                .filter(page -> memory.vma(page.mm(), page.va()).registered())
                .forEach(page -> calls.add(on(CallType.STORE, page).with(Arg.DATA, 41)));
        return calls;
    }

    /** MADV_PAGEOUT leaves alone the pages that two processes map. */
    private List<Call> eviction(List<Range> mapped) {
        List<Call> calls = new ArrayList<>();
        if (!setup.has(Arg.HUGETLB)) {
            mapped.forEach(window -> written(window).forEach(range -> calls.add(on(CallType.PAGEOUT, range))));
        }
        // After asynchronous I/O a page stays in the swap cache.
        if (setup.has(Arg.SLOW_IO)) {
            calls.addAll(awaitIo(mapped.get(0).mm()));
            calls.add(by(CallType.RECLAIM, mapped.get(0).mm()).with(Arg.LEN, size()));
        }
        return calls;
    }

    /** No call if the root's I/O is synchronous. */
    List<Call> awaitIo(int mm) {
        return setup.has(Arg.SLOW_IO) ? List.of(by(CallType.SLEEP, mm).with(Arg.WAIT, IO_TIME)) : List.of();
    }

    private List<Range> allWindows(Memory memory) {
        return alive(memory).stream()
                .flatMap(mm -> windowsOf(memory, mm).stream())
                .toList();
    }

    static List<Integer> alive(Memory memory) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::alive)
                .boxed()
                .toList();
    }

    private static List<Range> written(Range window) {
        return window.len() <= MAX_WHOLE ? List.of(window) : samples(window);
    }

    static List<Range> samples(Range window) {
        return PageState.samples(window.va(), window.len()).stream()
                .distinct()
                .map(va -> new Range(window.mm(), va, 1))
                .toList();
    }

    private static Call by(CallType type, int mm) {
        return Call.of(type).with(Arg.MM, mm);
    }

    private static Call on(CallType type, Range range) {
        return by(type, range.mm()).with(Arg.VA, range.va()).with(Arg.LEN, range.len());
    }
}
