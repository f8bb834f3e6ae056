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
 * Groups the transitions that differ from the base, the kernel without the patch, into a few {@link Change}s. A
 * transition is one call in one state, and an <i>observable</i> is something that a process can see. One cause moves
 * many observables in many transitions, and should be reported once. So the grouping is greedy:
 *
 * <ol>
 *   <li>Pick the most telling observable: a call's result first, then data, and then the observable that differs most
 *       often.
 *   <li>Collect the transitions in which that observable differs. Run them again, one by one, until a run confirms that
 *       the difference is not just random variation (noise).
 *   <li>Create a {@link Change} from these transitions, and remove them. Repeat until no difference is left.
 * </ol>
 */
final class ChangeGrouping {
    /** Replaces the process and page of an observable, so that it is counted wherever it is seen. */
    private static final String ANY_PLACE = "";

    private final Comparer comparer;

    /** The transitions that are in no change yet, shortest first. */
    private final List<Transition> ungrouped;

    /** The differences that were no noise, for each transition that was run again. */
    private final Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();

    /** The observables that an earlier change has reported, and that are now ignored in every transition. */
    private final Set<String> reportedObservables = new HashSet<>();

    private int noisyTransitions;

    ChangeGrouping(Comparer comparer, List<Transition> transitions) {
        this.comparer = comparer;
        this.ungrouped = new ArrayList<>(transitions);
    }

    List<Change> group() {
        List<Change> changes = new ArrayList<>();
        for (String observable = nextObservable(); observable != null; observable = nextObservable()) {
            List<Transition> members = transitionsDifferingIn(observable);
            if (!members.isEmpty()) {
                changes.add(extractChange(observable, members));
            }
        }
        return changes;
    }

    /** The number of transitions in which {@link #group} has found noise. */
    int noisyTransitions() {
        return noisyTransitions;
    }

    /** The name of the observable that heads the next change, or null if no difference is left. */
    private @Nullable String nextObservable() {
        ungrouped.removeIf(transition -> remainingDifferences(transition).isEmpty());
        // Count the transitions for each observable, whichever process or page it is seen in.
        Map<Observable, Integer> counts = new LinkedHashMap<>();
        for (Transition transition : ungrouped) {
            remainingDifferences(transition).stream()
                    .map(Difference::observable)
                    .map(observable -> new Observable(observable.category(), observable.name(), ANY_PLACE))
                    .distinct()
                    .forEach(anywhere -> counts.merge(anywhere, 1, Integer::sum));
        }
        Comparator<Observable> order = Comparator.comparingInt(ChangeGrouping::rank)
                .thenComparingInt(observable -> -counts.getOrDefault(observable, 0))
                .thenComparing(Observable::category);
        return counts.isEmpty() ? null : Collections.min(counts.keySet(), order).name();
    }

    /** Results come first and data second. All other categories share the third rank. */
    private static int rank(Observable observable) {
        return switch (observable.category()) {
            case RESULT -> 0;
            case DATA -> 1;
            default -> 2;
        };
    }

    /**
     * The transitions in which an observable differs. Transitions are run again only until the first has confirmed the
     * difference. The rest are taken on trust.
     */
    private List<Transition> transitionsDifferingIn(String observable) {
        List<Transition> members = new ArrayList<>();
        for (Transition transition : ungrouped) {
            if (members.isEmpty() && differsIn(transition, observable)) {
                rerunToDropNoise(transition);
            }
            // The rerun may have shown that the difference was noise.
            if (differsIn(transition, observable)) {
                members.add(transition);
            }
        }
        return members;
    }

    /**
     * Creates a {@link Change} from these transitions, and removes the differences that it covers from the grouping.
     */
    private Change extractChange(String observable, List<Transition> members) {
        Transition simplest = comparer.simplify(members.get(0), observable);
        rerunToDropNoise(simplest);
        Transition example = differsIn(simplest, observable) ? simplest : members.get(0);
        Change change = Change.of(comparer.features(), observable, example, remainingDifferences(example), members);
        if (concernsPages(example)) {
            ungrouped.removeIf(transition -> differsIn(transition, observable));
        } else {
            // Only counters or the like differ, and a counter may differ in every transition. Keep each transition that
            // also differs in its pages, so that this difference is reported as a separate change.
            ungrouped.removeIf(transition -> differsIn(transition, observable) && !concernsPages(transition));
            reportedObservables.addAll(change.observableNames());
        }
        return change;
    }

    /** Runs a transition again, unless that was done before, and records which of its differences are no noise. */
    private void rerunToDropNoise(Transition transition) {
        if (confirmed.containsKey(transition)) {
            return;
        }
        List<Difference> real = comparer.confirmedDifferences(transition);
        confirmed.put(transition, real);
        if (real.size() < transition.differences().size() && !comparer.stop().shouldStop()) {
            noisyTransitions++;
        }
    }

    /** The differences of a transition that are neither known to be noise, nor accounted for. */
    private List<Difference> remainingDifferences(Transition transition) {
        return confirmed.getOrDefault(transition, transition.differences()).stream()
                .filter(difference ->
                        !reportedObservables.contains(difference.observable().name()))
                .toList();
    }

    private boolean differsIn(Transition transition, String observable) {
        return Change.findDifference(remainingDifferences(transition), observable)
                .isPresent();
    }

    /** Whether a transition differs in a result, in data or in the state of a page. */
    private boolean concernsPages(Transition transition) {
        return remainingDifferences(transition).stream()
                .map(difference -> difference.observable().category())
                .anyMatch(category ->
                        category == Category.RESULT || category == Category.DATA || category == Category.PAGE_STATE);
    }
}
