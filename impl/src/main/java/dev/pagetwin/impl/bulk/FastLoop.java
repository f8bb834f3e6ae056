package dev.pagetwin.impl.bulk;

/** The loops of {@link Bulk} that process uniform PTEs without calling the arch hooks. */
public enum FastLoop {
    FORK,
    /** The loop of mprotect that reads only the PTEs. */
    PROTECT,
    /** The loop of mprotect that also reads the flags of each page. */
    PROTECT_BY_PAGE,
    MOVE,
    ZAP
}
