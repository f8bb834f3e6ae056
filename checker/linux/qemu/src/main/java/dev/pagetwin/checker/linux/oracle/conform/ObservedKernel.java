package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.PageState;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.model.script.page.AbstractPage;
import dev.pagetwin.checker.model.script.page.AbstractPage.Flag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Makes system calls on a distribution's kernel under QEMU, and returns the state of its pages. {@link Conformance}
 * compares that state with the model's.
 *
 * <p>To read pages, this class appends {@code observe} calls to the test program. At each of them, our QEMU plugin
 * reads the state from the kernel's memory. The plugin can do so only while no kernel thread is at work on the pages.
 * So the programs have the setting {@link Arg#SETTLED}, which lets the kernel finish its deferred work before each
 * call.
 *
 * <p>The calls come from a {@link KernelWorkload}, and count pages of the model. A workload with large folios may be
 * <i>scaled</i>: each page of the model then stands for several real pages, such as 256 for a THP.
 */
public final class ObservedKernel implements PageSource, AutoCloseable {
    /** Sleeps so that the kernel's threads can finish their work, such as I/O. */
    private static final Call AWAIT_IO = Call.parse("sleep wait=3000");

    /** Sleeps until ksmd has woken for the last time. */
    private static final Call AWAIT_KSMD = Call.parse("sleep wait=30000");

    /** Clears the access flags of a process's PTEs. */
    private static final Call CLEAR_YOUNG = Call.parse("inspect walk=clear_refs");

    /** How many times to try reading the state, with a sleep in between. */
    private static final int TRIES_TO_READ = 3;

    private final Runner runner;

    private ObservedKernel(Runner runner) {
        this.runner = runner;
    }

    /**
     * Boots a kernel to find its <i>layout</i>: the addresses and structure offsets that the plugin needs. The returned
     * object boots the kernel again when it is first used, and gives that layout to the plugin.
     *
     * @throws Unsupported if its pages cannot be read
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static ObservedKernel boot(VmConfig vm) {
        try (Runner withoutLayout = new Runner(vm)) {
            return new ObservedKernel(new Runner(vm.withLayout(StockLayout.read(withoutLayout))));
        }
    }

    /**
     * Returns the state of the workload's compared pages after these calls.
     *
     * @throws KernelFailure if the kernel fails, as by a crash or lost data
     * @throws Unsupported if the run ends early without a failure, or the plugin cannot read the state
     */
    @Override
    public List<AbstractPage> after(KernelWorkload workload, List<Call> calls) {
        // The search tries many last calls after the same earlier calls. So pause before the last call: the runner
        // keeps a snapshot there, and need not repeat the earlier calls next time.
        Program withoutLastCall = realProgram(workload, calls.subList(0, calls.size() - 1));
        requirePassed(runner.pauseAfter(/* earlier= */ null, withoutLastCall), calls);
        Program program = realProgram(workload, calls);
        Memory finalVmas = memoryAfter(Memory.initial(workload.start().setup()), calls);
        List<Call> observations = observeCalls(workload, finalVmas);
        for (int tries = 0; tries < TRIES_TO_READ; tries++) {
            List<AbstractPage> pages = readPages(workload, program, observations, calls);
            if (pages != null) {
                return pages;
            }
            // Sleep to let the kernel finish its work, and try again. The failed observations have run already, so they
            // stay in the program.
            Call sleep = AWAIT_IO.with(Arg.MM, observations.get(0).mm());
            program = program.followedBy(observations).followedBy(List.of(sleep));
        }
        throw new Unsupported("the plugin could not read the kernel's state after " + calls);
    }

    /**
     * Appends {@code observe} calls to a program, resumes the paused run, and returns the compared pages. Returns null
     * if the plugin has read nothing, which happens while a thread such as khugepaged is runnable.
     *
     * @param calls the workload's calls, for error messages
     */
    private @Nullable List<AbstractPage> readPages(
            KernelWorkload workload, Program program, List<Call> observations, List<Call> calls) {
        Program observing = program.followedBy(observations);
        Trace trace = requirePassed(runner.resume(observing, /* unchecked= */ false), calls);
        Map<String, AbstractPage> pages = new HashMap<>();
        // Visit the appended observe calls. A trace numbers calls from 1.
        for (int call = program.calls().size() + 1; call <= observing.calls().size(); call++) {
            GuestState state = trace.states().get(call);
            long[] descriptors = trace.pageTables(call);
            if (state == null || descriptors == null) {
                return null;
            }
            List<PageState> samples = PageState.of(observing, trace, call);
            // Each call has observed the pages at both ends of its range.
            for (PageState endPage : List.of(samples.get(0), samples.get(samples.size() - 1))) {
                AbstractPage withoutDirtyBits = GuestPages.of(state, endPage, descriptors[endPage.page()]);
                AbstractPage page = GuestPages.withDirtyBits(withoutDirtyBits, endPage, descriptors);
                // The name of the process and the model's number of the page, such as "A0".
                String address = Arg.MM.text(endPage.mm()) + endPage.page() / workload.realPagesPerModelPage();
                // In a scaled workload the model has no contpte blocks, so the contiguous bit is left out.
                boolean isContiguous = workload.realPagesPerModelPage() == 1 && endPage.has("cont");
                pages.put(address, page.with(Flag.CONT, isContiguous));
            }
        }
        return workload.addresses().stream()
                .map(address -> pages.getOrDefault(address, AbstractPage.EMPTY))
                .toList();
    }

    /** Returns the trace of a run that has passed all its calls and is now paused. Throws for any other run. */
    private static Trace requirePassed(Outcome outcome, List<Call> calls) {
        if (!outcome.isPaused()) {
            Failure failure = outcome.failure();
            if (failure != null) {
                throw new KernelFailure(failure.title());
            }
            throw new Unsupported("the kernel did not pass " + calls + ": " + outcome.whyAbandoned());
        }
        return outcome.trace();
    }

    /**
     * Returns the {@code observe} calls for all compared pages that are mapped. The plugin reads the pages at both ends
     * of a call's range, so each call covers two compared pages.
     */
    private static List<Call> observeCalls(KernelWorkload workload, Memory memory) {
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

    /**
     * Translates a workload's calls into the program that the kernel runs. It has real page numbers, and further calls
     * that make reclaim and KSM predictable.
     */
    private static Program realProgram(KernelWorkload workload, List<Call> calls) {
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
        Call setup = workload.start().setup().with(Arg.PAGES, workload.pages() * workload.realPagesPerModelPage());
        return new Program(setup.with(Arg.SETTLED, true).with(Arg.READAHEAD, "none"), real);
    }

    /** Converts the addresses and the length of a call from the model's pages to real ones. */
    private static Call scaledUp(Call call, KernelWorkload workload) {
        Call real = call;
        for (Arg arg : List.of(Arg.VA, Arg.LEN, Arg.TO)) {
            real = real.with(arg, call.get(arg) * workload.realPagesPerModelPage());
        }
        return real;
    }

    /** The VMAs that the specification predicts after some calls. A call that it does not define changes nothing. */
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

    @Override
    public void close() {
        runner.close();
    }
}
