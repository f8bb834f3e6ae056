package dev.pagetwin.checker.litmus.syscall.page;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Operations on small sets that leave their arguments alone and keep the order, so that reports are repeatable. */
public final class Sets {
    private Sets() {}

    public static <T extends Object> Set<T> union(Set<T> first, Set<T> second) {
        if (second.isEmpty()) {
            return first;
        }
        if (first.isEmpty() || first.equals(second)) {
            return second;
        }
        Set<T> result = new LinkedHashSet<>(first);
        result.addAll(second);
        return result;
    }

    public static <T extends Object, R extends Object> Set<R> flatMap(Set<T> set, Function<T, Set<R>> mapper) {
        Set<R> result = Set.of();
        for (T element : set) {
            result = union(result, mapper.apply(element));
        }
        return result;
    }

    public static <T extends Object, R extends Object> Set<R> map(Set<T> set, Function<T, R> mapper) {
        return Sets.<T, R>flatMap(set, element -> Set.of(mapper.apply(element)));
    }

    public static <T extends Object> Set<T> filter(Set<T> set, Predicate<T> test) {
        return Sets.<T, T>flatMap(set, element -> test.test(element) ? Set.of(element) : Set.of());
    }

    public static <T extends Object> boolean any(Set<T> set, Predicate<T> test) {
        return !filter(set, test).isEmpty();
    }
}
