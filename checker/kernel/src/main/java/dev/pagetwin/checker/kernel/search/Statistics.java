package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.observe.Usage;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuRule;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a search did, so that a pass can say what was tested. Counters have names such as {@code call mmap}. */
public final class Statistics {
    /** The number of sessions that have run. */
    public static final String SESSIONS = "sessions";
    /** The part of the budget that is used up, in calls. */
    public static final String SPENT = "budget spent";

    /** The prefixes of the counters for each {@link MmuRule}, {@link Exemption} and invariant. */
    public static final String MONITOR = "monitor ", EXEMPTION = "exemption ", INVARIANT = "invariant ";

    /** The steps after which the state was read, and those after which the kernel was not at rest. */
    public static final String STATES = "states read", BUSY_STATES = "states not at rest";

    static final String TRIAGE = "cost of triage";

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

    void add(Outcome outcome) {
        addChecks(outcome);
        add("programs", 1);
        add("calls", outcome.judged());

        add("swap " + Arg.SWAP.text(outcome.program().setup().get(Arg.SWAP)), outcome.judged());
        add("abandoned " + outcome.abandoned(), outcome.abandoned() == null ? 0 : 1);
        for (int i = 1; i <= outcome.judged(); i++) {
            Call call = outcome.program().calls().get(i - 1);
            Trace.Completion done = outcome.trace().completion(i);
            Trace.Completion next = outcome.trace().completion(i + 1);
            add(
                    "calls unchecked",
                    outcome.program().setup().has(Arg.UNCHECKED) || call.type().invisible() ? 1 : 0);
            if (done != null) {
                add("call " + call.type().text(), done.seen().result() >= 0 ? 1 : 0);
                add("injected failures", done.injected() || call.has(Arg.KILL) ? 1 : 0);
                if (call.has(Arg.RACE) && next != null && next.start() > done.start() && next.start() < done.end()) {
                    add("races", 1);
                    add("races on two CPUs", outcome.program().setup().has(Arg.CPUS) ? 1 : 0);
                }
            }
        }
    }

    void add(Usage growth) {
        add("leak checks", 1);
        growth.vmstat().forEach((event, count) -> add("vmstat " + event, count));
    }
}
