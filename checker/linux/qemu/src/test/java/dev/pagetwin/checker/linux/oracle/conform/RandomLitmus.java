package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

/**
 * A random sequential litmus test: a mapping, some calls on it, and then every page observed, read and observed again.
 * A call that is not defined at its place is left out, so that jqwik is free to remove any.
 *
 * @param pages the size of the mapping
 */
record RandomLitmus(Call setup, Call mmap, int pages, List<Call> calls) {
    private static final int MOST_CALLS = 12;

    /** Small pages, shmem, and folios of 4 and of 16 pages. Each has its weight. */
    private static final String SHAPES = """
            4 setup; mmap
            4 setup; mmap len=2
            4 setup; mmap len=4
            4 setup; mmap len=2 map=shared
            4 setup; mmap len=4 map=shared
            4 setup order=2; mmap len=4
            4 setup order=2; mmap len=10
            4 setup order=4; mmap len=16
            4 setup order=4 smaller=yes; mmap len=20
            """;

    private static final String PMD_SHAPES = """
            3 setup order=9; mmap len=512
            1 setup order=9; mmap len=1024
            """;

    /**
     * The first calls. Random ones seldom leave all pages in swap by themselves. A reclaim with a wait asks for every
     * page.
     */
    private static final String STARTS = """
            sleep
            store len=$n data=1
            store len=$n data=1 vary=by-page; stg len=$n tag=1 vary=by-page
            store len=$n data=1; fork
            store len=$n data=1; stg len=$n tag=1; fork; fork
            store len=$n data=1; stg len=$n tag=1; madvise.pageout len=$n; reclaim wait=100000
            """;

    /** Each call with its weight. */
    private static final String CALLS = """
            8 store data=1; 3 store data=2; 5 stg tag=3; 4 load; 2 ldg; 3 read
            20 madvise.pageout; 10 reclaim wait=100000; 1 reclaim len=64; 1 reclaim; 2 madvise.willneed; 3 swapoff
            7 fork; 4 exit; 6 madvise.free; 3 madvise.dontneed; 1 munmap; 1 madvise.cold; 1 madvise.hugepage
            2 mprotect prot=ro; 2 mprotect; 1 mprotect prot=none; 2 mprotect mte=yes; 4 mremap
            3 migrate node=1; 1 migrate; 2 split; 1 soft-offline; 1 ksm
            1 mlock; 1 mlock populate=yes; 1 munlock; 1 madvise.populate-read; 2 madvise.populate-write
            1 vm.write data=3; 1 mem.write data=4; 1 vm.read; 1 ptrace.poke tag=5; 1 ptrace.peek; 1 pin; 1 unpin
            1 madvise.dontfork; 1 madvise.wipeonfork; 1 punch; 1 madvise.remove; 1 fallocate; 1 file.read
            1 direct.read data=5; 1 direct.write; 1 mem.read; 1 dma data=6; 1 process-madvise; 1 mmap; 1 mremap dontunmap=yes
            1 migrate node=1 move=exclusive; 1 madvise.unmergeable; 1 madvise.dontneed-locked
            """;

    static Arbitrary<RandomLitmus> all() {
        return of(SHAPES + PMD_SHAPES);
    }

    /** The tests without a PMD mapping. */
    static Arbitrary<RandomLitmus> small() {
        return of(SHAPES);
    }

    private static Arbitrary<RandomLitmus> of(String shapes) {
        return weighted(shapes.split("\n")).map(Program::parse).flatMap(shape -> {
            int pages = shape.calls().get(0).len();
            // The guest's swap file has no room for a THP.
            Arbitrary<String> devices = Arbitraries.of("zram", "zram", "loop", "loop", pages < 512 ? "file" : "zram");
            Arbitrary<Call> setups = Combinators.combine(devices, Arbitraries.of("vma", "vma", "vma", "cluster"))
                    .as((device, mode) -> shape.setup().with(Arg.SWAP, device).with(Arg.READAHEAD, mode));
            Arbitrary<Call> mmaps =
                    Arbitraries.of(false, true).map(mte -> shape.calls().get(0).with(Arg.MTE, mte));
            Arbitrary<List<Call>> calls =
                    call(pages).list().ofMaxSize(MOST_CALLS).withSizeDistribution(RandomDistribution.uniform());
            Arbitrary<List<Call>> starts = Arbitraries.of(STARTS.split("\n"))
                    .map(start -> Stream.of(start.replace("$n", "" + pages).split(";"))
                            .map(Call::parse)
                            .toList());
            return Combinators.combine(setups, mmaps, starts, calls)
                    .as((setup, mmap, start, rest) -> new RandomLitmus(
                            setup,
                            mmap,
                            pages,
                            Stream.concat(start.stream(), rest.stream()).toList()));
        });
    }

