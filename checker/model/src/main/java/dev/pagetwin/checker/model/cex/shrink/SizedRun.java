package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/** Steps and their bounds. An edit only proposes a run: the caller checks whether it still fails. */
public record SizedRun(Bounds bounds, List<Op> ops) {
    SizedRun withRaceOnlyInLastStep() {
        List<Op> withoutRaces = ops.stream().map(Raced::withoutRace).toList();
        int last = ops.size() - 1;
        return new SizedRun(bounds, StepEdits.with(withoutRaces, last, ops.get(last)));
    }

    SizedRun onSynchronousDevice() {
        Profile old = bounds.profile();
        Profile synchronous =
                new Profile(old.save(), old.slotCache(), Profile.Device.SYNC, old.scrub(), old.claim(), old.cpu());
        return new SizedRun(bounds.withProfile(synchronous), ops);
    }

    /** Every address moves to the first page of its folio. */
    SizedRun withFoliosAsPages() {
        int pagesPerFolio = 1 << bounds.order();
        SizedRun aligned = renumbered(Va.class, index -> roundDown(index, pagesPerFolio));
        return StepFitter.fit(aligned, bounds.withOrder(0));
    }

    /** Aligned groups keep folios together. With groups of 2, the addresses 4, 5 and 11 become 0, 1 and 3. */
    SizedRun withIdsCompacted(Class<? extends Id> type, int groupSize) {
        int[] usedGroups = indices(type)
                .map(index -> index / groupSize)
                .distinct()
                .sorted()
                .toArray();
        return renumbered(type, index -> {
            int newGroup = Arrays.binarySearch(usedGroups, index / groupSize);
            return newGroup * groupSize + index % groupSize;
        });
    }

    /** Keeps distances and alignment. With groups of 2, the addresses 5 and 11 become 1 and 7. */
    SizedRun withIdsShiftedDown(Class<? extends Id> type, int groupSize) {
        int distance = roundDown(indices(type).min().orElse(0), groupSize);
        return renumbered(type, index -> index - distance);
    }

    private static int roundDown(int index, int multiple) {
        return index / multiple * multiple;
    }

    private IntStream indices(Class<? extends Id> type) {
        return StepEdits.idsUsedBy(ops).stream().filter(type::isInstance).mapToInt(Id::index);
    }

    private SizedRun renumbered(Class<? extends Id> type, IntUnaryOperator newIndex) {
        List<Op> renumbered = new ArrayList<>();
        for (Op op : ops) {
            renumbered.add(StepEdits.mapArguments(op, (_, old) -> {
                if (old instanceof Id id && type.isInstance(id)) {
                    return RenumberingPasses.withIndex(id, newIndex.applyAsInt(id.index()));
                }
                return old;
            }));
        }
        return new SizedRun(bounds, List.copyOf(renumbered));
    }
}
