package dev.pagetwin.impl;

import org.apiguardian.api.API;

/** The value of each {@link Threshold} in one machine. With tiny ones, a few steps cross them all. */
@API(status = API.Status.INTERNAL)
public enum Thresholds {
    REAL,
    TINIEST,
    TINY;

    private static final ScopedValue<Observer> OBSERVER = ScopedValue.newInstance();

    /** Hears on which side of a tiny threshold the code has gone on. */
    public interface Observer {
        void reached(Threshold threshold, boolean isAbove);
    }

    /** The scope in which the observer hears of the machines that the same thread drives. */
    public static ScopedValue.Carrier observedBy(Observer observer) {
        return ScopedValue.where(OBSERVER, observer);
    }

    public int of(Threshold threshold) {
        return threshold.in(this);
    }

    /** The exponent of a value that is a power of two. */
    public int log2Of(Threshold threshold) {
        return Integer.numberOfTrailingZeros(of(threshold));
    }

    /** Returns {@code isAbove}, so that a call can stand for the condition of a branch. */
    public boolean reach(Threshold threshold, boolean isAbove) {
        if (this != REAL && OBSERVER.isBound()) {
            OBSERVER.get().reached(threshold, isAbove);
        }
        return isAbove;
    }
}
