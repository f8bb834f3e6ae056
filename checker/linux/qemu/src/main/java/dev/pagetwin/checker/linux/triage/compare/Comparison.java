package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * How a patched kernel behaves differently from its base, the kernel without the patch. A search has compared the two
 * kernels in many <i>transitions</i>. A transition is one call, made in one state of memory. {@link #of} drops the
 * differences that depend only on timing or page frames, and groups the rest into {@link Change}s.
 *
 * @param noisyTransitions in how many transitions something differed only because of timing or page frames
 * @param failures the failures that showed while the differences were confirmed
 */
public record Comparison(List<Change> changes, int noisyTransitions, List<JobResult.Failed> failures) {
    /** The most transitions that {@link #comparePending} compares. */
    private static final int LATE_COMPARISONS = 32;

    /** A type of call, with a hash of the path that the call has taken through the patch's code. */
    private record CallOnPath(int path, CallType type) {}

    /**
     * Confirms and groups the differences that a search has seen. After an interrupt it confirms nothing more.
     *
     * @param corpus the states and transitions that the search has collected
     * @throws GuestException if QEMU fails
     */
    public static Comparison of(Corpus corpus, Stop stop) {
        Vm.Image unpatched = corpus.kernels().base();
        if (unpatched == null) {
            return new Comparison(/* changes= */ List.of(), /* noisyTransitions= */ 0, /* failures= */ List.of());
        }
        try (Runner patched = new Runner(corpus.kernels().tested());
                Runner base = new Runner(unpatched)) {
            Worker worker = new Worker(corpus.kernels(), stop);
            Comparer comparer = new Comparer(corpus, patched, base, worker, stop, /* failures= */ new ArrayList<>());
            comparePending(corpus, comparer);
            List<Transition> transitions = corpus.transitions();
            ChangeGrouping grouping = new ChangeGrouping(comparer, transitions);
            List<Change> changes = grouping.group();
            return new Comparison(changes, grouping.noisyTransitions(), comparer.failures());
        }
    }

    /**
     * Whether a transition still needs a full comparison. The search often compares only the call's result and the
     * states of the pages. If these differ, everything else that a process can see must be compared too.
     */
    public static boolean needsComparison(Transition transition) {
        // reach() tells which code the call has run, and whether its result or page states differ on the base.
        // PASSED means that nothing has failed. After a full comparison, the result would be COMPARED instead.
        return transition.reach().differs() && transition.result() == Transition.Result.PASSED;
    }

    /**
     * Makes the full comparisons that the search has left out. To save time, it compares only the first transition for
     * each type of call and each path through the patch, and at most {@link #LATE_COMPARISONS} in all.
     */
    private static void comparePending(Corpus corpus, Comparer comparer) {
        Set<CallOnPath> compared = new HashSet<>();
        for (Transition transition : corpus.transitions()) {
            CallOnPath callOnPath =
                    new CallOnPath(transition.reach().path(), transition.move().type());
            if (compared.size() < LATE_COMPARISONS && needsComparison(transition) && !compared.contains(callOnPath)) {
                compared.add(callOnPath);
                corpus.add(comparer.compare(transition.from(), transition.move()));
            }
        }
    }
}
