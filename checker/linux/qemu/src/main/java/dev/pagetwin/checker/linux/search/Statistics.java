package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import dev.pagetwin.spec.monitor.MmuRule;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts what the tests of a real kernel have done, so that the report of a PASS can say what was tested.
 *
 * <p>A {@link Counter} is a single number. A {@link CounterGroup} has one number for each of its named
 * <em>members</em>: the group {@code CALL}, for example, has the member {@code "mmap"}. Numbers that are 0 are not
 * stored.
 */
public final class Statistics {
    private final SortedMap<Counter, Long> counters = new TreeMap<>();
    private final SortedMap<CounterGroup, SortedMap<String, Long>> groups = new TreeMap<>();

    public long get(Counter counter) {
        return counters.getOrDefault(counter, 0L);
    }

    public long get(CounterGroup group, String member) {
        return group(group).getOrDefault(member, 0L);
    }

    /** Returns a copy of a group's counters, by member. */
    public SortedMap<String, Long> group(CounterGroup group) {
        SortedMap<String, Long> members = groups.get(group);
        return members == null ? new TreeMap<>() : new TreeMap<>(members);
    }

    /** The sum over all members of a group. */
    public long sum(CounterGroup group) {
        return group(group).values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns every counter by its name in a report. */
    public SortedMap<String, Long> byLabel() {
        SortedMap<String, Long> labelled = new TreeMap<>();
        counters.forEach((counter, count) -> labelled.put(counter.label(), count));
        groups.forEach(
                (group, members) -> members.forEach((member, count) -> labelled.put(group.label(member), count)));
        return labelled;
    }

    public void add(Counter counter, long count) {
        if (count > 0) {
            counters.merge(counter, count, Long::sum);
        }
    }

    public void add(CounterGroup group, String member, long count) {
        if (count > 0) {
            groups.computeIfAbsent(group, _ -> new TreeMap<>()).merge(member, count, Long::sum);
        }
    }

    public void add(Statistics other) {
        other.counters.forEach(this::add);
        other.groups.forEach((group, members) -> members.forEach((member, count) -> add(group, member, count)));
    }

    /**
     * Counts the checks of invariants, TLB rules and tag rules that were made during one run of a test program. Also
     * counts the calls that were not plain system calls; see {@link #addDetours}.
     */
    public void addChecks(Outcome outcome) {
        addInvariantChecks(outcome);
        addMmuChecks(outcome);
        addDetours(outcome.program().calls(), outcome.trace());
    }

    /** The invariants are checked on a copy of the kernel's data structures, which is taken after each call. */
    private void addInvariantChecks(Outcome outcome) {
        outcome.monitoring()
                .invariants()
                .checkCounts()
                .forEach((name, count) -> add(CounterGroup.INVARIANT, name, count));
        int copiesTaken = outcome.trace().states().size();
        int copiesSkippedWhileKernelWasBusy = outcome.trace().skippedStateCount();
        add(Counter.STATES, copiesTaken);
        add(Counter.BUSY_STATES, copiesSkippedWhileKernelWasBusy);
    }

    /** Counts how often each TLB or tag rule was checked, and how often each permitted exception was used. */
    private void addMmuChecks(Outcome outcome) {
        MmuTrace mmu = outcome.trace().mmu();
        if (!mmu.events().isEmpty()) {
            // Count the run under the break-before-make level that its CPU reports.
            add(CounterGroup.BBM_LEVEL, String.valueOf(mmu.bbmLevel()), 1);
        }
        MmuChecks checks = outcome.monitoring().rules();
        for (MmuRule rule : MmuRule.values()) {
            add(CounterGroup.MONITOR, rule.title(), checks.reached(rule));
        }
        for (Exemption exemption : Exemption.values()) {
            add(CounterGroup.EXEMPTION, Output.lowerCaseName(exemption), checks.exempted(exemption));
        }
    }

    /** Counts the <em>detours</em>: calls of the program that the guest did not carry out as one plain system call. */
    private void addDetours(List<Call> calls, Trace trace) {
        // Calls are numbered from 1. Number 0 is the program's setup, which is not counted.
        for (int number = Math.max(1, trace.firstCall()); number <= calls.size(); number++) {
            Trace.Completion completion = trace.completion(number);
            String note = completion == null
                    ? null
                    : completion.describeDetours(calls.get(number - 1).type());
            if (note != null) {
                add(CounterGroup.DETOUR, note, 1);
            }
        }
    }

    /**
     * Counts a randomly generated program, and those of its calls whose results were checked against the specification.
     * The successful ones among these calls are also counted by type. If the program ended early, the reason is
     * counted.
     */
    public void addRandomProgram(Outcome outcome) {
        add(Counter.RANDOM_PROGRAMS, 1);
        add(Counter.CALLS, outcome.judgedCalls());
        if (outcome.whyAbandoned() != null) {
            add(CounterGroup.ABANDONED, String.valueOf(outcome.whyAbandoned()), 1);
        }
        for (int number = 1; number <= outcome.judgedCalls(); number++) {
            Call call = outcome.program().calls().get(number - 1);
            Trace.Completion completion = outcome.trace().completion(number);
            boolean hasSucceeded = completion != null && completion.seen().result() >= 0;
            if (hasSucceeded) {
                add(CounterGroup.CALL, call.type().text(), 1);
            }
        }
    }

    /** Counts one check for leaks of kernel memory, and the vmstat events that its programs have caused. */
    void addLeakCheck(Usage increaseDuringCheck) {
        add(Counter.LEAK_CHECKS, 1);
        increaseDuringCheck.vmstat().forEach((event, count) -> add(CounterGroup.VMSTAT, event, count));
    }
}
