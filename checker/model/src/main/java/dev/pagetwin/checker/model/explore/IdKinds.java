package dev.pagetwin.checker.model.explore;

/** The kinds of id that symmetry reduction renumbers. */
final class IdKinds {
    static final int MM = 0;
    static final int PAGE = 1;
    static final int SLOT = 2;

    private IdKinds() {}
}
