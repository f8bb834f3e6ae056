package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.observe.PageState;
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
import dev.pagetwin.checker.model.script.page.PageSummary;
import dev.pagetwin.checker.model.script.page.PageSummary.Flag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Makes calls on a stock kernel, and reads its pages by appending {@code observe} calls. The plugin can read only while
 * no thread such as kswapd is runnable, so a reading may have to be repeated.
 */
public final class ObservedKernel implements PageSource, AutoCloseable {
    private static final Call AWAIT_IO = Call.parse("sleep wait=3000");

    private static final int TRIES_TO_READ = 3;

    /** Sleeps until ksmd has woken for the last time. */
    private static final Call AWAIT_KSMD = Call.parse("sleep wait=30000");

    private static final Call CLEAR_YOUNG = Call.parse("inspect walk=clear_refs");

    private final Runner runner;

    private ObservedKernel(Runner runner) {
        this.runner = runner;
    }

    /**
     * Boots a kernel to find its layout. The result boots it again on first use, with that layout for the plugin.
     *
     * @throws Unsupported if its pages cannot be read
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws dev.pagetwin.checker.linux.guest.vm.GuestException if QEMU fails
     */
    public static ObservedKernel boot(VmConfig vm) {
        try (Runner withoutLayout = new Runner(vm)) {
            return new ObservedKernel(new Runner(vm.withLayout(StockLayout.read(withoutLayout))));
        }
    }

    /**
     * @throws KernelFailure if the kernel fails, as by a crash or lost data
     * @throws Unsupported if the run ends early without a failure, or the plugin cannot read the state
     */
    @Override
    public List<PageSummary> pagesAfter(KernelWorkload workload, List<Call> calls) {
        // The search tries many last calls after the same earlier ones, so pause there, where the runner keeps a
        // snapshot.
        Program withoutLastCall = guestProgram(workload, calls.subList(0, calls.size() - 1));
        requirePassed(runner.pauseAfter(withoutLastCall), calls);
        Program program = guestProgram(workload, calls);
        List<Call> observations = observationsAfter(workload, calls);
        for (int tries = 0; tries < TRIES_TO_READ; tries++) {
            Program observing = program.followedBy(observations);
            // The results of the calls are checked against the specification, so lost data is a failure.
            Trace trace = requirePassed(runner.resume(observing, /* unchecked= */ false), calls);
            int firstObservation = program.calls().size() + 1;
            List<PageSummary> pages = observedPages(workload, observing, trace, firstObservation);
            if (pages != null) {
                return pages;
            }
            // The failed observations have run already, so they stay in the program.
            Call sleep = AWAIT_IO.with(Arg.MM, observations.get(0).mm());
            program = observing.followedBy(List.of(sleep));
        }
        throw new Unsupported("the plugin could not read the kernel's state after " + calls);
    }

    /** Null if the plugin has read nothing, which happens while a thread such as khugepaged is runnable. */
    private static @Nullable List<PageSummary> observedPages(
            KernelWorkload workload, Program observing, Trace trace, int firstObservation) {
        Map<String, PageSummary> pageByAddress = new HashMap<>();
        for (int call = firstObservation; call <= observing.calls().size(); call++) {
            GuestState state = trace.states().get(call);
            long[] descriptors = trace.pageTables(call);
            if (state == null || descriptors == null) {
                return null;
            }
            List<PageState> samples = PageState.of(observing, trace, call);
            // Each call has observed the pages at both ends of its range.
            for (PageState endPage : List.of(samples.getFirst(), samples.getLast())) {
                PageSummary page = abstractPage(workload, state, endPage, descriptors);
                pageByAddress.put(addressInModel(workload, endPage), page);
            }
        }
        return workload.addresses().stream()
                .map(address -> pageByAddress.getOrDefault(address, PageSummary.EMPTY))
                .toList();
    }

    private static PageSummary abstractPage(
            KernelWorkload workload, GuestState state, PageState procfs, long[] descriptors) {
        PageSummary withoutDirtyBits = GuestPages.findOrThrow(state, procfs, descriptors[procfs.page()]);
        PageSummary page = GuestPages.withDirtyBits(withoutDirtyBits, procfs, descriptors);
        // If a page of the model stands for several real pages, as with a THP, the model has no contpte blocks.
        boolean isContiguous = workload.realPagesPerModelPage() == 1 && procfs.has("cont");
        return page.with(Flag.CONT, isContiguous);
    }

    private static String addressInModel(KernelWorkload workload, PageState page) {
        String process = Arg.MM.text(page.mm());
        int modelPage = page.page() / workload.realPagesPerModelPage();
        return process + modelPage;
    }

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

    @Override
    public void close() {
        runner.close();
    }

    // Translates a workload's calls for the real kernel: scales the model's pages up, and adds calls that make the
    // kernel predictable and read its pages.

    /** {@link Arg#SETTLED} lets the kernel finish its deferred work before each call. */
    private static Program guestProgram(KernelWorkload workload, List<Call> calls) {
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
    private static List<Call> observationsAfter(KernelWorkload workload, List<Call> calls) {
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
