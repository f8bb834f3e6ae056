package dev.pagetwin.spec.state;

import java.util.List;

/** A swap slot: the offset of a swap entry. */
public record SlotId(int index) implements Id {
    private static final Universe<SlotId> ALL = new Universe<>(1024, SlotId::new);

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
}
