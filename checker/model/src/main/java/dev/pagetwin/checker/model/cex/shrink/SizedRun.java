package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of a run together with its <em>bounds</em>, the sizes of its simulated machine. The methods are the edits
 * with which {@link SizeShrinker} moves a failing run to a smaller machine. An edit only proposes a run: the caller
 * checks whether it still fails.
 *
 * <p>An <em>id</em> is an argument that names an object, such as a process, address, frame or slot. The <em>domain</em>
 * of an argument is the list of its legal values on a machine, with null last if the argument may be null.
 *
 * <p>Each step is an {@link Op}. {@code StepEdits.mapArguments(op, f)} returns a copy of a step in which each
 * argument's value is replaced by {@code f(argument, old value)}.
 */
public record SizedRun(Bounds bounds, List<Op> ops) {
    /** Removes the <em>races</em> (actions of another CPU in the middle of a step) from all steps but the last. */
    SizedRun withRaceOnlyInLastStep() {
        List<Op> withoutRaces = ops.stream().map(Raced::without).toList();
        int last = ops.size() - 1;
        // Put the original last step back.
        return new SizedRun(bounds, StepEdits.with(withoutRaces, last, ops.get(last)));
    }

    /**
     * Fits the steps to other bounds. A value that no longer fits becomes the highest value that fits. A step is
     * dropped if one of its arguments has no value left. If the new bounds have no large folios, a large-folio fault
     * becomes an ordinary fault on the folio's first page.
     */
    SizedRun fittedTo(Bounds other) {
        // Caches the domain of each argument on the new machine.
        Map<OpKind.Arg, List<@Nullable Object>> domains = new HashMap<>();
        List<Op> fitted = new ArrayList<>();
        for (Op original : ops) {
            Op op = withoutImpossibleLargeFault(original, other);
            boolean hasValueForEachArgument = true;
            for (OpKind.Arg arg : Ops.kindOf(op).args()) {
                int domainSize =
                        domains.computeIfAbsent(arg, key -> key.domain(other)).size();
                int nonNullValues = domainSize - (arg.nullable() ? 1 : 0);
                hasValueForEachArgument &= nonNullValues > 0;
            }
            if (hasValueForEachArgument) {
                Op clamped = StepEdits.mapArguments(op, (arg, old) -> {
                    Object moved = movedWithTagStorage(old, other);
                    List<@Nullable Object> domain = domains.computeIfAbsent(arg, key -> key.domain(other));
                    return clamp(moved, domain, arg);
                });
                fitted.add(withLengthInRange(clamped, other));
            }
        }
        return new SizedRun(other, fitted);
    }

    /** Turns a large-folio fault into an ordinary write fault, if the bounds have no large folios. */
    private static Op withoutImpossibleLargeFault(Op op, Bounds bounds) {
        if (op instanceof Large.Fault fault && bounds.order() == 0) {
            return new Fault(fault.mm(), fault.va(), /* write= */ true, fault.page());
        }
        return op;
    }

    /** Returns the value if it is in the domain, and otherwise the domain's highest value that is not null. */
    private static @Nullable Object clamp(@Nullable Object value, List<@Nullable Object> domain, OpKind.Arg arg) {
        // Skip the null at the end of the domain, if there is one.
        int highestIndex = domain.size() - (arg.nullable() ? 2 : 1);
        if (value instanceof Id id) {
            // An id's index is its position in the domain.
            return id.index() <= highestIndex ? value : domain.get(highestIndex);
        }
        // Null always fits. So does an Op.Alloc, which says which allocation of the step fails, and does not depend on
        // the machine's size.
        boolean fits = value == null || value instanceof Op.Alloc || domain.contains(value);
        return fits ? value : domain.get(highestIndex);
    }

    /**
     * Adjusts a frame number for a machine whose tag storage starts elsewhere. <em>Tag storage</em> is a range of
     * frames that hold the tags of other pages, and each of {@code bounds.regions()} has such a range. A frame of tag
     * storage keeps its distance from the start of the range. Any other value is returned as it is. Nothing is adjusted
     * unless both machines have exactly one region.
     */
    private @Nullable Object movedWithTagStorage(@Nullable Object value, Bounds other) {
        if (bounds.regions().size() != 1 || other.regions().size() != 1) {
            return value;
        }
        if (value instanceof Pfn frame && bounds.regions().get(0).stores(frame.index())) {
            int oldStart = bounds.regions().get(0).tagStart();
            int newStart = other.regions().get(0).tagStart();
            return frame.plus(newStart - oldStart);
        }
        return value;
    }

