package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.spec.monitor.HardwareRules;
import java.util.List;

/**
 * Turns the statistics of a test run on a kernel into notes, which are lines of the report that {@link KernelSummary}
 * makes. The <em>executor</em> is our program in the guest, which makes the system calls of the test programs.
 */
public final class CounterNotes {
    private CounterNotes() {}

    /**
     * Adds all these notes to a summary.
     *
     * @param lateErrors the errors that the executor has had between test programs, except those that it had in the
     *     first boot too
     */
    static void addTo(KernelSummary summary, Statistics counters, List<String> lateErrors) {
        describeReviews(summary, counters);
        describeDetours(summary, counters);
        describeErrors(summary, lateErrors);
        MonitorNotes.addTo(summary, counters);
        describePromises(summary, counters);
    }

    /**
     * Notes the page table and TLB rules that the kernel has broken without known harm. They do not fail the run, but
     * ask for review in a caveat: a remark on the line of the verdict.
     */
    private static void describeReviews(KernelSummary summary, Statistics counters) {
        for (String rule : counters.group(CounterGroup.REVIEW).keySet()) {
            summary.note(Topic.REVIEW, HardwareRules.reviewNote(rule));
            summary.addCaveat(rule + " needs review");
        }
    }

    /**
     * Notes the <em>detours</em>: calls of a test program that the executor has changed, dropped, split or retried,
     * instead of making one plain system call. The key of each counter is the explanation.
     */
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

    /**
     * Notes how far each promise was checked. A promise is a rule of the kernel's documented ABI for MTE (Arm's memory
     * tagging). Adds nothing if the run has checked no promise.
     */
    private static void describePromises(KernelSummary summary, Statistics counters) {
        if (counters.sum(CounterGroup.PROMISE) + counters.sum(CounterGroup.BROKEN_PROMISE) > 0) {
            Promise.ALL.forEach(
                    promise -> summary.detailNote(Topic.PROMISES, promise.name() + ": " + statusOf(promise, counters)));
        }
    }

    /** Says whether a promise has failed, was not checked, or in how many calls it held. */
    public static String statusOf(Promise promise, Statistics counts) {
        if (counts.get(CounterGroup.BROKEN_PROMISE, promise.name()) > 0) {
            return "failed";
        }
        long passed = counts.get(CounterGroup.PROMISE, promise.name());
        return passed == 0 ? "not checked" : Phrases.count(passed, "call") + " passed";
    }
}