    /** One of some entries, each of which begins with its weight. */
    private static Arbitrary<String> weighted(String[] entries) {
        List<Tuple.Tuple2<Integer, String>> weighted = new ArrayList<>();
        for (String entry : entries) {
            String[] weightAndText = entry.strip().split(" ", 2);
            weighted.add(Tuple.of(Integer.parseInt(weightAndText[0]), weightAndText[1]));
        }
        return Arbitraries.frequency(weighted);
    }

    /** A call of any process, as often on the whole mapping as on a part. The mapping has a second place to move to. */
    private static Arbitrary<Call> call(int pages) {
        Arbitrary<Integer> page = Arbitraries.integers().between(0, pages - 1);
        return Combinators.combine(
                        weighted(CALLS.split("[;\n]")).map(Call::parse),
                        Arbitraries.of(0, 0, 0, 1, 1, 2),
                        Arbitraries.of(true, false),
                        page,
                        page)
                .as((call, mm, isWhole, first, last) -> {
                    int va = isWhole ? 0 : Math.min(first, last);
                    int len = isWhole ? pages : Math.abs(last - first) + 1;
                    return call.with(Arg.MM, mm)
                            .with(Arg.VA, va)
                            .with(Arg.OFF, va)
                            .with(Arg.LEN, call.type() == CallType.RECLAIM ? call.len() : len)
                            .with(Arg.TO, secondPlace(pages) + va + (first > last ? 1 : 0));
                });
    }

    /** All pages of all processes, and the executor's own. */
    private int fullReclaimPages() {
        return Memory.PROCESSES * pages + 256;
    }

    private static int secondPlace(int pages) {
        return 2 * Integer.highestOneBit(2 * pages - 1);
    }

    RandomLitmus withoutReadahead() {
        return new RandomLitmus(setup.with(Arg.READAHEAD, "none"), mmap, pages, calls);
    }

    Litmus parsed() {
        return Litmus.parse("random.litmus", toString());
    }

    /** The calls, and then those that observe and read every page. */
    Program program() {
        // The test range holds both places, and has at least the pages of a full reclaim. Pinned seeds depend on that.
        Call sized = setup.with(Arg.PAGES, Math.max(secondPlace(pages) + pages + 1, fullReclaimPages()));
        List<Call> madeCalls = new ArrayList<>(List.of(mmap.with(Arg.LEN, pages)));
        Memory memory = new Step(madeCalls.get(0)).predictVmas(Memory.initial(sized));
        for (Call written : calls) {
            Call call = followingMoves(written.with(Arg.SWAP, setup.get(Arg.SWAP)), memory);
            boolean isLastExit = call.type() == CallType.EXIT
                    && processes(memory, /* alive= */ true).size() == 1;
            boolean isOnUnusedFile = call.type().takes(Arg.OFF) && !call.type().takes(Arg.VA) && !mmap.has(Arg.MAP);
            Memory after = isLastExit || isOnUnusedFile ? null : new Step(call).predictVmas(memory);
            if (after != null) {
                madeCalls.add(call);
                memory = after;
            }
        }
        List<Call> observers = AnyCalls.onAllPages(memory, Call.of(CallType.OBSERVE));
        return new Program(sized, madeCalls)
                .followedBy(observers)
                .followedBy(AnyCalls.onAllPages(memory, Call.of(CallType.READ)))
                .followedBy(observers);
    }

    /** Gives a call to a process that exists, and lets it follow its first page to the second place. */
    private Call followingMoves(Call written, Memory memory) {
        List<Integer> alive = processes(memory, /* alive= */ true);
        List<Integer> unused = processes(memory, /* alive= */ false);
        Call call = written.with(Arg.MM, alive.get(written.mm() % alive.size()))
                .with(Arg.CHILD, unused.isEmpty() ? 0 : unused.get(0));
        if (call.type() == CallType.RECLAIM && call.has(Arg.WAIT)) {
            call = call.with(Arg.LEN, fullReclaimPages());
        }
        boolean hasMoved = !memory.vma(call.mm(), call.va()).mapped();
        return hasMoved ? call.with(Arg.TO, call.va()).with(Arg.VA, secondPlace(pages) + call.va()) : call;
    }

    private static List<Integer> processes(Memory memory, boolean alive) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(mm -> memory.isAlive(mm) == alive)
                .boxed()
                .toList();
    }

    /** The text of the test. A kernel reads the facts of an unmapped page only if the test names them. */
    @Override
    public String toString() {
        Program program = program();
        StringJoiner text = new StringJoiner("\n", "", "\n").add(program.toString());
        for (int number = 1; number <= program.calls().size(); number++) {
            if (program.calls().get(number - 1).type() == CallType.OBSERVE) {
                text.add("show " + number + ":" + String.join(",", RunOutcome.PAGE_FACTS) + "," + RunOutcome.ORDER);
            }
        }
        return text.toString();
    }
}
