package dev.pagetwin.checker.jqwik.memory;

import dev.pagetwin.checker.jqwik.memory.MemoryCall.Pointer;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.Memory;
import dev.pagetwin.spec.memory.Memory.Feature;
import dev.pagetwin.spec.memory.Memory.Limits;
import dev.pagetwin.spec.memory.MemorySpecification;
import dev.pagetwin.spec.memory.MemorySpecification.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChain;
import net.jqwik.api.state.ActionChainArbitrary;
import net.jqwik.api.state.Transformer;

/**
 * Draws the calls of the next action of a chain. Most aim at live processes and mapped pages. None has to be valid: the
 * specification says which are refused. The arguments come straight from jqwik's {@link Random}, since to build
 * arbitraries for each state takes longer than the calls.
 */
final class MemoryActions {
    private static final int ACTIONS_IN_A_CHAIN = 40;
    private static final int MAX_PROCESSES = 4;

    /** Chains do not try to fill a RAM of more pages. */
    private static final int SMALL_RAM = 256;

    private record Kind(int weight, Function<MemoryActions, List<MemoryCall>> draw, Feature... needs) {
        boolean suits(SideBySide state) {
            return List.of(needs).stream().allMatch(state::has);
        }
    }

    private static final List<Kind> KINDS = List.of(
            new Kind(4, next -> List.of(next.anyRange().call("mmap", next.prot(), next.tagged()))),
            new Kind(1, next -> List.of(next.range().call("munmap"))),
            new Kind(2, next -> List.of(next.range().call("mprotect", next.prot(), next.tagged()))),
            new Kind(4, next -> List.of(next.mremap()), Feature.MREMAP),
            new Kind(1, next -> List.of(next.range().call("dontNeed"))),
            new Kind(3, next -> List.of(next.range().call("pageOut"))),
            new Kind(2, next -> List.of(MemoryCall.of("fork", next.livePid(), next.childPid())), Feature.FORK),
            new Kind(1, next -> List.of(MemoryCall.of("exit", next.livePid())), Feature.FORK),
            new Kind(2, next -> List.of(next.swaponOrSwapoff()), Feature.SWAP),
            new Kind(4, next -> next.onEachPage("store", next.range())),
            new Kind(2, next -> next.onEachPage("load", next.range())),
            new Kind(3, next -> next.onEachPage("stg", next.range()), Feature.TAGS),
            new Kind(1, next -> next.onEachPage("ldg", next.range()), Feature.TAGS),
            new Kind(1, MemoryActions::mmapAndFill),
            new Kind(2, MemoryActions::badCall));

    private final SideBySide state;
    private final MemorySpecification specification;
    private final Limits limits;
    private final Random random;

    /** The pages of a contpte block, or of a small folio if there are no such blocks. */
    private final int block;

    /** Most mappings begin below this page, so that they meet. So many pages exceed a small RAM. */
    private final int window;

    private MemoryActions(SideBySide state, Random random) {
        this.state = state;
        this.random = random;
        specification = state.specification;
        limits = specification.limits();
        block = state.contPtes > 0 ? state.contPtes : 4;
        long toFillRam = limits.ram() <= SMALL_RAM ? limits.ram() * 3 / 2 : 0;
        window = Math.clamp(Math.max(4L * block, toFillRam), 1, limits.pages());
    }

    static Arbitrary<ActionChain<SideBySide>> chains(Supplier<SideBySide> boot) {
        ActionChainArbitrary<SideBySide> chains = ActionChain.startWith(boot);
        for (Kind kind : KINDS) {
            chains = chains.withAction(kind.weight, new Action.Dependent<>() {
                @Override
                public boolean precondition(SideBySide state) {
                    return kind.suits(state);
                }

                @Override
                public Arbitrary<Transformer<SideBySide>> transformer(SideBySide state) {
                    return Arbitraries.randomValue(random -> {
                        List<MemoryCall> calls = kind.draw.apply(new MemoryActions(state, random));
                        return Transformer.mutate(calls.getFirst().name(), current -> current.run(calls));
                    });
                }
            });
        }
        return chains.withMaxTransformations(ACTIONS_IN_A_CHAIN);
    }

    /** A move by a power of two keeps the alignment of smaller blocks, and an odd distance breaks it. */
    private MemoryCall mremap() {
        Range range = range();
        int powerOfTwo = 1 << random.nextInt(Integer.SIZE - Integer.numberOfLeadingZeros(limits.pages()));
        int distance = oneOf(0, powerOfTwo, range.pages + random.nextInt(2 * block)) * oneOf(1, 1, -1);
        return range.call("mremap", range.page + distance, oneOf(range.pages, length()));
    }

    private MemoryCall swaponOrSwapoff() {
        boolean turnsOff = specification.swapIsOn() != rarely();
        return MemoryCall.of(turnsOff ? "swapoff" : "swapon");
    }

