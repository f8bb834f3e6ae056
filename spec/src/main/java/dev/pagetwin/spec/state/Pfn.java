package dev.pagetwin.spec.state;

import java.util.List;

/** A page frame number. */
public record Pfn(int index) implements Id {
    private static final Universe<Pfn> ALL = new Universe<>(1024, Pfn::new);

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
}
