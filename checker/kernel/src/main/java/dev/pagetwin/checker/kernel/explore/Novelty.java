package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.spec.syscall.CallType;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** Orders transitions for work that only some of them can get. */
final class Novelty {
    private Novelty() {}

    static List<Transition> order(List<Transition> transitions) {
        return order(transitions, any -> false);
    }

    /**
     * First come those with a new way through the patch, then with one that is new for their type of call, then those
     * that are {@code special}, and then those whose way is new for their type in their root. Within each of these
     * classes the types of call take turns, and the roots.
     */
    static List<Transition> order(List<Transition> transitions, Predicate<Transition> special) {
        Set<List<Object>> seen = new HashSet<>();
        Map<List<Object>, Integer> turns = new HashMap<>();
        Map<Transition, Place> places = new IdentityHashMap<>();
        for (Transition one : transitions) {
            CallType type = one.call().type();
            String root = one.from().root().name();
            List<Boolean> classes = List.of(
                    seen.add(List.of(one.path())),
                    seen.add(List.of(one.path(), type)),
                    special.test(one),
                    seen.add(List.of(one.path(), type, root)),
                    true);
            int rank = classes.indexOf(true);
            places.put(
                    one,
                    new Place(
                            rank,
                            turns.merge(List.of(rank, type), 1, Integer::sum),
                            turns.merge(List.of(rank, type, root), 1, Integer::sum)));
        }
        return transitions.stream()
                .sorted(Comparator.comparing(one -> Objects.requireNonNull(places.get(one)), Place.ORDER))
                .toList();
    }

    private record Place(int rank, int ofType, int inRoot) {
        static final Comparator<Place> ORDER = Comparator.comparingInt(Place::rank)
                .thenComparingInt(Place::inRoot)
                .thenComparingInt(Place::ofType);
    }
}