    /** One access to each page. Loads and stores mostly have the right tag. */
    private List<MemoryCall> onEachPage(String name, Range range) {
        int offset = rarely() ? random.nextInt(Memory.PAGE) : oneOf(SideBySide.OFFSETS);
        boolean hasAnyTag = state.has(Feature.TAGS) && (name.equals("stg") || rarely());
        List<MemoryCall> calls = new ArrayList<>();
        for (int number = range.page; number < range.page + range.pages; number++) {
            Page page = specification.pagesOf(range.pid).get(number);
            int rightTag = page == null ? 0 : page.tagAt(offset);
            Pointer pointer = new Pointer(number, offset, hasAnyTag ? random.nextInt(16) : rightTag, 0);
            calls.add(
                    name.equals("store")
                            ? MemoryCall.of(name, range.pid, pointer, (byte) random.nextInt())
                            : MemoryCall.of(name, range.pid, pointer));
        }
        return calls;
    }

    /** Maps many pages and writes to each, which brings memory pressure. */
    private List<MemoryCall> mmapAndFill() {
        int first = random.nextInt(window);
        Range range = new Range(livePid(), first, window - first);
        List<MemoryCall> calls = new ArrayList<>(List.of(range.call("mmap", Prot.RW, tagged())));
        for (int page = first; page < window; page++) {
            calls.add(MemoryCall.of("store", range.pid, new Pointer(page, 0, 0, 0), (byte) random.nextInt()));
        }
        return calls;
    }

    /** An ordinary call in which one argument is replaced by an extreme one. */
    private List<MemoryCall> badCall() {
        Kind kind =
                oneOf(KINDS.stream().filter(candidate -> candidate.suits(state)).toList());
        MemoryCall call = kind.draw.apply(this).getFirst();
        if (call.arguments().isEmpty()) {
            return List.of(call);
        }
        int index = random.nextInt(call.arguments().size());
        // A valid range of the greatest length would fill the specification's map.
        int tooLong = limits.pages() < Integer.MAX_VALUE ? Integer.MAX_VALUE : Integer.MIN_VALUE;
        Object extreme = switch (call.role(index)) {
            case PID -> oneOf(-1, 0, 1, 2, limits.processes() - 1, limits.processes());
            case PAGE -> oneOf(-1, limits.pages() - 1, limits.pages(), Integer.MAX_VALUE);
            case LENGTH -> oneOf(0, -1, tooLong);
            case POINTER -> {
                Pointer pointer = (Pointer) call.arguments().get(index);
                yield oneOf(pointer.at(limits.pages()), pointer.with(1L << 44), pointer.with(9L << 60));
            }
            case OTHER -> call.arguments().get(index);
        };
        return List.of(call.with(index, extreme));
    }

    /** Mostly a range without holes, which may cross VMAs. Half of them try to begin at a block. */
    private Range range() {
        int pid = livePid();
        Map<Integer, Page> pages = specification.pagesOf(pid);
        if (pages.isEmpty() || rarely()) {
            return anyRange();
        }
        int page = oneOf(List.copyOf(pages.keySet()));
        int aligned = page - page % oneOf(1, block);
        int first = pages.containsKey(aligned) ? aligned : page;
        int maxLength = length();
        int length = 1;
        while (length < maxLength && pages.containsKey(first + length)) {
            length++;
        }
        return new Range(pid, first, length);
    }

    private Range anyRange() {
        int page = rarely() ? limits.pages() - 1 - random.nextInt(window) : random.nextInt(window);
        int first = page - page % oneOf(1, block);
        return new Range(livePid(), first, Math.min(length(), limits.pages() - first));
    }

    private int length() {
        return rarely() ? 1 + random.nextInt(window) : oneOf(1, 1, 2, 3, block, block, 2 * block);
    }

    private int livePid() {
        return oneOf(specification.pids());
    }

    private int childPid() {
        return random.nextInt(1, Math.clamp(limits.processes(), 2, MAX_PROCESSES));
    }

    private Prot prot() {
        return oneOf(Prot.RW, Prot.RW, Prot.RW, Prot.RW, Prot.RO, Prot.NONE);
    }

    private boolean tagged() {
        return state.has(Feature.TAGS) && random.nextInt(3) > 0;
    }

    private boolean rarely() {
        return random.nextInt(8) == 0;
    }

    private <T extends Object> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @SafeVarargs
    private <T extends Object> T oneOf(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private record Range(int pid, int page, int pages) {
        MemoryCall call(String name) {
            return MemoryCall.of(name, pid, page, pages);
        }

        MemoryCall call(String name, Object fourth, Object fifth) {
            return MemoryCall.of(name, pid, page, pages, fourth, fifth);
        }
    }
}
