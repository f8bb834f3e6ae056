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
 * How a patched kernel behaves differently from its base, without the differences that depend only on timing or page
 * frames.
 *
 * @param failures the failures that showed while the differences were confirmed
 */
public record Comparison(List<Change> changes, int noisyTransitions, List<JobResult.Failed> failures) {
    private static final int LATE_COMPARISONS = 32;

    private record CallOnPath(int path, CallType type) {}

    /**
     * After an interrupt, nothing more is confirmed.
     *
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

    /** The search often compares only the result and the pages. If these differ, all the rest must be compared too. */
    public static boolean needsComparison(Transition transition) {
        return transition.reach().differs() && transition.result() == Transition.Result.PASSED;
    }

    /** To save time, compares only the first transition for each type of call and path through the patch. */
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
