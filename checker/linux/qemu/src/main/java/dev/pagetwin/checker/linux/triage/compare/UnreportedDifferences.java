package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which differences between a patched and an unpatched kernel {@link ChangeGrouping} has yet to report.
 *
 * <p>Each {@link Transition}, one call made in one state of memory, lists the observables that differ, such as the
 * call's result or a counter. This class takes two kinds off those lists: the observables that are already reported,
 * and <i>noise</i>. Noise is a chance effect of timing or page frames, and goes away when the transition runs again.
 */
final class UnreportedDifferences {
    private final Comparer comparer;

    /** For each transition that was run again, the differences that the new runs have confirmed. */
    private final Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();

    /** The names of the observables that are ignored in every transition. */
    private final Set<String> reportedObservables = new HashSet<>();

    private int noisyTransitions;

    UnreportedDifferences(Comparer comparer) {
        this.comparer = comparer;
    }

    /** The differences of a transition, except those that were found to be noise or are already reported. */
    List<Difference> of(Transition transition) {
        return confirmed.getOrDefault(transition, transition.differences()).stream()
                .filter(difference ->
                        !reportedObservables.contains(difference.observable().name()))
                .toList();
    }

    /** Whether the named observable is among the unreported differences of a transition. */
    boolean differsIn(Transition transition, String observable) {
        return Change.findDifference(of(transition), observable).isPresent();
    }

    /** Runs a transition again, unless that was done before, and records which of its differences are confirmed. */
    void rerunToDropNoise(Transition transition) {
        if (confirmed.containsKey(transition)) {
            return;
        }
        List<Difference> real = comparer.confirmedDifferences(transition);
        confirmed.put(transition, real);
        if (real.size() < transition.differences().size() && !comparer.stop().shouldStop()) {
            noisyTransitions++;
        }
    }

    /** Ignores these observables from now on, in every transition. */
    void markReported(Set<String> observables) {
        reportedObservables.addAll(observables);
    }

    /** The number of transitions in which a rerun has found noise. */
    int noisyTransitions() {
        return noisyTransitions;
    }
}
