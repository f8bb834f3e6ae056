package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.linux.guest.observe.ComparablePages;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import java.util.List;

/**
 * Compares the pages that a call leaves with those on the base. A difference need not be a bug: it is recorded so that
 * later tests can start from it.
 *
 * @param callNumber counted from 1
 */
record PageComparison(Worker worker, int callNumber) {
    void recordIfDifferent(Transition transition, AddressSpace after, Outcome ours, Outcome theirs) {
        ComparablePages ourView = pageProperties(ours);
        ComparablePages baseView = pageProperties(theirs);
        List<String> differing = List.copyOf(ourView.differencesFrom(baseView));
        if (differing.isEmpty() || !Transition.canCompareKernelsAfter(List.of(transition.move()))) {
            return;
        }
        // This digest covers both kernels: the state on the kernel under test, and the pages that a process sees on the
        // base.
        String digestOfBothStates = Digest.of(
                after.stateDigest(transition.pages()), baseView.visible().toString());
        worker.result()
                .pageDifferences()
                .add(new JobResult.PageDifference(
                        transition.after(),
                        differing,
                        List.copyOf(baseView.ofAnyPage()),
                        digestOfBothStates,
                        transition.steps(),
                        transition.ranPatch()));
    }

    /** Includes what the QEMU plugin reads from kernel structures only if it can read the same ones in both kernels. */
    private ComparablePages pageProperties(Outcome outcome) {
        ComparablePages properties = ComparablePages.of(outcome.program(), outcome.trace(), callNumber);
        return worker.kernels().canReadSameStructures() ? properties : properties.visibleOnly();
    }
}
