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
 * The differences from the base that do not depend on when a program runs, or on which frames it gets.
 *
 * @param timed in how many transitions something differed only for those reasons
 * @param failures the failures that showed while the differences were confirmed
 */
public record Comparison(List<Change> changes, int timed, List<JobResult.Failed> failures) {
    /** The most transitions that are compared in full after the search. */
    private static final int LATE_COMPARISONS = 32;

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

    /** Whether a transition has differed in a page state, and was not compared in full. */
    public static boolean needsComparison(Transition transition) {
        return transition.reach().differs() && transition.result() == Transition.Result.PASSED;
    }

    /** Compares one pending transition for each type of call on each path through the patch. */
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
