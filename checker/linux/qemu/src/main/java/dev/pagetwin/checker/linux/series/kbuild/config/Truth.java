package dev.pagetwin.checker.linux.series.kbuild.config;

/** A three-valued truth, ordered so that "and" is the minimum and "or" the maximum. */
public enum Truth {
    NO,
    UNKNOWN,
    YES;

    static Truth of(boolean value) {
        return value ? YES : NO;
    }

    public Truth not() {
        return this == UNKNOWN ? UNKNOWN : of(this == NO);
    }

    public Truth and(Truth other) {
        return compareTo(other) < 0 ? this : other;
    }

    public Truth or(Truth other) {
        return compareTo(other) > 0 ? this : other;
    }
}
