package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.Pfn;
import java.util.HashMap;
import java.util.Map;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Caches the monitors' verdicts, since many steps of a search have the same events. The key holds all that a monitor
 * can see. One cache serves only one set of bounds. Violations are not cached.
 */
final class MonitorCache {
    private static final int MAX_ENTRIES = 1 << 14;

    private final Oracle oracle = new Oracle();
    private final Map<LongArrayList, Integer> verdicts = new HashMap<>();

    /** Reused for each lookup, to avoid allocation. */
    private final LongArrayList key = new LongArrayList();

    /**
     * The bits of {@link Oracle#appliedMonitors}, or {@link QuickChecks#CHECK_FAILED} if one of {@link Monitors#ALL} is
     * violated.
     */
    int judgeEvents(Machine before, EventLog log) {
        key.clear();
        log.appendToCacheKey(key);
        for (int pfn = 0; pfn < before.bounds().pages(); pfn++) {
            key.add(before.page(Pfn.of(pfn)).tagState().ordinal());
        }
        Integer known = verdicts.get(key);
        return known != null ? known : judgeAndRemember(before, log);
    }

    private int judgeAndRemember(Machine before, EventLog log) {
        if (!oracle.brokenMonitors(before, log.decode()).isEmpty()) {
            return QuickChecks.CHECK_FAILED;
        }
        if (verdicts.size() == MAX_ENTRIES) {
            verdicts.clear();
        }
        verdicts.put(new LongArrayList(key.toArray()), oracle.appliedMonitors());
        return oracle.appliedMonitors();
    }
}
