package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.guest.observe.Observable.Category;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Groups differences into a few {@link Change}s, since one cause usually changes many observables in many transitions.
 * It is greedy: pick an observable, collect its transitions once a rerun confirms that it is no noise, and remove what
 * that change covers.
 */
final class ChangeGrouping {
    private final Comparer comparer;

    private final List<Transition> ungrouped;

    private final UnreportedDifferences differences;

    ChangeGrouping(Comparer comparer, List<Transition> transitions) {
        this.comparer = comparer;
        this.ungrouped = new ArrayList<>(transitions);
        this.differences = new UnreportedDifferences(comparer);
    }

    List<Change> group() {
        List<Change> changes = new ArrayList<>();
        for (String name = nextObservableName(); name != null; name = nextObservableName()) {
            List<Transition> members = transitionsDifferingIn(name);
            if (!members.isEmpty()) {
                changes.add(extractChange(name, members));
            }
        }
        return changes;
    }

    int noisyTransitions() {
        return differences.noisyTransitions();
    }

    private @Nullable String nextObservableName() {
        ungrouped.removeIf(transition -> differences.of(transition).isEmpty());
        Map<Observable, Integer> counts = countTransitionsPerObservable();
        Comparator<Observable> order = Comparator.comparingInt(ChangeGrouping::rank)
                .thenComparingInt(observable -> -counts.getOrDefault(observable, 0))
                .thenComparing(Observable::category);
        return counts.isEmpty() ? null : Collections.min(counts.keySet(), order).name();
    }

    private Map<Observable, Integer> countTransitionsPerObservable() {
        Map<Observable, Integer> counts = new LinkedHashMap<>();
        for (Transition transition : ungrouped) {
            differences.of(transition).stream()
                    .map(difference -> withoutPlace(difference.observable()))
                    .distinct()
                    .forEach(observable -> counts.merge(observable, 1, Integer::sum));
        }
        return counts;
    }

    private static Observable withoutPlace(Observable observable) {
        return new Observable(observable.category(), observable.name(), "");
    }

    private static int rank(Observable observable) {
        return switch (observable.category()) {
            case RESULT -> 0;
            case DATA -> 1;
            default -> 2;
        };
    }

    /** Once one transition has confirmed the difference, the later ones are accepted without a rerun. */
    private List<Transition> transitionsDifferingIn(String observableName) {
        List<Transition> members = new ArrayList<>();
        for (Transition transition : ungrouped) {
            boolean needsConfirmation = members.isEmpty();
            if (differsIn(transition, observableName)
                    && (!needsConfirmation || rerunConfirms(transition, observableName))) {
                members.add(transition);
            }
        }
        return members;
    }

    private Change extractChange(String observableName, List<Transition> members) {
        Transition example = chooseExample(members.get(0), observableName);
        Change change = Change.of(comparer.features(), observableName, example, differences.of(example), members);
        if (hasMajorDifference(example)) {
            ungrouped.removeIf(transition -> differsIn(transition, observableName));
        } else {
            // A counter that differs in every transition must not hide different data in one of them, so that one
            // stays.
            ungrouped.removeIf(transition -> differsIn(transition, observableName) && !hasMajorDifference(transition));
            differences.markReported(change.observableNames());
        }
        return change;
    }

    private Transition chooseExample(Transition shortest, String observableName) {
        Transition simplified = comparer.simplify(shortest, observableName);
        return rerunConfirms(simplified, observableName) ? simplified : shortest;
    }

    private boolean rerunConfirms(Transition transition, String observableName) {
        differences.rerunToDropNoise(transition);
        return differsIn(transition, observableName);
    }

    private boolean differsIn(Transition transition, String observableName) {
        return differences.differsIn(transition, observableName);
    }

    private boolean hasMajorDifference(Transition transition) {
        return differences.of(transition).stream()
                .map(difference -> difference.observable().category())
                .anyMatch(category ->
                        category == Category.RESULT || category == Category.DATA || category == Category.PAGE_STATE);
    }

    /**
     * The differences that {@link ChangeGrouping} has yet to report, without those that a rerun has shown to be noise.
     */
    private static final class UnreportedDifferences {
        private final Comparer comparer;

        private final Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();

        private final Set<String> reportedObservables = new HashSet<>();

        private int noisyTransitions;

        UnreportedDifferences(Comparer comparer) {
            this.comparer = comparer;
        }

        List<Difference> of(Transition transition) {
            return confirmed.getOrDefault(transition, transition.differences()).stream()
                    .filter(difference -> !reportedObservables.contains(
                            difference.observable().name()))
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
            if (real.size() < transition.differences().size()
                    && !comparer.stop().shouldStop()) {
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
}
