package dev.pagetwin.checker.linux.search;

public enum Counter {
    STEPS("steps"),
    TRANSITIONS("transitions"),
    REPLAYED("counterexamples"),
    INJECTED("injected failures"),
    SCHEDULES("schedules"),
    RANDOM_PROGRAMS("programs"),
    /** The calls of random programs that the specification has judged. */
    CALLS("calls"),
    SLOW_PROGRAMS("slow programs"),
    LITMUS_RUNS("runs of litmus tests"),
    LEAK_CHECKS("leak checks"),
    CHECKED_FOR_LEAKS("transitions and schedules checked for leaks"),
    CHECKED_FOR_REGRESSIONS("programs checked for regressions"),
    CHECKED_FOR_PAGING("programs checked for the rules on reclaim and mlock"),
    PAGING_BROKEN_ON_BASE("programs in which the base breaks one of those too"),

    /** The jobs of fault injection that stopped at their limit. */
    CAPPED("calls with more to inject"),
    OVERLAPPED("schedules whose calls overlapped"),
    PREEMPTED_TWICE("schedules with two preemptions"),
    ON_TWO_CPUS("schedules on two CPUs"),
    IN_FLUSH("schedules that stop a CPU in a TLB flush"),
    /** The calls after which the plugin has read the kernel's state. */
    STATES("states read"),
    /** The calls after which the state was not read, since the kernel was busy or the state too large. */
    BUSY_STATES("states not at rest");

    private final String label;

    Counter(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }
}