    /** Shortens the step's range, if it has one, so that it ends within the address space and the file. */
    private static Op withLengthInRange(Op op, Bounds bounds) {
        // The room is the number of pages from the step's address to the end of the address space, or from its offset
        // to the end of the shmem file, whichever is less. vas() and offsets() are the sizes of those two, in pages.
        int room = bounds.vas();
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.of(op) instanceof Va va) {
                room = Math.min(room, bounds.vas() - va.index());
            }
            if (arg.of(op) instanceof Offset offset) {
                room = Math.min(room, bounds.offsets() - offset.index());
            }
        }
        int longest = room;
        return StepEdits.mapArguments(op, (arg, old) -> {
            boolean isTooLong = isLength(arg) && old instanceof Integer length && length > longest;
            return isTooLong ? longest : old;
        });
    }

    private static boolean isLength(OpKind.Arg arg) {
        return arg.name().equals("len") || arg.name().equals("size");
    }

    /** The run on a synchronous swap device, where a swap-out takes two steps fewer. */
    SizedRun onSynchronousDevice() {
        Profile old = bounds.profile();
        Profile synchronous =
                new Profile(old.save(), old.slotCache(), Profile.Device.SYNC, old.scrub(), old.claim(), old.cpu());
        return new SizedRun(bounds.withProfile(synchronous), ops);
    }

    /** The run without large folios. Every address moves to the first page of its folio. */
    SizedRun withFoliosAsPages() {
        int pagesPerFolio = 1 << bounds.order();
        int folioAlignmentMask = ~(pagesPerFolio - 1);
        return renumbered(Va.class, index -> index & folioAlignmentMask).fittedTo(bounds.withOrder(0));
    }

    /**
     * The run with contpte blocks and folios of half the size. {@link #halvedIndex} shows where addresses, frames and
     * slots move.
     */
    SizedRun withHalvedBlocks() {
        int order = Math.max(1, bounds.order() - 1);
        // cont() is the number of PTEs in a contpte block.
        Bounds smaller = bounds.withCont(bounds.cont() / 2).withOrder(order);
        List<Op> scaled = ops.stream()
                .map(op -> StepEdits.mapArguments(op, (arg, old) -> halvedArgument(op, arg, old)))
                .toList();
        return new SizedRun(bounds, scaled).fittedTo(smaller);
    }

    /** The value of one argument of a step, on the machine with halved blocks. */
    private @Nullable Object halvedArgument(Op op, OpKind.Arg arg, @Nullable Object value) {
        if (value instanceof Id id && (id instanceof Va || id instanceof Pfn || id instanceof SlotId)) {
            return RenumberingPasses.withIndex(id, halvedIndex(id.index()));
        }
        if (value instanceof Integer order && arg.name().equals("order")) {
            return Math.max(1, order - 1);
        }
        if (value instanceof Integer length && isLength(arg)) {
            // A length is halved by moving both ends of its range, which starts at the step's first address.
            int start = StepEdits.idsUsedBy(List.of(op)).stream()
                    .filter(Va.class::isInstance)
                    .mapToInt(Id::index)
                    .findFirst()
                    .orElse(0);
            return Math.max(1, halvedIndex(start + length) - halvedIndex(start));
        }
        return value;
    }

    /**
     * Maps an address, frame or slot to its index once blocks are half as long. An index near either end of its block
     * keeps its distance to that end. The other indices all move to the middle of the new block. For a block of 8, the
     * offsets 0 to 7 become 0, 1, 2, 2, 2, 2, 2, 3.
     */
    private int halvedIndex(int index) {
        int oldSize = bounds.cont();
        int newSize = oldSize / 2;
        int newMiddle = oldSize / 4;
        int blockNumber = index / oldSize;
        int offset = index % oldSize;
        boolean isInLowerHalf = offset < newSize;
        int newOffset = isInLowerHalf ? Math.min(offset, newMiddle) : Math.max(offset - newSize, newMiddle);
        return blockNumber * newSize + newOffset;
    }

    /**
     * Renumbers the ids of one type so that no unused group lies between them. A <em>group</em> is an aligned range of
     * {@code groupSize} ids. Groups move as a whole, which keeps folios together: with groups of 2, the addresses 4, 5
     * and 11 become 0, 1 and 3.
     */
    SizedRun withIdsCompacted(Class<? extends Id> type, int groupSize) {
        int[] usedGroups = indices(type)
                .map(index -> index / groupSize)
                .distinct()
                .sorted()
                .toArray();
        return renumbered(type, index -> {
            // A group's new number is its position among the groups in use.
            int newGroup = Arrays.binarySearch(usedGroups, index / groupSize);
            return newGroup * groupSize + index % groupSize;
        });
    }

    /**
     * Moves all ids of one type down by the same multiple of {@code groupSize}. That keeps their distances and their
     * alignment.
     */
    SizedRun withIdsShiftedDown(Class<? extends Id> type, int groupSize) {
        // The lowest index in use, rounded down to the start of its group.
        int lowest = indices(type).min().orElse(0) / groupSize * groupSize;
        return renumbered(type, index -> index - lowest);
    }

    private IntStream indices(Class<? extends Id> type) {
        return StepEdits.idsUsedBy(ops).stream().filter(type::isInstance).mapToInt(Id::index);
    }

    private SizedRun renumbered(Class<? extends Id> type, IntUnaryOperator newIndex) {
        List<Op> renumbered = new ArrayList<>();
        for (Op op : ops) {
            renumbered.add(StepEdits.mapArguments(op, (arg, old) -> {
                if (old instanceof Id id && type.isInstance(id)) {
                    return RenumberingPasses.withIndex(id, newIndex.applyAsInt(id.index()));
                }
                return old;
            }));
        }
        return new SizedRun(bounds, List.copyOf(renumbered));
    }
}
