package dev.pagetwin.checker.model.search.pair;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/** The kinds of ids, as numbers. */
final class IdKinds {
    static final int MM = 0;
    static final int VA = 1;
    static final int PAGE = 2;
    static final int SLOT = 3;
    static final int OFFSET = 4;
    static final int DEVICE = 5;

    private static final List<Class<? extends Id>> TYPES =
            List.of(MmId.class, Va.class, Pfn.class, SlotId.class, Offset.class, SwapDeviceId.class);

    private IdKinds() {}

    /** The kind of an id type, or -1. */
    static int of(Class<?> type) {
        return TYPES.indexOf(type);
    }

    /** All ids of a kind. */
    static List<? extends Id> all(int kind, Bounds bounds) {
        return switch (kind) {
            case MM -> bounds.mmIds();
            case VA -> bounds.vaIds();
            case PAGE -> bounds.pfns();
            case SLOT -> bounds.slotIds();
            case OFFSET -> bounds.offsetIds();
            case DEVICE -> bounds.deviceIds();
            default -> throw new IllegalStateException("no kind of id: " + kind);
        };
    }
}
