package dev.pagetwin.spec.monitor;

import java.util.List;

/** The list of all monitors. */
public final class Monitors {
    /** All monitors, in the order of reports. */
    public static final List<Monitor> ALL = List.of(
            TagMonitors.FLAG_AFTER_TAGS,
            TlbMonitors.BREAK_BEFORE_MAKE,
            TlbMonitors.NO_STALE_TRANSLATION,
            TlbMonitors.BLOCK_FLUSHED_BEFORE_SET,
            TlbMonitors.DIRTY_FOR_HARDWARE,
            TlbMonitors.CONTPTE_BLOCK_IS_WHOLE,
            TlbMonitors.CONTPTE_BLOCK_IS_ALIGNED,
            TlbMonitors.CONTPTE_BLOCK_IS_UNIFORM,
            TlbMonitors.CONTPTE_BLOCK_IS_ONE_FOLIO,
            TagMonitors.CACHES_ARE_CLEAN_AT_CHANGE_OF_USE,
            TagMonitors.TAGS_ARE_WRITTEN_IN_STORAGE,
            TagMonitors.NO_SLEEP_UNDER_SPINLOCK,
            RaceMonitors.NO_LOST_DIRTY_BIT,
            RaceMonitors.LOCKLESS_READ_IS_CONSISTENT);

    private Monitors() {}
}
