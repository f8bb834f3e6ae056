package dev.pagetwin.checker.linux.conform;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.observe.PageState;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.GuestState;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.checker.linux.vm.VmConfig;
import dev.pagetwin.spec.page.AbstractPage;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A stock kernel under QEMU. After each call it finishes its I/O and drains its LRU batches, which the model lacks. */
public final class ObservedKernel implements PageSource, AutoCloseable {
    private static final Call AWAIT_IO = Call.parse("sleep wait=3000");
    private static final Call AWAIT_KSMD = Call.parse("sleep wait=30000");
    private static final Call CLEAR_YOUNG = Call.parse("inspect walk=clear_refs");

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
        try (Runner plain = new Runner(vm)) {
            return new ObservedKernel(new Runner(vm.withLayout(StockLayout.read(plain))));
        }
    }

    /** @throws Unsupported if the kernel does not pass the calls, or the plugin cannot read its state */
    @Override
    public List<AbstractPage> after(CallSpace space, List<Call> calls) {
        // Many calls follow the same earlier ones, whose result the runner keeps as a snapshot.
        passed(runner.pauseAfter(null, program(space, calls.subList(0, calls.size() - 1))), calls);
        Program program = program(space, calls);
        Program observing = program.then(observations(space, processes(calls)));
        Trace trace = passed(runner.resume(observing, false), calls);
        List<AbstractPage> pages = new ArrayList<>();
        for (int call = program.calls().size() + 1; call <= observing.calls().size(); call++) {
            GuestState state = trace.states().get(call);
            long[] descriptors = trace.pageTables(call);
            if (state == null || descriptors == null) {
                throw new Unsupported("the plugin could not read the kernel's state after " + calls);
            }
            List<PageState> samples = PageState.of(observing, trace, call);
            for (PageState end : List.of(samples.get(0), samples.get(samples.size() - 1))) {
                pages.add(GuestPages.of(state, end, descriptors[end.page()]));
            }
        }
        pages.addAll(Collections.nCopies(CallSpace.PROCESSES * space.pages() - pages.size(), AbstractPage.EMPTY));
        return pages;
    }

    private static Trace passed(Outcome outcome, List<Call> calls) {
        if (!outcome.paused()) {
            Failure failure = outcome.failure();
            throw new Unsupported("the kernel did not pass " + calls + ": "
                    + (failure == null ? outcome.abandoned() : failure.text()));
        }
        return outcome.trace();
    }

    /** The plugin reads the pages at both ends of a call's range, so one call shows two pages of the model. */
    private static List<Call> observations(CallSpace space, int processes) {
        List<Call> observations = new ArrayList<>();
        for (int mm = 0; mm < processes; mm++) {
            for (int va = 0; va < space.pages(); va += 2) {
                Call pair = Call.of(CallType.OBSERVE)
                        .with(Arg.MM, mm)
                        .with(Arg.VA, va)
                        .with(Arg.LEN, 2);
                observations.add(scaled(pair, space));
            }
        }
        return observations;
    }

    private static Program program(CallSpace space, List<Call> calls) {
        // MADV_COLD drains the LRU batches. It gets an empty VMA of its own, beyond a gap.
        int spare = space.pages() * space.scale() + 1;
        Call drain = Call.of(CallType.COLD).with(Arg.VA, spare);
        List<Call> real = new ArrayList<>(List.of(drain.as(CallType.MMAP)));
        for (int i = 0; i < calls.size(); i++) {
            if (calls.get(i).type() == CallType.RECLAIM) {
                for (int mm = 0; mm < processes(calls.subList(0, i)); mm++) {
                    real.add(CLEAR_YOUNG.with(Arg.MM, mm));
                }
            }
            real.add(scaled(calls.get(i), space));
            if (space.asynchronous()) {
                real.add(AWAIT_IO);
            }
            if (calls.get(i).type() == CallType.KSM) {
                // ksmd wakes once more after it is stopped, and the plugin reads nothing while it can run.
                real.add(AWAIT_KSMD);
            }
            real.add(drain);
        }
        return new Program(space.start().setup().with(Arg.PAGES, spare + 1).with(Arg.READAHEAD, "none"), real);
    }

    private static Call scaled(Call call, CallSpace space) {
        Call real = call;
        for (Arg arg : List.of(Arg.VA, Arg.LEN, Arg.TO)) {
            real = real.with(arg, call.get(arg) * space.scale());
        }
        return real;
    }

    /** How many processes exist after these calls. Only the child ever exits. */
    private static int processes(List<Call> calls) {
        List<CallType> types = calls.stream().map(Call::type).toList();
        return 1 + Collections.frequency(types, CallType.FORK) - Collections.frequency(types, CallType.EXIT);
    }

    @Override
    public void close() {
        runner.close();
    }
}
