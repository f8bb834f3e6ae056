package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.search.JobResult;
import java.util.Locale;
import java.util.function.Consumer;

/** Passes each result of a sweep to its listener, and then shows the number of runs, such as "120 of 500 runs". */
final class SweepProgress implements Consumer<JobResult> {
    private final LitmusResults results;
    private final Sweep.Listener listener;

    /** The number of runs that the sweep will have made at its end; 0 while that is unknown. */
    private long plannedRuns;

    SweepProgress(LitmusResults results, Sweep.Listener listener) {
        this.results = results;
        this.listener = listener;
    }

    void setPlannedRuns(long runs) {
        plannedRuns = runs;
    }

    void addPlannedRuns(long runs) {
        plannedRuns += runs;
    }

    @Override
    public void accept(JobResult result) {
        listener.take(result);
        if (!listener.shouldStop()) {
            show();
        }
    }

    void show() {
        long done = results.runs();
        String runs = done < plannedRuns
                ? String.format(Locale.ROOT, "%,d of %s", done, Phrases.count(plannedRuns, "run"))
                : Phrases.count(done, "run");
        listener.at(runs, done, plannedRuns);
    }
}
