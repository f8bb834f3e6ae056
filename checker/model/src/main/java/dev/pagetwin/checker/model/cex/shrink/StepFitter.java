package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Fault;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.large.Large;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.tagstorage.Region;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Moves steps to a smaller machine. A value that no longer fits becomes the highest that does. */
final class StepFitter {
    private final Bounds oldBounds;
    private final Bounds newBounds;

    private final Map<OpKind.Arg, List<@Nullable Object>> newDomains = new HashMap<>();

    private StepFitter(Bounds oldBounds, Bounds newBounds) {
        this.oldBounds = oldBounds;
        this.newBounds = newBounds;
    }

    /** A step is dropped if one of its arguments has no legal value there. */
    static SizedRun fit(SizedRun run, Bounds newBounds) {
        return new SizedRun(newBounds, new StepFitter(run.bounds(), newBounds).fitSteps(run.ops()));
    }

    private List<Op> fitSteps(List<Op> ops) {
        List<Op> fitted = new ArrayList<>();
        for (Op original : ops) {
            Op op = withoutImpossibleLargeFault(original);
            if (hasValueForEachArgument(op)) {
                Op clamped = StepEdits.mapArguments(op, (arg, old) -> clamp(arg, relocatedIfTagPage(old)));
                fitted.add(withLengthAtMost(clamped, longestRange(clamped)));
            }
        }
        return fitted;
    }

    private Op withoutImpossibleLargeFault(Op op) {
        boolean hasLargeFolios = newBounds.order() != 0;
        if (op instanceof Large.Fault fault && !hasLargeFolios) {
            return new Fault(fault.mm(), fault.va(), /* write= */ true, fault.page());
        }
        return op;
    }

    private boolean hasValueForEachArgument(Op op) {
        return Ops.kindOf(op).args().stream().allMatch(arg -> countNonNullValues(arg) > 0);
    }

    private int countNonNullValues(OpKind.Arg arg) {
        return newDomain(arg).size() - (arg.nullable() ? 1 : 0);
    }

    private List<@Nullable Object> newDomain(OpKind.Arg arg) {
        return newDomains.computeIfAbsent(arg, key -> key.domain(newBounds));
    }

    private @Nullable Object clamp(OpKind.Arg arg, @Nullable Object value) {
        List<@Nullable Object> domain = newDomain(arg);
        int highestIndex = countNonNullValues(arg) - 1;
        if (value instanceof Id id) {
            // The domain of an id is simply [slot 0, slot 1, ...], so there is no need to search it.
            return id.index() <= highestIndex ? value : domain.get(highestIndex);
        }
        // Null always fits. So does an Op.Alloc, which says which allocation of the step fails, and does not depend on
        // the machine's size.
        boolean fits = value == null || value instanceof Op.Alloc || domain.contains(value);
        return fits ? value : domain.get(highestIndex);
    }

    /** A frame that holds tags must remain one: if those frames move from 32 to 8, frame 33 becomes 9. */
    private @Nullable Object relocatedIfTagPage(@Nullable Object value) {
        if (oldBounds.regions().size() != 1 || newBounds.regions().size() != 1) {
            return value;
        }
        Region oldRegion = oldBounds.regions().get(0);
        Region newRegion = newBounds.regions().get(0);
        if (value instanceof Pfn frame && oldRegion.stores(frame.index())) {
            return frame.plus(newRegion.tagStart() - oldRegion.tagStart());
        }
        return value;
    }

    /** How many pages the step's range may have, so that it ends within the address space and the shmem file. */
    private int longestRange(Op op) {
        int addressSpacePages = newBounds.vas();
        int filePages = newBounds.offsets();
        int longest = addressSpacePages;
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.of(op) instanceof Va va) {
                longest = Math.min(longest, addressSpacePages - va.index());
            }
            if (arg.of(op) instanceof Offset offset) {
                longest = Math.min(longest, filePages - offset.index());
            }
        }
        return longest;
    }

    private static Op withLengthAtMost(Op op, int longest) {
        return StepEdits.mapArguments(op, (arg, old) -> {
            boolean isTooLong = isLength(arg) && old instanceof Integer length && length > longest;
            return isTooLong ? longest : old;
        });
    }

    static boolean isLength(OpKind.Arg arg) {
        return arg.name().equals("len") || arg.name().equals("size");
    }
}
