package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.Locale;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The sizes of the model machine. {@link InferredBounds} chooses their values for a file of hand-written steps. */
enum MachineSize {
    /** The number of processes. */
    MMS,
    /** The number of virtual pages of each process. */
    VAS,
    /** The number of page frames. */
    PAGES,
    /** The number of swap slots. */
    SLOTS,
    /** The number of swap devices. */
    DEVICES,
    /** The number of granules in a page. A granule is the piece of memory that has one tag. */
    GRANULES,
    /** The number of pages in the shmem file. */
    OFFSETS,
    /** The number of distinct values of a tag. */
    TAGS,
    /** The number of distinct values of a page's data. */
    DATA,
    /** The largest folio order. */
    ORDER,
    /** The number of PTEs in a contpte block. */
    CONT;

    /** The name of this size on a {@code bounds} line, such as {@code pages} in {@code pages=4}. */
    String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * The size that limits the values of an operation's argument; null if no size does. For example, {@code slot=s2} is
     * valid only if {@link #SLOTS} is at least 3.
     */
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
