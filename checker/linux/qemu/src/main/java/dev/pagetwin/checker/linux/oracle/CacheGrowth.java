package dev.pagetwin.checker.linux.oracle;

/** Whether a counter still grows after many runs of the programs that raise it. */
public enum CacheGrowth {
    STOPS,
    CONTINUES,
    /** The kernel has crashed or stalled before the last run. */
    UNKNOWN
}
