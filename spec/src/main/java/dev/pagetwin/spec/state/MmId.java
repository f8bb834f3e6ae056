package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/** An address space ({@code struct mm_struct}). */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record MmId(int index) implements Id {
    /** Address spaces are named A to Z. */
    private static final int MAX = 26;

    private static final Universe<MmId> ALL = new Universe<>(MAX, MmId::new);

    /** The id with this number. */
    public static MmId of(int index) {
        return ALL.of(index);
    }

    /** The first {@code count} ids, in order. */
    public static List<MmId> first(int count) {
        return ALL.first(count);
    }

    @Override
    public String toString() {
        return String.valueOf((char) ('A' + index));
    }

    /** Written out for the same reason as {@link Pfn#equals}. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MmId id && id.index == index;
    }

    @Override
    public int hashCode() {
        return index;
    }
}
