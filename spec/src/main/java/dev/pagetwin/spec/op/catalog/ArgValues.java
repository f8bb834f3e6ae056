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

/** The values of an operation's argument within some bounds, by its type and name. */
final class ArgValues {
    private ArgValues() {}

    static List<? extends Object> of(Class<?> type, String name, Bounds b) {
        if (Id.class.isAssignableFrom(type)) {
            return ids(type, name, b);
        }
        if (type == boolean.class) {
            return name.equals("uneven") && b.order() < 3 ? List.of(false) : List.of(false, true);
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
            case "len", "size" -> IntStream.rangeClosed(1, b.vas()).boxed().toList();
            case "order" -> IntStream.rangeClosed(1, b.order()).boxed().toList();
            case "into" ->
                IntStream.range(0, Math.max(1, b.order()))
                        .filter(order -> order != 1)
                        .boxed()
                        .toList();
            case "granule" -> IntStream.range(0, b.granules()).boxed().toList();
            case "objects" -> IntStream.rangeClosed(1, b.granules()).boxed().toList();
            case "tag" -> IntStream.range(0, b.tags()).boxed().toList();
            case "data" -> IntStream.range(0, b.data()).boxed().toList();
            default -> throw new IllegalStateException("no domain for " + name);
        };
    }

    private static List<? extends Id> ids(Class<?> type, String name, Bounds b) {
        if (type == MmId.class) {
            return b.mmIds();
        }
        if (type == Va.class) {
            return b.vaIds();
        }
        if (type == Pfn.class) {
            return b.pfns();
        }
        if (type == SlotId.class) {
            return b.slotIds();
        }
        if (type == Offset.class) {
            return b.offsetIds();
        }
        if (type == SwapDeviceId.class) {
            return b.deviceIds();
        }
        throw new IllegalStateException("no ids for " + name);
    }
}
