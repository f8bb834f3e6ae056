package dev.pagetwin.checker.jqwik;

import static net.jqwik.api.Combinators.combine;

import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.swap.Swapon;
import dev.pagetwin.spec.op.vma.Mmap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple2;
import net.jqwik.api.state.Action;
import net.jqwik.api.state.ActionChainArbitrary;
import net.jqwik.api.state.Transformer;

/**
 * The actions that make a whole call, such as munmap, on a range of pages. They test the implementation's fast loops,
 * which handle many PTEs at once. The specification makes the same {@link Bulk} call one PTE at a time, and a
 * {@link Twin} compares the two.
 */
final class RangeActions {
    private static final Arbitrary<Integer> LENGTHS = Arbitraries.of(1, 2, 3, 4, 6, 8, 12);
    private static final Arbitrary<Boolean> MOSTLY_TAGGED = Arbitraries.of(true, true, false);
    private static final Arbitrary<Prot> MOSTLY_WRITABLE =
            Arbitraries.frequency(Tuple.of(4, Prot.RW), Tuple.of(1, Prot.RO), Tuple.of(1, Prot.NONE));

    /**
     * The weight of a range in which the call has something to do at every page, such as a PTE for munmap to clear. A
     * range with nothing to do at its first page has the weight 1.
     */
    private static final int WEIGHT_OF_USEFUL_RANGE = 100;

    /**
     * The weight of a range in which the call has something to do at the first page, but perhaps not at later pages.
     */
    private static final int WEIGHT_OF_OVERLONG_RANGE = 40;

    private final Bounds bounds;
    private final Function<Op, Transformer<Twin>> asTransformer;

    private record Range(MmId mm, Va va, int len) {
        Range cutTo(int maxLen) {
            return new Range(mm, va, Math.min(len, maxLen));
        }
    }

    RangeActions(Bounds bounds, Function<Op, Transformer<Twin>> asTransformer) {
        this.bounds = bounds;
        this.asTransformer = asTransformer;
    }

    /** The weights are relative to those in {@link MmActions#chains}. */
    ActionChainArbitrary<Twin> addTo(ActionChainArbitrary<Twin> chains) {
        return chains.withAction(25, actionDrawing(this::mmap))
                .withAction(40, actionDrawing(this::populate))
                .withAction(30, actionDrawing(this::setTags))
                .withAction(40, actionDrawing(this::swapOut))
                .withAction(25, actionDrawing(this::swapIn))
                .withAction(8, actionDrawing(this::swapoff))
                .withAction(16, actionDrawing(this::swapon))
                .withAction(18, actionDrawing(this::fork))
                .withAction(18, actionDrawing(this::mremap))
                .withAction(18, actionDrawing(this::mprotect))
                .withAction(10, actionDrawing(this::munmap))
                .withAction(5, actionDrawing(this::exit));
    }

    /** jqwik does not shrink the call's arguments. */
    private Action.Dependent<Twin> actionDrawing(Function<Machine, Arbitrary<Op>> calls) {
        return twin -> calls.apply(twin.machine()).map(asTransformer).dontShrink();
    }

    // ---- The calls

    private Arbitrary<Op> mmap(Machine m) {
        return combine(ranges(m, at -> !hasVma(m, at)), MOSTLY_TAGGED)
                .as((range, mte) -> new Mmap(range.mm(), range.va(), range.len(), Prot.RW, mte));
    }

    private Arbitrary<Op> populate(Machine m) {
        // The call takes consecutive frames, so shorten the range if it would run past the machine's last frame.
        return combine(ranges(m, at -> hasVma(m, at) && !hasPte(m, at)), frames(m), numbersBelow(bounds.data()))
                .as((range, firstFrame, data) -> {
                    int len = Math.min(range.len(), bounds.pages() - firstFrame.index());
                    return new Bulk.Populate(range.mm(), range.va(), len, firstFrame, data);
                });
    }

    /**
     * Sets the tags of present pages as a heap allocator would, with one or two objects in a page, or one for each
     * granule.
     */
    private Arbitrary<Op> setTags(Machine m) {
        Arbitrary<Integer> objects = Arbitraries.of(1, Math.min(2, bounds.granules()), bounds.granules());
        return combine(ranges(m, at -> isPresent(m, at) && isTaggable(m, at)), objects, numbersBelow(bounds.tags()))
                .as((range, count, tag) -> new Bulk.SetTags(range.mm(), range.va(), range.len(), count, tag));
    }

    private Arbitrary<Op> swapOut(Machine m) {
        return combine(ranges(m, at -> isPresent(m, at)), mostlyFirst(bounds.slotIds()))
                .as((range, slot) -> new Bulk.SwapOut(range.mm(), range.va(), range.len(), slot));
    }

    private Arbitrary<Op> swapIn(Machine m) {
        return combine(ranges(m, at -> isSwappedOut(m, at)), frames(m))
                .as((range, page) -> new Bulk.SwapIn(range.mm(), range.va(), range.len(), page));
    }

