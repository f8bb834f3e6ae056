package dev.pagetwin.checker.linux.search;

import java.util.Locale;

/** A kind of test, as {@code --strategy} and the report name it. Each consists of one or more {@link Source}s. */
public enum Strategy {
    DIRECTED("transition", Counter.TRANSITIONS),
    REPLAY("counterexample", Counter.REPLAYED),
    FAULT_INJECTION("injected failure", Counter.INJECTED),
    RACES("schedule", Counter.SCHEDULES),
    RANDOM("call", Counter.CALLS),
    SLOW_PATHS("slow program", Counter.SLOW_PROGRAMS);

    private final String unit;
    private final Counter tests;

    Strategy(String unit, Counter tests) {
        this.unit = unit;
        this.tests = tests;
    }

    public String unit() {
        return unit;
    }

    public Counter tests() {
        return tests;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
