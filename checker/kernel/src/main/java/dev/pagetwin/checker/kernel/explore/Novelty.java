package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.spec.syscall.CallType;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.NonNull;

/** Orders transitions for work that only some of them can get. */
final class Novelty {
    private Novelty() {}

    static List<Transition> order(List<Transition> transitions) {
        return order(transitions, any -> false);
    }

    /**
     * First come those with a new way through the patch, then with one that is new for their type of call, then with a
     * new way through the changed functions, then those that are {@code special}, and then those whose context is new for
     * their type, or whose way is new for their type in their root. Within each of these
     * classes the types of call take turns, and the roots.
     */
    static List<Transition> order(List<Transition> transitions, Predicate<Transition> special) {
        Set<List<Object>> seen = new HashSet<>();
        Map<List<Object>, Integer> turns = new HashMap<>();
        List<Place> places = new ArrayList<>();
        for (Transition one : transitions) {
            CallType type = one.call().type();
            String root = one.from().root().name();
            List<Boolean> classes = List.of(
                    seen.add(List.of(one.path())),
                    seen.add(List.of(one.path(), type)),
                    seen.add(List.of(one.way())),
                    special.test(one),
                    seen.add(List.of(one.way(), type)),
                    seen.add(List.of(one.path(), type, root)),
                    true);
            int rank = classes.indexOf(true);
            places.add(
                    new Place(one, rank, count(turns, List.of(rank, type)), count(turns, List.of(rank, type, root))));
        }
        return places.stream().sorted(Place.ORDER).map(Place::transition).toList();
    }

    /** Counts a key, and returns how often it was counted. */
    static <K extends @NonNull Object> int count(Map<K, Integer> counts, K key) {
        int count = counts.getOrDefault(key, 0) + 1;
        counts.put(key, count);
        return count;
    }

    private record Place(Transition transition, int rank, int ofType, int inRoot) {
        static final Comparator<Place> ORDER = Comparator.comparingInt(Place::rank)
                .thenComparingInt(Place::inRoot)
                .thenComparingInt(Place::ofType);
    }
}
