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
 * The Linux side of a {@link Conformance} search: a stock kernel under QEMU, which makes calls and shows the state of
 * its pages. Our QEMU plugin reads that state from the kernel's memory, which it can do only while no kernel thread is
 * at work on the pages. As in a litmus test, the programs have the setting {@link Arg#SETTLED}, which lets the kernel
 * finish deferred work before pages are observed.
 *
 * <p>A workload may be <i>scaled</i>: each page of the model then stands for
 * {@link KernelWorkload#realPagesPerModelPage} real pages, so that a small folio of the model can stand for a large
 * folio of Linux.
 */
public final class ObservedKernel implements PageSource, AutoCloseable {
    /** Sleeps so that the kernel's threads can finish their work, such as I/O. */
    private static final Call AWAIT_IO = Call.parse("sleep wait=3000");

    /** Sleeps until ksmd has woken for the last time. */
    private static final Call AWAIT_KSMD = Call.parse("sleep wait=30000");

    /** Clears the access flags of a process's PTEs. */
    private static final Call CLEAR_YOUNG = Call.parse("inspect walk=clear_refs");

    /** How often to try reading the state, with a sleep in between. */
    private static final int TRIES_TO_READ = 3;

    private final Runner runner;

    private ObservedKernel(Runner runner) {
        this.runner = runner;
    }

    /**
     * Boots a kernel to find its layout. The first use boots it again, with that layout for the plugin.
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
     * @throws KernelFailure if the calls fail a check
     * @throws Unsupported if the calls are abandoned, or the plugin cannot read the state
     */
    @Override
    public List<AbstractPage> after(KernelWorkload workload, List<Call> calls) {
        // The search tries many last calls after the same earlier calls. The runner keeps a snapshot of the state
        // before the last call.
        Program withoutLastCall = realProgram(workload, calls.subList(0, calls.size() - 1));
        requirePassed(runner.pauseAfter(/* earlier= */ null, withoutLastCall), calls);
        Program program = realProgram(workload, calls);
        List<Call> observations = observeCalls(
                workload, memoryAfter(Memory.initial(workload.start().setup()), calls));
        for (int tries = 0; tries < TRIES_TO_READ; tries++) {
            List<AbstractPage> pages = readPages(workload, program, observations, calls);
            if (pages != null) {
                return pages;
            }
            // Let the kernel finish its work, and try again.
            program = program.followedBy(observations)
                    .followedBy(
                            List.of(AWAIT_IO.with(Arg.MM, observations.get(0).mm())));
        }
        throw new Unsupported("the plugin could not read the kernel's state after " + calls);
    }

    /**
     * Resumes a program with {@code observe} calls, and returns the compared pages. Returns null if the plugin has read
     * nothing, which happens while a thread such as khugepaged is runnable.
     *
     * @param calls the workload's calls, for error messages
     */
    private @Nullable List<AbstractPage> readPages(
            KernelWorkload workload, Program program, List<Call> observations, List<Call> calls) {
        Program observing = program.followedBy(observations);
        Trace trace = requirePassed(runner.resume(observing, /* unchecked= */ false), calls);
        Map<String, AbstractPage> pages = new HashMap<>();
        for (int call = program.calls().size() + 1; call <= observing.calls().size(); call++) {
            GuestState state = trace.states().get(call);
            long[] descriptors = trace.pageTables(call);
            if (state == null || descriptors == null) {
                return null;
            }
            List<PageState> samples = PageState.of(observing, trace, call);
            // Each call has observed the pages at both ends of its range.
            for (PageState endPage : List.of(samples.get(0), samples.get(samples.size() - 1))) {
                AbstractPage page = GuestPages.withDirtyBits(
                        GuestPages.of(state, endPage, descriptors[endPage.page()]), endPage, descriptors);
                // The name of the process and the model's number of the page, such as "A0".
                String address = Arg.MM.text(endPage.mm()) + endPage.page() / workload.realPagesPerModelPage();
                // A scaled-down folio has no contpte blocks in the model.
                pages.put(address, page.with(Flag.CONT, workload.realPagesPerModelPage() == 1 && endPage.has("cont")));
            }
        }
        return workload.addresses().stream()
                .map(address -> pages.getOrDefault(address, AbstractPage.EMPTY))
                .toList();
    }

    /** Returns the trace of a program that has passed and is paused, and throws for any other. */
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
