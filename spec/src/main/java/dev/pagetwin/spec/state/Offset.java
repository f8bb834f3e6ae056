package dev.pagetwin.spec.state;

import java.util.List;
import org.apiguardian.api.API;

/** A page of the shmem file ({@code pgoff}). */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Offset(int index) implements Id {
    /** The most pages of the file. */
    private static final int MAX = 1024;

    private static final Universe<Offset> ALL = new Universe<>(MAX, Offset::new);

    /** The id with this number. */
    public static Offset of(int index) {
        return ALL.of(index);
    }

    /** The first {@code count} ids, in order. */
    public static List<Offset> first(int count) {
        return ALL.first(count);
    }

    /** The offset {@code pages} pages after this one. */
    public Offset plus(int pages) {
        return of(index + pages);
    }

    @Override
    public String toString() {
        return "o" + index;
    }
}
