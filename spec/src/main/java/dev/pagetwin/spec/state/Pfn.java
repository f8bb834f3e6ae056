package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A page frame number. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Pfn(int index) implements Id {
    /** The most page frames. */
    public static final int MAX = 8192;

    private static final Universe<Pfn> ALL = new Universe<>(MAX, Pfn::new);

    /** The id with this number. */
    public static Pfn of(int index) {
        return ALL.of(index);
    }

    /** The first {@code count} ids, in order. */
    public static List<Pfn> first(int count) {
        return ALL.first(count);
    }

    /** The page {@code pages} pages after this one. */
    public Pfn plus(int pages) {
        return of(index + pages);
    }

    @Override
    public String toString() {
        return "p" + index;
    }

    /**
     * Page table scans call this for each PTE, and a record's generated method is slow until the JIT has compiled it.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Pfn id && id.index == index;
    }

    @Override
    public int hashCode() {
        return index;
    }
}
