package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A swap slot. The slots of all swap devices are numbered in one sequence. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record SlotId(int index) implements Id {
    /** The most swap slots. Their numbers do not fit in 16 bits. */
    public static final int MAX = 1 << 17;

    private static final Universe<SlotId> ALL = new Universe<>(MAX, SlotId::new);

    /** The id with this number. */
    public static SlotId of(int index) {
        return ALL.of(index);
    }

    /** The first {@code count} ids, in order. */
    public static List<SlotId> first(int count) {
        return ALL.first(count);
    }

    /** The slot {@code slots} slots after this one. */
    public SlotId plus(int slots) {
        return of(index + slots);
    }

    @Override
    public String toString() {
        return "s" + index;
    }

    /** Written out for the same reason as {@link Pfn#equals}. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SlotId id && id.index == index;
    }

    @Override
    public int hashCode() {
        return index;
    }
}
