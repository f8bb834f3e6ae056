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
 * Groups the many differences between a patched and an unpatched kernel into a few {@link Change}s for the report.
 *
 * <p>The kernels were compared in many <i>transitions</i>. A transition is one call, made in one state of memory. Each
 * transition lists the <i>observables</i> that differ: things that a process can see, such as a result or a counter.
 * One cause usually changes many observables in many transitions, but should be reported once. The grouping is greedy:
 *
 * <ol>
 *   <li>Pick an observable. Prefer a call's result, then data, and then the observable that differs most often.
 *   <li>Collect the transitions in which that observable differs. Run them again, one by one, until a run confirms that
 *       the difference is not <i>noise</i>, a chance effect of timing or page frames.
 *   <li>Create a {@link Change} from these transitions, and remove them. Repeat until no difference is left.
 * </ol>
 */
final class ChangeGrouping {
    /** Stands in for an observable's process and page, so that it is counted together for all processes and pages. */
    private static final String ANY_PLACE = "";

    private final Comparer comparer;

    /** The transitions that are in no change yet, shortest first. */
    private final List<Transition> ungrouped;

    /** For each transition that was run again, the differences that the new runs have confirmed. */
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

    /** Step 1: returns the name of the observable for the next change, or null if no difference is left. */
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
     * Step 2: returns the transitions in which an observable differs. Once one transition has confirmed the difference,
     * the later transitions are accepted without running them again.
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

    /** Step 3: creates a {@link Change} from these transitions, and removes what it covers from the grouping. */
    private Change extractChange(String observable, List<Transition> members) {
        // The report shows one example. Use a simplified form of the shortest member, if that confirms the difference.
        Transition simplest = comparer.simplify(members.get(0), observable);
        rerunToDropNoise(simplest);
        Transition example = differsIn(simplest, observable) ? simplest : members.get(0);
        Change change = Change.of(comparer.features(), observable, example, remainingDifferences(example), members);
        if (hasMajorDifference(example)) {
            ungrouped.removeIf(transition -> differsIn(transition, observable));
        } else {
            // The example differs only in minor things, such as a counter. A counter may differ in every transition, so
            // removing all members could hide a major difference. Keep the members that have one, and from now on
            // ignore the observables that this change reports.
            ungrouped.removeIf(transition -> differsIn(transition, observable) && !hasMajorDifference(transition));
            reportedObservables.addAll(change.observableNames());
        }
        return change;
    }

    /** Runs a transition again, unless that was done before, and records which of its differences are confirmed. */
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

    /** The differences of a transition, except those that were found to be noise or are already reported. */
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

    /** Whether a transition differs in a call's result, in data or in the state of a page. */
    private boolean hasMajorDifference(Transition transition) {
        return remainingDifferences(transition).stream()
                .map(difference -> difference.observable().category())
                .anyMatch(category ->
                        category == Category.RESULT || category == Category.DATA || category == Category.PAGE_STATE);
    }
}
