package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.PageTables;
import dev.pagetwin.checker.linux.oracle.StateChecks;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/** Words the notes on how often each MMU rule and invariant was checked. */
final class MonitorNotes {
    private MonitorNotes() {}

    static void addTo(KernelSummary summary, Statistics counters) {
        Map<String, Long> checks = counters.group(CounterGroup.MONITOR);
        if (checks.isEmpty()) {
            return;
        }
        if (counters.get(Counter.STATES) == 0) {
            // Without a state of the folios this rule cannot fail, so do not claim it.
            checks.remove(MmuRule.DIRTY_STATE_IS_KEPT.title());
        }
        Map<String, Long> invariants = counters.group(CounterGroup.INVARIANT);
        summary.note(
                Topic.TESTED,
                checks.size() + " TLB and tag rules at BBM level "
                        + String.join(
                                " and ", counters.group(CounterGroup.BBM_LEVEL).keySet())
                        + (invariants.isEmpty() ? "" : ", " + Phrases.count(invariants.size(), "invariant")));
        for (MmuRule rule : MmuRule.values()) {
            noteCount(summary, Topic.MONITORS, checks.getOrDefault(rule.title(), 0L), rule.title());
        }
        counters.group(CounterGroup.EXEMPTION)
                .forEach((name, count) -> noteCount(summary, Topic.EXEMPTED, count, name));
        PageTables.CHECKED_RULES.forEach(
                name -> noteCount(summary, Topic.MONITORS, invariants.getOrDefault(name, 0L), name));
        if (counters.get(Counter.STATES) > 0) {
            String format = "%,d read; left out: %,d not at rest, and those with two CPUs";
            long busy = counters.get(Counter.BUSY_STATES);
            summary.detailNote(Topic.STATES, String.format(Locale.ROOT, format, counters.get(Counter.STATES), busy));
            new TreeSet<>(StateChecks.PART_BY_INVARIANT.keySet())
                    .forEach(name -> noteCount(summary, Topic.STATES, invariants.getOrDefault(name, 0L), name));
        }
    }

    private static void noteCount(KernelSummary summary, Topic topic, long count, String name) {
        summary.detailNote(topic, Phrases.count(count, "time") + " " + name);
    }
}
