package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The sizes of the machine that {@link InferredBounds} chooses. */
enum MachineSize {
    MMS,
    /** The number of virtual pages of each process. */
    VAS,
    PAGES,
    SLOTS,
    DEVICES,
    GRANULES,
    /** The number of pages in the shmem file. */
    OFFSETS,
    /** The number of distinct values of a tag. */
    TAGS,
    /** The number of distinct values of a page's data. */
    DATA,
    ORDER,
    /** The number of PTEs in a contpte block. */
    CONT;

    String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The size that limits an argument's values, or null. */
    static @Nullable MachineSize limiting(OpKind.Arg arg) {
        return switch (arg.name()) {
            case "mm", "child" -> MMS;
            case "off" -> OFFSETS;
            case "slot" -> SLOTS;
            case "device" -> DEVICES;
            case "granule" -> GRANULES;
            case "tag" -> TAGS;
            case "data" -> DATA;
            case "order" -> ORDER;
            default -> limitingType(arg.type());
        };
    }

    /** Arguments that are frames or addresses have various names, so they are recognised by their type. */
    private static @Nullable MachineSize limitingType(Class<?> argumentType) {
        if (argumentType == Pfn.class) {
            return PAGES;
        }
        return argumentType == Va.class ? VAS : null;
    }
}
