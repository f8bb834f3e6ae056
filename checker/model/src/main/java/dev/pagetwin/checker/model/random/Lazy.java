package dev.pagetwin.checker.model.random;

import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/** A plan that is made when its turn comes, so that an early failure does not wait for it. Thread-safe. */
final class Lazy<T extends Object> {
    private final Supplier<T> make;
    private volatile @MonotonicNonNull T value;

    Lazy(Supplier<T> make) {
        this.make = make;
    }

    T get() {
        T known = value;
        return known != null ? known : makeOnce();
    }

    private synchronized T makeOnce() {
        if (value == null) {
            value = make.get();
        }
        return value;
    }
}
