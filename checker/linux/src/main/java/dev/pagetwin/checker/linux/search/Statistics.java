package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.observe.Usage;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.syscall.Call;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a search did, so that a pass can say what was tested. Counters have names such as {@code call mmap}. */
public final class Statistics {
    /** The work done; see {@link SearchBudget}. */
    public static final String STEPS = "steps";

    /** The tests of each strategy: the plural of its {@link Strategy.Name#unit}. */
    public static final String TRANSITIONS = "transitions",
            REPLAYED = "counterexamples",
            INJECTED = "injected failures",
            SCHEDULES = "schedules",
            CALLS = "calls",
            SLOW_PROGRAMS = "slow programs";

    public static final String CHECKED_FOR_LEAKS = "transitions and schedules checked for leaks",
            CHECKED_FOR_REGRESSIONS = "programs checked for regressions",
            CAPPED = "calls with more to inject",
            OVERLAPPED = "schedules whose calls overlapped",
            PREEMPTED_TWICE = "schedules with two preemptions",
            ON_TWO_CPUS = "schedules on two CPUs",
            IN_FLUSH = "schedules that stop a CPU in a TLB flush",
            RACES_COMPARED = "outcomes of races compared with the base",
            RACES_UNDECIDED = "outcomes of races that the base may not have";

    /** The prefix of the counters of schedules for each type of racing call. */
    public static final String RACING = "racing ";

    /** The prefixes of the counters for each {@link MmuRule}, {@link Exemption} and invariant. */
    public static final String MONITOR = "monitor ", EXEMPTION = "exemption ", INVARIANT = "invariant ";

    /** The prefix of the calls that have passed in the programs of each promise of the ABI. */
    public static final String PROMISE = "promise ";

    /** The steps after which the state was read, and those after which the kernel was not at rest. */
    public static final String STATES = "states read", BUSY_STATES = "states not at rest";

    private final SortedMap<String, Long> counters = new TreeMap<>();

    public long get(String name) {
        return counters.getOrDefault(name, 0L);
    }

    /** The counters whose names start with a prefix, by the rest of the name. */
    public SortedMap<String, Long> group(String prefix) {
        SortedMap<String, Long> group = new TreeMap<>();
        counters.subMap(prefix, prefix + Character.MAX_VALUE)
                .forEach((name, count) -> group.put(name.substring(prefix.length()), count));
        return group;
    }

    public void add(String name, long count) {
        if (count > 0) {
            counters.merge(name, count, Long::sum);
        }
    }

    public void add(Statistics other) {
        other.counters.forEach(this::add);
    }

    /** Counts the checks of the monitors and invariants. */
    public void addChecks(Outcome outcome) {
        outcome.monitoring().invariants().reached().forEach((name, count) -> add(INVARIANT + name, count));
        add(STATES, outcome.trace().states().size());
        add(BUSY_STATES, outcome.trace().busyStates());
        MmuChecks checks = outcome.monitoring().rules();
        for (MmuRule rule : MmuRule.values()) {
            add(MONITOR + rule.title(), checks.reached(rule));
        }
        for (Exemption exemption : Exemption.values()) {
            add(EXEMPTION + Output.lower(exemption), checks.exempted(exemption));
        }
    }

    /** Counts the calls of a random program. */
    public void add(Outcome outcome) {
        add("programs", 1);
        add(CALLS, outcome.judged());

        add("abandoned " + outcome.abandoned(), outcome.abandoned() == null ? 0 : 1);
        for (int i = 1; i <= outcome.judged(); i++) {
            Call call = outcome.program().calls().get(i - 1);
            Trace.Completion done = outcome.trace().completion(i);
            add("call " + call.type().text(), done != null && done.seen().result() >= 0 ? 1 : 0);
        }
    }

    void add(Usage growth) {
        add("leak checks", 1);
        growth.vmstat().forEach((event, count) -> add("vmstat " + event, count));
    }
}
