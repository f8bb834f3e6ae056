package dev.pagetwin.checker.linux.search;

/** A number in the {@link Statistics} of a run. */
public enum Counter {
    /** The work done; see {@link SearchBudget}. */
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

    /** The jobs of fault injection that stopped at their limit, so that their call may have more points to fail. */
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

    /** The counter's name in a report. */
    public String label() {
        return label;
    }
}
