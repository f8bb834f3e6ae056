package dev.pagetwin.spec.op.catalog;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Lists the values that an argument of an operation can take, so that a search can try them all. The values follow from
 * the argument's type, or from its name if it is an {@code int}.
 */
final class ArgValues {
    private ArgValues() {}

    static List<? extends Object> of(Class<?> type, String name, Bounds bounds) {
        if (Id.class.isAssignableFrom(type)) {
            return ids(type, name, bounds);
        }
        if (type == boolean.class) {
            // An uneven split halves a folio repeatedly, instead of cutting it into equal pieces. The two kinds of
            // split differ only for folios of order 3 or more.
            boolean makesNoDifference = name.equals("uneven") && bounds.order() < 3;
            return makesNoDifference ? List.of(false) : List.of(false, true);
        }
        if (type == Op.Alloc.class) {
            // Either no allocation of the step fails, or all do. The cases in between are not listed, because the
            // number of allocations depends on the code under test. A search that wants them counts the allocations.
            return List.of(Op.Alloc.OK, Op.Alloc.FAILS);
        }
        Object[] constants = type.getEnumConstants();
        if (constants != null) {
            return Arrays.asList(constants);
        }
        return switch (name) {
            case "len", "size" -> IntStream.rangeClosed(1, bounds.vas()).boxed().toList();
            case "order" -> IntStream.rangeClosed(1, bounds.order()).boxed().toList();
            // The order after a split. Linux has no anonymous folios of order 1.
            case "into" ->
                IntStream.range(0, Math.max(1, bounds.order()))
                        .filter(order -> order != 1)
                        .boxed()
                        .toList();
            case "granule" -> IntStream.range(0, bounds.granules()).boxed().toList();
            // The number of heap objects in a page. Each has at least one granule.
            case "objects" ->
                IntStream.rangeClosed(1, bounds.granules()).boxed().toList();
            case "tag" -> IntStream.range(0, bounds.tags()).boxed().toList();
            case "data" -> IntStream.range(0, bounds.data()).boxed().toList();
            default -> throw new IllegalStateException("no domain for " + name);
        };
    }

    private static List<? extends Id> ids(Class<?> type, String name, Bounds bounds) {
        if (type == MmId.class) {
            return bounds.mmIds();
        }
        if (type == Va.class) {
            return bounds.vaIds();
        }
        if (type == Pfn.class) {
            return bounds.pfns();
        }
        if (type == SlotId.class) {
            return bounds.slotIds();
        }
        if (type == Offset.class) {
            return bounds.offsetIds();
        }
        if (type == SwapDeviceId.class) {
            return bounds.deviceIds();
        }
        throw new IllegalStateException("no ids for " + name);
    }
}
