package dev.pagetwin.spec.monitor;

import java.util.List;

public final class Monitors {
    /** All monitors, including those that only ask for review, in the order of reports. */
    public static final List<Monitor> DECLARED = List.of(
            TagMonitors.FLAG_AFTER_TAGS,
            TlbMonitors.BREAK_BEFORE_MAKE,
            TlbMonitors.NO_STALE_TRANSLATION,
            TlbMonitors.BLOCK_FLUSHED_BEFORE_SET,
            TlbMonitors.DIRTY_FOR_HARDWARE,
            TlbMonitors.AGED_PTE_IS_FLUSHED,
            ContpteRule.WHOLE.monitor(),
            ContpteRule.ALIGNED.monitor(),
            ContpteRule.UNIFORM.monitor(),
            ContpteRule.ONE_FOLIO,
            TagMonitors.CACHES_ARE_CLEAN_AT_CHANGE_OF_USE,
            TagMonitors.TAGS_ARE_WRITTEN_IN_STORAGE,
            TagMonitors.NO_SLEEP_UNDER_SPINLOCK,
            RaceMonitors.NO_LOST_DIRTY_BIT,
            RaceMonitors.LOCKLESS_READ_IS_CONSISTENT);

    public static final List<Monitor> ALL = DECLARED.stream()
            .filter(monitor -> monitor.rationale().justifiesFailure())
            .toList();

    public static final List<Monitor> FOR_REVIEW = DECLARED.stream()
            .filter(monitor -> !monitor.rationale().justifiesFailure())
            .toList();

    private Monitors() {}
}
