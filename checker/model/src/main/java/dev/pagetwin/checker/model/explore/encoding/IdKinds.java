package dev.pagetwin.checker.model.explore.encoding;

/** The kinds of id that symmetry reduction renumbers. They are ints, because they serve as array indexes. */
public final class IdKinds {
    public static final int MM = 0;

    public static final int FRAME = 1;

    public static final int SLOT = 2;

    static final int COUNT = 3;

    private IdKinds() {}
}
