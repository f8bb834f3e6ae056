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

/** Counts what the tests have done, so that a PASS can say what was tested. Numbers that are 0 are not stored. */
public final class Statistics {
    private final SortedMap<Counter, Long> counters = new TreeMap<>();
    private final SortedMap<CounterGroup, SortedMap<String, Long>> groups = new TreeMap<>();

    public long get(Counter counter) {
        return counters.getOrDefault(counter, 0L);
    }

    public long get(CounterGroup group, String member) {
        return group(group).getOrDefault(member, 0L);
    }

    public SortedMap<String, Long> group(CounterGroup group) {
        SortedMap<String, Long> members = groups.get(group);
        return members == null ? new TreeMap<>() : new TreeMap<>(members);
    }

    public long sum(CounterGroup group) {
        return group(group).values().stream().mapToLong(Long::longValue).sum();
    }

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

    public void addChecks(Outcome outcome) {
        addInvariantChecks(outcome);
        addMmuChecks(outcome);
        addDetours(outcome.program().calls(), outcome.trace());
    }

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

    private void addMmuChecks(Outcome outcome) {
        MmuTrace mmu = outcome.trace().mmu();
        if (!mmu.events().isEmpty()) {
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

    private void addDetours(List<Call> calls, Trace trace) {
        // Call 0 is the setup, which is not counted.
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

    void addLeakCheck(Usage increaseDuringCheck) {
        add(Counter.LEAK_CHECKS, 1);
        increaseDuringCheck.vmstat().forEach((event, count) -> add(CounterGroup.VMSTAT, event, count));
    }
}
