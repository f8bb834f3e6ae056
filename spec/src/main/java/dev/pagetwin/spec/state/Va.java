package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A virtual page number within an address space. The order of the numbers is the order of the addresses. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Va(int index) implements Id {
    /** The most virtual pages of an address space. */
    public static final int MAX = 4096;

    private static final Universe<Va> ALL = new Universe<>(MAX, Va::new);

    /** The id with this number. */
    public static Va of(int index) {
        return ALL.of(index);
    }

    /** The first {@code count} ids, in order. */
    public static List<Va> first(int count) {
        return ALL.first(count);
    }

    /** The page {@code pages} pages after this one. */
    public Va plus(int pages) {
        return of(index + pages);
    }

    @Override
    public String toString() {
        return "v" + index;
    }

    /** Whether this page is one of {@code len} that begin at {@code first}. */
    public boolean isIn(Va first, int len) {
        return index >= first.index && index < first.index + len;
    }

    /** Whether this page lies from {@code first} to {@code last}, inclusive. */
    public boolean isBetween(Va first, Va last) {
        return index >= first.index && index <= last.index;
    }

    /** Written out for the same reason as {@link Pfn#equals}. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Va id && id.index == index;
    }

    @Override
    public int hashCode() {
        return index;
    }
}
