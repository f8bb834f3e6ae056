package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.Supplier;

/** The HTML reports of replayed files. Each runs its steps again to record the states, so it is built on demand. */
public final class ReplayPages {
    private ReplayPages() {}

    public static Supplier<String> ofFailure(Counterexample cex, Design design, String replayCommand) {
        return () -> Watchdog.watch(() -> {
            RecordedRun recording = RecordedRun.of(cex, design);
            return CexPage.ofFailure(cex.withThrowSiteOf(recording.divergence()), recording, design, replayCommand)
                    .html();
        });
    }

    /** Adds no report to a test that has not passed, or whose states would not fit on a page. */
    static TestResult withPassingRun(
            TestResult test, String preset, Bounds bounds, Design design, Compare compare, List<Op> ops) {
        if (test.verdict() != Verdict.PASS
                || ops.isEmpty()
                || ops.size() > ReplayCost.countStatesThatFitInReport(bounds)) {
            return test;
        }
        String title = "No failure in " + Phrases.count(ops.size(), "step") + " of " + design.name();
        return test.withHtml(() -> Watchdog.watch(
                () -> CexPage.ofPassing(title, preset, RecordedRun.of(bounds, design, compare, ops), design)
                        .html()));
    }
}
