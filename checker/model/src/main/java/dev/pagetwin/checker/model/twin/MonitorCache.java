package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.Pfn;
import java.util.HashMap;
import java.util.Map;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * The verdicts of the monitors within one set of bounds, by all that they can see: a step's events and its
 * {@link Monitor.Context}.
 */
final class MonitorCache {
    private static final int MAX_ENTRIES = 1 << 14;

    private final Oracle oracle = new Oracle();
    private final Map<LongArrayList, Integer> verdicts = new HashMap<>();
    private final LongArrayList key = new LongArrayList();

    /**
     * The bits of {@link Oracle#monitorsMet}, or {@link QuickChecks#WRONG} if one of {@link Monitors#ALL} is violated.
     */
    int judge(Machine before, EventLog log) {
        key.clear();
        log.appendTo(key);
        for (int pfn = 0; pfn < before.bounds().pages(); pfn++) {
            key.add(before.page(Pfn.of(pfn)).tagState().ordinal());
        }
        Integer known = verdicts.get(key);
        return known != null ? known : judgeAndRemember(before, log);
    }

    private int judgeAndRemember(Machine before, EventLog log) {
        if (!oracle.judge(before, log.decode()).isEmpty()) {
            return QuickChecks.WRONG;
        }
        if (verdicts.size() == MAX_ENTRIES) {
            verdicts.clear();
        }
        verdicts.put(new LongArrayList(key.toArray()), oracle.monitorsMet());
        return oracle.monitorsMet();
    }
}
