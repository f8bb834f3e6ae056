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
 * Runs a test program again, to learn more about the pages that one of its {@code observe} calls has examined. The
 * program runs up to that call, and other calls, the <em>probes</em>, are then made instead of it. The guest is
 * deterministic, so the probes find the pages in the same state as the original run did. {@link FrameProbe} and
 * {@link SlotProbe} use this class.
 *
 * @param program the program of the original run
 * @param callsAtSnapshot if the original run started from a snapshot of the VM, how many of the program's calls had
 *     been made before that snapshot; else 0
 * @param observeNumber the number of the {@code observe} call, counted from 1. The first probe takes this number
 */
record ProbeRuns(Worker worker, Program program, int callsAtSnapshot, int observeNumber) {
    /**
     * Runs the program again up to the {@code observe} call, and then makes the probes. The user did not write the
     * probes, so their results are not checked, and a failure is reported only if {@link Outcome#hasCrashed} holds.
     */
    Outcome run(Runner runner, List<Call> probes) {
        Program probing = program.firstCalls(observeNumber - 1).followedBy(probes);
        // Saving a snapshot can change how a race ends. So if the original run had a snapshot before the observe call,
        // this run needs the same snapshot.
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
        // Make the calls that have not been made yet. After a reset, those are all calls.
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

    /** Whether a page has the same pagemap bits and mincore() result in a further run as in the original run. */
    static boolean isUnchangedInRerun(ObservedPage page, ObservedPage reobserved) {
        return page.state().pagemap() == reobserved.state().pagemap()
                && page.state().resident() == reobserved.state().resident();
    }
}
