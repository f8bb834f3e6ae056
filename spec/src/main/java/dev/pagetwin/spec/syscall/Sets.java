package dev.pagetwin.spec.syscall;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** Operations on small sets that leave their arguments alone and keep the order, so that reports are repeatable. */
final class Sets {
    private Sets() {}

    static <T extends Object> Set<T> union(Set<T> first, Set<T> second) {
        if (second.isEmpty()) {
            return first;
        }
        if (first.isEmpty() || first.equals(second)) {
            return second;
        }
        Set<T> all = new LinkedHashSet<>(first);
        all.addAll(second);
        return all;
    }

    static <T extends Object, R extends Object> Set<R> flatMap(Set<T> set, Function<T, Set<R>> each) {
        Set<R> all = Set.of();
        for (T one : set) {
            all = union(all, each.apply(one));
        }
        return all;
    }

    static <T extends Object, R extends Object> Set<R> map(Set<T> set, Function<T, R> each) {
        return Sets.<T, R>flatMap(set, one -> Set.of(each.apply(one)));
    }

    static <T extends Object> Set<T> filter(Set<T> set, Predicate<T> test) {
        return Sets.<T, T>flatMap(set, one -> test.test(one) ? Set.of(one) : Set.of());
    }

    static <T extends Object> boolean any(Set<T> set, Predicate<T> test) {
        return !filter(set, test).isEmpty();
    }
}