    private Arbitrary<Op> swapon(Machine m) {
        return Arbitraries.of(bounds.deviceIds()).map(Swapon::new);
    }

    private Arbitrary<Op> swapoff(Machine m) {
        return combine(Arbitraries.of(bounds.deviceIds()), frames(m)).as(Bulk.Swapoff::new);
    }

    private Arbitrary<Op> fork(Machine m) {
        return combine(processes(m::alive), processes(mm -> !m.alive(mm))).as(Bulk.Fork::new);
    }

    private Arbitrary<Op> exit(Machine m) {
        return processes(m::alive).map(Bulk.Exit::new);
    }

    /** The range keeps its size, shrinks or grows. Without a destination it stays in place. */
    private Arbitrary<Op> mremap(Machine m) {
        Arbitrary<Integer> growth = Arbitraries.of(0, 0, 1, -1, -2);
        // "to" is drawn from the addresses and one extra value, which stands for no destination.
        return combine(ranges(m, at -> hasPte(m, at)), growth, numbersBelow(bounds.vas() + 1))
                .as((range, extra, to) -> {
                    int newSize = Math.clamp(range.len() + extra, 1, bounds.vas());
                    Va destination = to < bounds.vas() ? Va.of(to) : null;
                    return new Bulk.Mremap(range.mm(), range.va(), range.len(), newSize, destination);
                });
    }

    private Arbitrary<Op> mprotect(Machine m) {
        return combine(ranges(m, at -> hasPte(m, at)), MOSTLY_WRITABLE, MOSTLY_TAGGED)
                .as((range, prot, mte) -> new Bulk.Mprotect(range.mm(), range.va(), range.len(), prot, mte));
    }

    private Arbitrary<Op> munmap(Machine m) {
        return ranges(m, at -> hasPte(m, at)).map(range -> new Bulk.Munmap(range.mm(), range.va(), range.len()));
    }

    // ---- Their arguments

    /**
     * Most ranges cover only addresses at which the call has work to do. Some ranges go on beyond those addresses, so
     * that a fast loop meets a PTE at which it must stop. A few ranges lie anywhere.
     */
    private Arbitrary<Range> ranges(Machine m, Predicate<Address> hasWork) {
        List<Tuple2<Integer, Range>> longestRanges = new ArrayList<>();
        for (MmId mm : bounds.mmIds()) {
            for (Va va : bounds.vaIds()) {
                Range toTheEnd = new Range(mm, va, bounds.vas() - va.index());
                int usefulPages = m.alive(mm) ? leadingPages(toTheEnd, hasWork) : 0;
                if (usefulPages > 0) {
                    longestRanges.add(Tuple.of(WEIGHT_OF_USEFUL_RANGE, new Range(mm, va, usefulPages)));
                    longestRanges.add(Tuple.of(WEIGHT_OF_OVERLONG_RANGE, toTheEnd));
                } else {
                    longestRanges.add(Tuple.of(1, toTheEnd));
                }
            }
        }
        return combine(Arbitraries.frequency(longestRanges), LENGTHS).as(Range::cutTo);
    }

    private static int leadingPages(Range range, Predicate<Address> condition) {
        int pages = 0;
        while (pages < range.len()
                && condition.test(new Address(range.mm(), range.va().plus(pages)))) {
            pages++;
        }
        return pages;
    }

    private Arbitrary<MmId> processes(Predicate<MmId> wanted) {
        List<MmId> matching = bounds.mmIds().stream().filter(wanted).toList();
        return Arbitraries.of(matching.isEmpty() ? bounds.mmIds() : matching);
    }

    private Arbitrary<Pfn> frames(Machine m) {
        List<Pfn> free = bounds.pfns().stream().filter(m::free).toList();
        return mostlyFirst(free.isEmpty() ? bounds.pfns() : free);
    }

    /**
     * Draws the first id half of the time, and otherwise any id. The first frame or slot is thus often reused while it
     * still holds the tags of its last owner.
     */
    private static <T> Arbitrary<T> mostlyFirst(List<T> ids) {
        return numbersBelow(2 * ids.size()).map(index -> ids.get(index < ids.size() ? index : 0));
    }

    private static Arbitrary<Integer> numbersBelow(int count) {
        return MmArbitraries.uniformBetween(0, count - 1);
    }

    private static boolean hasVma(Machine m, Address at) {
        return m.mm(at.mm()).vmas().has(at.va());
    }

    private static boolean isTaggable(Machine m, Address at) {
        return hasVma(m, at) && m.mm(at.mm()).vmas().at(at.va()).mte();
    }

    private static boolean hasPte(Machine m, Address at) {
        return m.mm(at.mm()).ptes().has(at.va());
    }

    private static boolean isSwappedOut(Machine m, Address at) {
        return m.mm(at.mm()).swap(at.va()) != null;
    }

    private static boolean isPresent(Machine m, Address at) {
        return m.mm(at.mm()).present(at.va()) != null;
    }
}
