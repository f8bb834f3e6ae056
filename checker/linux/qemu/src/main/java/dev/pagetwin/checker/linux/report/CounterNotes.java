package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.oracle.PageTables;
import dev.pagetwin.checker.linux.oracle.StateChecks;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/** Turns the statistics of a run into notes of a {@link KernelSummary}. */
public final class CounterNotes {
    private CounterNotes() {}

    /** @param lateErrors the executor's errors between programs, except those of the first boot */
    static void addTo(KernelSummary summary, Statistics counters, List<String> lateErrors) {
        describeReviews(summary, counters);
        describeDetours(summary, counters);
        describeErrors(summary, lateErrors);
        addMonitorNotes(summary, counters);
        describePromises(summary, counters);
    }

    private static void describeReviews(KernelSummary summary, Statistics counters) {
        for (String rule : counters.group(CounterGroup.REVIEW).keySet()) {
            summary.note(Topic.REVIEW, HardwareRules.reviewNote(rule));
            summary.addCaveat(rule + " needs review");
        }
    }

    /** The key of each counter is the explanation. */
    private static void describeDetours(KernelSummary summary, Statistics counters) {
        counters.group(CounterGroup.DETOUR)
                .forEach((note, calls) ->
                        summary.detailNote(Topic.GUEST, "in " + Phrases.count(calls, "call") + ", " + note));
    }

    private static void describeErrors(KernelSummary summary, List<String> errors) {
        errors.forEach(error -> summary.note(Topic.GUEST, error + ", between programs"));
        if (!errors.isEmpty()) {
            summary.addCaveat("the executor had " + Phrases.count(errors.size(), "error") + " between programs");
        }
    }

    private static void describePromises(KernelSummary summary, Statistics counters) {
        if (counters.sum(CounterGroup.PROMISE) + counters.sum(CounterGroup.BROKEN_PROMISE) > 0) {
            Promise.ALL.forEach(
                    promise -> summary.detailNote(Topic.PROMISES, promise.name() + ": " + statusOf(promise, counters)));
        }
    }

    public static String statusOf(Promise promise, Statistics counts) {
        if (counts.get(CounterGroup.BROKEN_PROMISE, promise.name()) > 0) {
            return "failed";
        }
        long passed = counts.get(CounterGroup.PROMISE, promise.name());
        return passed == 0 ? "not checked" : Phrases.count(passed, "call") + " passed";
    }

    /** Words the notes on how often each MMU rule and invariant was checked. */
    private static void addMonitorNotes(KernelSummary summary, Statistics counters) {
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
