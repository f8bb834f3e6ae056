package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.guest.observe.Observable.Category;
import dev.pagetwin.checker.linux.search.Transition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
 *   <li>Create a {@link Change} from these transitions, and remove what it covers. Repeat until no difference is
 *       left.
 * </ol>
 */
final class ChangeGrouping {
    private final Comparer comparer;

    /** The transitions that may still have a difference to report, shortest first. */
    private final List<Transition> ungrouped;

    /** Tells what still differs in each transition, leaving out noise and what earlier changes have reported. */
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

    /** The number of transitions in which {@link #group} has found noise. */
    int noisyTransitions() {
        return differences.noisyTransitions();
    }

    /** Step 1: returns the name of the observable for the next change, or null if no difference is left. */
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

    /** Drops an observable's process and page, so that it is counted together for all processes and pages. */
    private static Observable withoutPlace(Observable observable) {
        return new Observable(observable.category(), observable.name(), "");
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

    /** Step 3: creates a {@link Change} from these transitions, and removes what it covers from the grouping. */
    private Change extractChange(String observableName, List<Transition> members) {
        Transition example = chooseExample(members.get(0), observableName);
        Change change = Change.of(comparer.features(), observableName, example, differences.of(example), members);
        if (hasMajorDifference(example)) {
            ungrouped.removeIf(transition -> differsIn(transition, observableName));
        } else {
            // Suppose that a counter differs in every transition, and one of them also has different data. The change
            // about the counter must not hide that. So that transition stays, and only its counter counts as reported.
            ungrouped.removeIf(transition -> differsIn(transition, observableName) && !hasMajorDifference(transition));
            differences.markReported(change.observableNames());
        }
        return change;
    }

    /** The transition for the report: a simplified form of the shortest, if that confirms the difference. */
    private Transition chooseExample(Transition shortest, String observableName) {
        Transition simplified = comparer.simplify(shortest, observableName);
        return rerunConfirms(simplified, observableName) ? simplified : shortest;
    }

    /** Runs a transition again, and returns whether the observable still differs. */
    private boolean rerunConfirms(Transition transition, String observableName) {
        differences.rerunToDropNoise(transition);
        return differsIn(transition, observableName);
    }

    private boolean differsIn(Transition transition, String observableName) {
        return differences.differsIn(transition, observableName);
    }

    /** Whether a transition differs in a call's result, in data or in the state of a page. */
    private boolean hasMajorDifference(Transition transition) {
        return differences.of(transition).stream()
                .map(difference -> difference.observable().category())
                .anyMatch(category ->
                        category == Category.RESULT || category == Category.DATA || category == Category.PAGE_STATE);
    }
}
