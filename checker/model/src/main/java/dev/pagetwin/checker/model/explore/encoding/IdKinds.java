package dev.pagetwin.checker.model.explore.encoding;

/** The kinds of id that symmetry reduction renumbers. They are ints, because they serve as array indexes. */
public final class IdKinds {
    /** The id of an address space, and so of a process. */
    public static final int MM = 0;

    /** The number of a page frame. */
    public static final int FRAME = 1;

    /** The number of a swap slot. */
    public static final int SLOT = 2;

    /** The number of kinds. */
    static final int COUNT = 3;

    private IdKinds() {}
}
