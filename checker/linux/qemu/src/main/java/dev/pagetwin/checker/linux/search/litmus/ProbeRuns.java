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
 * Runs a program of a litmus test again up to one of its {@code observe} calls, and then makes other calls in its
 * place, the <em>probes</em>. The guest is deterministic, so the probes find the pages as the test's own run did.
 * {@link FrameProbe} and {@link SlotProbe} use such runs to learn what the {@code observe} call could not read.
 *
 * @param program the program of the test's own run
 * @param callsAtSnapshot how many calls that run had made at the snapshot that it started from; 0 if it used no
 *     snapshot
 * @param observeNumber the number of the {@code observe} call, counted from 1. The first probe takes this number
 */
record ProbeRuns(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
    /**
     * Runs the program again up to the {@code observe} call, and then the probes in its place. The probes are not the
     * user's calls, so only a crash is reported as a failure.
     */
    Outcome run(Runner runner, List<Call> probes) {
        Program probing = program.firstCalls(observeNumber - 1).followedBy(probes);
        // If the test's own run started from a snapshot, this run must too, since a snapshot can change how a race
        // ends.
        boolean startedFromSnapshot = callsAtSnapshot != 0 && observeNumber > callsAtSnapshot;
        // Run the calls up to the snapshot, or restore the snapshot if it exists already.
        boolean isAtSnapshot = startedFromSnapshot
                && runner.pauseAfter(/* earlier= */ null, program.firstCalls(callsAtSnapshot))
                        .isPaused();
        if (!isAtSnapshot) {
            runner.reset(program.setup());
        }
        Outcome outcome = runner.resume(probing, /* unchecked= */ true);
        if (outcome.hasCrashed()) {
            worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        }
        return outcome;
    }

    /** The pages that the probes of a run have observed. The last ones are missing if the run has ended early. */
    List<ObservedPage> pagesOf(Outcome run) {
        List<ObservedPage> pages = new ArrayList<>();
        for (int probe = observeNumber; probe <= run.program().calls().size(); probe++) {
            pages.addAll(ObservedPage.of(run.program(), run.trace(), probe));
        }
        return pages;
    }

    /** Returns the call that reports the state of one page. */
    static Call observe(ObservedPage page) {
        return page.call(CallType.OBSERVE).with(Arg.VIEW, "each");
    }

    /** Whether a further run has found a page as the test's own run did. */
    static boolean isUnchangedInRerun(ObservedPage page, ObservedPage reobserved) {
        return page.state().pagemap() == reobserved.state().pagemap()
                && page.state().resident() == reobserved.state().resident();
    }
}
