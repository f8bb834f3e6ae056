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
 * in many transitions, each one call in one state. {@link #of} drops the differences that depend only on timing or page
 * frames, and groups the rest.
 *
 * @param noisyTransitions in how many transitions something differed only because of timing or page frames
 * @param failures the failures that showed while the differences were confirmed
 */
public record Comparison(List<Change> changes, int noisyTransitions, List<JobResult.Failed> failures) {
    /** The most transitions that are compared in full after the search. */
    private static final int LATE_COMPARISONS = 32;

    /** A type of call, and the path through the patch's code that it has taken. */
    private record CallOnPath(int path, CallType type) {}

    /**
     * Confirms and groups what a search has seen. After a stop it confirms nothing more.
     *
     * @throws GuestException if QEMU fails
     */
    public static Comparison of(Corpus corpus, Stop stop) {
        Vm.Image unpatched = corpus.kernels().base();
        if (unpatched == null) {
            return new Comparison(List.of(), 0, List.of());
        }
        try (Runner patched = new Runner(corpus.kernels().tested());
                Runner base = new Runner(unpatched)) {
            Comparer comparer =
                    new Comparer(corpus, patched, base, new Worker(corpus.kernels(), stop), stop, new ArrayList<>());
            comparePending(corpus, comparer);
            List<Transition> transitions = corpus.transitions();
            ChangeGrouping grouping = new ChangeGrouping(comparer, transitions);
            List<Change> changes = grouping.group();
            return new Comparison(changes, grouping.noisyTransitions(), comparer.failures());
        }
    }

    /** Whether the search has seen a page state differ in a transition, but has not compared everything else there. */
    public static boolean needsComparison(Transition transition) {
        return transition.reach().differs() && transition.result() == Transition.Result.PASSED;
    }

    /**
     * Makes up for full comparisons that the search has left out: one for each type of call on each path through the
     * patch.
     */
    private static void comparePending(Corpus corpus, Comparer comparer) {
        Set<CallOnPath> compared = new HashSet<>();
        for (Transition transition : corpus.transitions()) {
            CallOnPath kind =
                    new CallOnPath(transition.reach().path(), transition.move().type());
            if (compared.size() < LATE_COMPARISONS && needsComparison(transition) && compared.add(kind)) {
                corpus.add(comparer.compare(transition.from(), transition.move()));
            }
        }
    }
}
