package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The differences that {@link ChangeGrouping} has yet to report, without those that a rerun has shown to be noise. */
final class UnreportedDifferences {
    private final Comparer comparer;

    private final Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();

    private final Set<String> reportedObservables = new HashSet<>();

    private int noisyTransitions;

    UnreportedDifferences(Comparer comparer) {
        this.comparer = comparer;
    }

    List<Difference> of(Transition transition) {
        return confirmed.getOrDefault(transition, transition.differences()).stream()
                .filter(difference ->
                        !reportedObservables.contains(difference.observable().name()))
                .toList();
    }

    boolean differsIn(Transition transition, String observable) {
        return Change.findDifference(of(transition), observable).isPresent();
    }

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

    void markReported(Set<String> observables) {
        reportedObservables.addAll(observables);
    }

    int noisyTransitions() {
        return noisyTransitions;
    }
}
