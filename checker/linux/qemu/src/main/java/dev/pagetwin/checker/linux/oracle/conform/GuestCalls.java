package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Translates a workload's calls for the real kernel: scales the model's pages up, and adds calls that make the kernel
 * predictable and read its pages.
 */
final class GuestCalls {
    /** Sleeps until ksmd has woken for the last time. */
    private static final Call AWAIT_KSMD = Call.parse("sleep wait=30000");

    private static final Call CLEAR_YOUNG = Call.parse("inspect walk=clear_refs");

    private GuestCalls() {}

    /** {@link Arg#SETTLED} lets the kernel finish its deferred work before each call. */
    static Program program(KernelWorkload workload, List<Call> calls) {
        List<Call> real = new ArrayList<>();
        Memory memory = Memory.initial(workload.start().setup());
        for (Call call : calls) {
            if (call.type() == CallType.RECLAIM) {
                // Reclaim would skip the pages that were accessed recently.
                liveProcesses(memory).forEach(mm -> real.add(CLEAR_YOUNG.with(Arg.MM, mm)));
            }
            real.add(scaledUp(call, workload));
            memory = memoryAfter(memory, List.of(call));
            if (call.type() == CallType.KSM) {
                // ksmd wakes once more after it is stopped, and the plugin reads nothing while it can run.
                real.add(AWAIT_KSMD.with(Arg.MM, call.mm()));
            }
        }
        Call setup =
                workload.start().setup().with(Arg.PAGES, workload.pagesPerProcess() * workload.realPagesPerModelPage());
        return new Program(setup.with(Arg.SETTLED, true).with(Arg.READAHEAD, "none"), real);
    }

    /** The plugin reads the pages at both ends of a range, so each {@code observe} covers two compared pages. */
    static List<Call> observationsAfter(KernelWorkload workload, List<Call> calls) {
        Memory memory = memoryAfter(Memory.initial(workload.start().setup()), calls);
        List<Call> observations = new ArrayList<>();
        for (int mm : liveProcesses(memory)) {
            List<Integer> mapped = workload.comparedPages().stream()
                    .filter(va -> memory.vma(mm, va).mapped())
                    .toList();
            for (int i = 0; i < mapped.size(); i += 2) {
                int first = mapped.get(i);
                int last = mapped.get(Math.min(i + 1, mapped.size() - 1));
                Call pair = Call.of(CallType.OBSERVE)
                        .with(Arg.MM, mm)
                        .with(Arg.VA, first)
                        .with(Arg.LEN, last - first + 1);
                observations.add(scaledUp(pair, workload));
            }
        }
        return observations;
    }

    private static Call scaledUp(Call call, KernelWorkload workload) {
        Call real = call;
        for (Arg arg : List.of(Arg.VA, Arg.LEN, Arg.TO)) {
            real = real.with(arg, call.get(arg) * workload.realPagesPerModelPage());
        }
        return real;
    }

    /** A call that the specification does not define changes nothing. */
    private static Memory memoryAfter(Memory start, List<Call> calls) {
        Memory memory = start;
        for (Call call : calls) {
            memory = Objects.requireNonNullElse(new Step(call).predictVmas(memory), memory);
        }
        return memory;
    }

    private static List<Integer> liveProcesses(Memory memory) {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .boxed()
                .toList();
    }
}
