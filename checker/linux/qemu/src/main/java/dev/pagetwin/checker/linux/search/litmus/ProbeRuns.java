package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a program again up to an {@code observe} call, and makes other calls, the probes, instead. The guest is
 * deterministic, so they find the pages in the same state.
 *
 * @param callsAtSnapshot 0 unless the original run started from a snapshot
 * @param observeNumber counted from 1. The first probe takes this number
 */
record ProbeRuns(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
    /** The user did not write the probes, so their results are not checked, and only a crash is reported. */
    Outcome run(Runner runner, List<Call> probes) {
        Program probing = program.firstCalls(observeNumber - 1).followedBy(probes);
        // Saving a snapshot can change how a race ends, so this run needs the same snapshot as the original.
        boolean needsSnapshot = callsAtSnapshot != 0 && observeNumber > callsAtSnapshot;
        boolean isAtSnapshot = false;
        if (needsSnapshot) {
            // Run the calls up to the snapshot, or restore the snapshot if it exists already.
            Outcome upToSnapshot = runner.pauseAfter(program.firstCalls(callsAtSnapshot));
            isAtSnapshot = upToSnapshot.isPaused();
        }
        if (!isAtSnapshot) {
            runner.reset(program.setup());
        }
        Outcome outcome = runner.resume(probing, /* unchecked= */ true);
        if (outcome.hasCrashed()) {
            worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        }
        return outcome;
    }

    /** The last ones are missing if the run has ended early. */
    List<ObservedPage> pagesOf(Outcome run) {
        List<ObservedPage> pages = new ArrayList<>();
        for (int probe = observeNumber; probe <= run.program().calls().size(); probe++) {
            pages.addAll(ObservedPage.of(run.program(), run.trace(), probe));
        }
        return pages;
    }

    static Call observe(ObservedPage page) {
        return page.call(CallType.OBSERVE).with(Arg.VIEW, "each");
    }

    static boolean isUnchangedInRerun(ObservedPage page, ObservedPage reobserved) {
        return page.state().pagemap() == reobserved.state().pagemap()
                && page.state().resident() == reobserved.state().resident();
    }
}
