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
 * Covers the transitions that differ from the base with few {@link Change}s. One cause moves many observables, so a
 * transition is mostly in one change only: the change of its result or data if these differ, else the change of its
 * most widespread observable.
 */
final class ChangeGrouping {
    private final Comparer comparer;

    /** The transitions that are in no change yet, shortest first. */
    private final List<Transition> ungrouped;

    /** The differences that were no noise, for each transition that was run again. */
    private final Map<Transition, List<Difference>> confirmed = new IdentityHashMap<>();

    /** The observables that a change accounts for in every transition. */
    private final Set<String> explained = new HashSet<>();

    private int noisyTransitions;

    ChangeGrouping(Comparer comparer, List<Transition> transitions) {
        this.comparer = comparer;
        this.ungrouped = new ArrayList<>(transitions);
    }

    List<Change> group() {
        List<Change> changes = new ArrayList<>();
        for (String observable = nextObservable(); observable != null; observable = nextObservable()) {
            List<Transition> members = members(observable);
            if (!members.isEmpty()) {
                changes.add(extract(observable, members));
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
        ungrouped.removeIf(transition -> differences(transition).isEmpty());
        Map<Observable, Integer> counts = new LinkedHashMap<>();
        for (Transition transition : ungrouped) {
            differences(transition).stream()
                    .map(Difference::observable)
                    .map(observable -> new Observable(observable.category(), observable.name(), ""))
                    .distinct()
                    .forEach(anywhere -> counts.merge(anywhere, 1, Integer::sum));
        }
        Comparator<Observable> order = Comparator.comparingInt((Observable observable) ->
                        Math.min(observable.category().ordinal(), Category.PROCESS.ordinal()))
                .thenComparingInt(observable -> -counts.getOrDefault(observable, 0))
                .thenComparing(Observable::category);
        return counts.isEmpty() ? null : Collections.min(counts.keySet(), order).name();
    }

    /** The transitions in which an observable differs. Once one has confirmed that, the others are believed. */
    private List<Transition> members(String observable) {
        List<Transition> members = new ArrayList<>();
        for (Transition transition : ungrouped) {
            if (members.isEmpty() && differs(transition, observable)) {
                confirm(transition);
            }
            if (differs(transition, observable)) {
                members.add(transition);
            }
        }
        return members;
    }

    /** Makes a change of these transitions, and takes what it accounts for out of the grouping. */
    private Change extract(String observable, List<Transition> members) {
        Transition simplest = comparer.simplify(members.get(0), observable);
        confirm(simplest);
        Transition example = differs(simplest, observable) ? simplest : members.get(0);
        Change change = Change.of(comparer.features(), observable, example, differences(example), members);
        if (concernsPages(example)) {
            ungrouped.removeIf(transition -> differs(transition, observable));
        } else {
            // A counter that differs everywhere must not stand for what happens to the pages.
            ungrouped.removeIf(transition -> differs(transition, observable) && !concernsPages(transition));
            explained.addAll(change.names());
        }
        return change;
    }

    private void confirm(Transition transition) {
        if (confirmed.containsKey(transition)) {
            return;
        }
        List<Difference> real = comparer.confirm(transition);
        confirmed.put(transition, real);
        if (real.size() < transition.differences().size() && !comparer.stop().requested()) {
            noisyTransitions++;
        }
    }

    /** The differences of a transition that are neither known to be noise, nor accounted for. */
    private List<Difference> differences(Transition transition) {
        return confirmed.getOrDefault(transition, transition.differences()).stream()
                .filter(difference ->
                        !explained.contains(difference.observable().name()))
                .toList();
    }

    private boolean differs(Transition transition, String observable) {
        return Change.find(differences(transition), observable).isPresent();
    }

    private boolean concernsPages(Transition transition) {
        return differences(transition).stream()
                .map(difference -> difference.observable().category())
                .anyMatch(category -> category == Category.PAGE_STATE || category.compareTo(Category.DATA) <= 0);
    }
}
