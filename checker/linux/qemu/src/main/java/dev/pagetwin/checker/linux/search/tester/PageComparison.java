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
 * Compares the pages that a call leaves on the kernel under test with those on the <em>base</em>, the kernel without
 * the patch. A difference need not be a bug. It goes into the job's result, so that later tests can start from it.
 *
 * @param worker runs the current job, and collects its result
 * @param callNumber the position of the call in its program, counted from 1
 */
record PageComparison(Worker worker, int callNumber) {
    /**
     * Adds the state after a call to the job's result if its pages differ between the kernels, unless the call rules
     * out a comparison.
     *
     * @param transition the record of the tested call
     * @param after the address space after the call, as the specification predicts it
     * @param ours the outcome on the kernel under test
     * @param theirs the outcome on the base
     */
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

    /**
     * Returns the properties of the pages after the call, such as their flags. Some properties are invisible to a
     * process, and our QEMU plugin reads them from kernel structures. These are included only if the plugin can read
     * the same structures in both kernels.
     */
    private ComparablePages pageProperties(Outcome outcome) {
        ComparablePages properties = ComparablePages.of(outcome.program(), outcome.trace(), callNumber);
        return worker.kernels().canReadSameStructures() ? properties : properties.visibleOnly();
    }
}
