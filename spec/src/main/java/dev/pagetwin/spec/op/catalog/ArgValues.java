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
 * Lists the values that an argument of an operation can take within some bounds. An operation is a record, and an
 * argument is one of its components. The type of the component decides, and for an {@code int} its name.
 */
final class ArgValues {
    private ArgValues() {}

    static List<? extends Object> of(Class<?> type, String name, Bounds bounds) {
        if (Id.class.isAssignableFrom(type)) {
            return ids(type, name, bounds);
        }
        if (type == boolean.class) {
            // Below order 3, an uneven split gives the same folios as an even one.
            return name.equals("uneven") && bounds.order() < 3 ? List.of(false) : List.of(false, true);
        }
        if (type == Op.Alloc.class) {
            // How many allocations a step makes depends on the design. A search that counts them tries each.
            return List.of(Op.Alloc.OK, Op.Alloc.FAILS);
        }
        Object[] constants = type.getEnumConstants();
        if (constants != null) {
            return Arrays.asList(constants);
        }
        return switch (name) {
            case "len", "size" -> IntStream.rangeClosed(1, bounds.vas()).boxed().toList();
            case "order" -> IntStream.rangeClosed(1, bounds.order()).boxed().toList();
            // The order after a split. Anonymous folios of order 1 do not exist.
            case "into" ->
                IntStream.range(0, Math.max(1, bounds.order()))
                        .filter(order -> order != 1)
                        .boxed()
                        .toList();
            case "granule" -> IntStream.range(0, bounds.granules()).boxed().toList();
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
