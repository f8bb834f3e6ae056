package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.spec.monitor.HardwareRules;
import java.util.List;

/** Turns the statistics of a run into notes of a {@link KernelSummary}. */
public final class CounterNotes {
    private CounterNotes() {}

    /** @param lateErrors the executor's errors between programs, except those of the first boot */
    static void addTo(KernelSummary summary, Statistics counters, List<String> lateErrors) {
        describeReviews(summary, counters);
        describeDetours(summary, counters);
        describeErrors(summary, lateErrors);
        MonitorNotes.addTo(summary, counters);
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
}
