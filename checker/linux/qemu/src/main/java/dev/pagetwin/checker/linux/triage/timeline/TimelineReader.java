package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.timeline.ReadingPlan.Pause;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Reads the {@link Timeline} of a failing program on one kernel: the state of its pages after each step. A step is one
 * call, or calls that race. Calls are numbered from 1.
 *
 * <p>Looking at pages takes guest time and makes PTEs young, which could shift a race or hide the bug. So each step
 * gets a run of its own. Up to that step, the run is exactly like the failing run. It then makes <i>probes</i>, calls
 * that observe and read the pages, and is discarded.
 *
 * <p>The probes give what procfs shows. Our QEMU plugin adds swap counts and saved tags from the kernel's memory where
 * it can. The {@link ReadingPlan} says at which steps the program is paused, and which pages are read.
 *
 * <p>These runs use the VM directly. So the {@link Runner} does not check them, and they count towards neither a budget
 * nor the coverage.
 */
final class TimelineReader {
    /** The stalling call of a program that does not stall. Calls are numbered from 1. */
    static final int NO_STALL = 0;

    private final ReadingPlan plan;
    private final Program program;

    /**
     * A search often starts a run from a snapshot in the middle of a program. This is the number of calls that had run
     * before the failing run's snapshot; 0 if the failing run has started at the first call.
     */
    private final int callsBeforeSnapshot;

    private final ShownKernel kernel;

    /** The pages that were read after each step, by the number of the step's last call. */
    private final Map<Integer, Map<PageAddress, PageReading>> steps = new HashMap<>();

    /** Sentences for the user on what was not read, and why. */
    private final List<String> notes = new ArrayList<>();

    /** The last calls of the steps after which the plugin has read nothing. */
    private final SortedSet<Integer> stepsUnreadByPlugin = new TreeSet<>();

    /** If set, the pages must not be published for a released kernel. */
    private boolean mayShowSecurityBug;

    TimelineReader(ReadingPlan plan, int callsBeforeSnapshot, ShownKernel kernel) {
        this.callsBeforeSnapshot = callsBeforeSnapshot;
        this.plan = plan;
        this.program = plan.finding().program();
        this.kernel = kernel;
    }

    /**
     * Reads as many steps as it can.
     *
     * @param stallingCall the number of a call that is known never to return, or {@link #NO_STALL}. That call is not
     *     run, since waiting for the stall is slow
     */
    Timeline read(int stallingCall, Stop stop) {
        Runner runner = kernel.runner();
        try {
            runner.reset(program.setup());
            readSteps(runner.vm(), stallingCall, stop);
            runner.reset(program.setup());
        } catch (GuestException | Runner.Crash e) {
            notes.add("The reading ended early: " + e.getMessage() + ".");
            // The guest may be broken. Close it, so that the runner's next user gets a new guest.
            runner.close();
        }
        explainUnreadFields();
        return new Timeline(steps, notes, mayShowSecurityBug);
    }

    /** Reads the steps in their order, and stops with a note at the first one that cannot be read. */
    private void readSteps(Vm vm, int stallingCall, Stop stop) {
        boolean lacksFastSnapshots = vm.whyNoSnapshots() != null;
        if (lacksFastSnapshots) {
            notes.add("No page was read, since each call would cost a boot: " + vm.whyNoSnapshots() + ".");
            return;
        }
        // The failure may need other programs to run first in the same boot. Run them once, and start each later run
        // from a snapshot after them.
        List<Program> earlier = plan.finding().earlier();
        if (!earlier.isEmpty()) {
            earlier.forEach(before -> vm.run(before, /* profile= */ false));
            vm.save();
        }
        boolean needsSnapshot = callsBeforeSnapshot > 0;
        for (Pause pause : plan.pauses()) {
            if (stop.shouldStop()) {
                notes.add("The reading was interrupted.");
                return;
            }
            if (needsSnapshot && pause.firstCall() > callsBeforeSnapshot) {
                saveAsTheFailingRunDid(vm);
                needsSnapshot = false;
            }
            boolean stepStalls = pause.includesCall(stallingCall);
            Trace.End end = stepStalls ? Trace.End.STALLED : readStep(vm, pause);
            if (end != Trace.End.PAUSED) {
                mayShowSecurityBug |= end == Trace.End.PANICKED || end == Trace.End.STALLED;
                notes.add("No page was read from call " + pause.firstCall() + " on: " + describe(end) + ".");
                return;
            }
        }
    }

    /**
     * Takes a snapshot at the same call as the failing run did. Starting from a snapshot can change how a race ends,
     * even with the same delay.
     */
    private void saveAsTheFailingRunDid(Vm vm) {
        vm.restore();
        if (vm.runTo(program, callsBeforeSnapshot, /* profile= */ false).end() == Trace.End.PAUSED) {
            vm.save();
        }
    }

    private static String describe(Trace.End end) {
        return switch (end) {
            case PANICKED -> "the kernel panicked";
            case STALLED -> "the kernel stalled";
            case DIED -> "a process died";
            case DONE, PAUSED -> "the program did not get there";
        };
    }

    /**
     * Runs the program to the end of a step, and records its pages. The first probes only <i>observe</i>: they report
     * the state of a page without touching it. The contents are read only after all pages were observed, since a read
     * changes that state. Returns {@code PAUSED} on success, and otherwise how the run has ended.
     */
    private Trace.End readStep(Vm vm, Pause pause) {
        List<PageAddress> addresses = plan.addresses(pause);
        List<Call> probes = new ArrayList<>();
        // With view=each, an observe call reports the state of each page in its range, here of one page.
        addresses.forEach(address -> probes.add(address.call(CallType.OBSERVE).with(Arg.VIEW, "each")));
        Program observing = withProbesAfter(probes, pause);
        vm.restore();
        Trace trace = vm.runTo(observing, pause.lastCall() + probes.size(), /* profile= */ false);
        if (trace.end() != Trace.End.PAUSED) {
            return trace.end();
        }
        Map<PageAddress, PageWords> observed = observedPages(vm, observing, trace, pause, addresses);
        Map<PageAddress, Content> contents = readContents(vm, pause, probes, observed);
        Map<PageAddress, PageReading> pages = new HashMap<>();
        observed.forEach((address, words) -> {
            Vma vma = pause.predictedMemory().vma(address.mm(), address.va());
            pages.put(address, words.describe(vma, contents.get(address), kernel.isFullyReadable()));
        });
        // Look for leaked slots in the state that the plugin has read directly after the step. That state still lists
        // the slots that the step's pages used before. The states after the probes do not.
        GuestState state = trace.states().get(pause.firstCall());
        if (state != null) {
            pages.put(PageAddress.LEAKED_SLOTS, LeakedSlots.describeFirst(state, kernel.isFullyReadable()));
        }
        steps.put(pause.lastCall(), pages);
        return Trace.End.PAUSED;
    }

    /** Returns what the observing probes of a run have reported, one probe for each of these addresses. */
    private Map<PageAddress, PageWords> observedPages(
            Vm vm, Program observing, Trace trace, Pause pause, List<PageAddress> addresses) {
        Map<PageAddress, PageWords> observed = new TreeMap<>();
        for (PageAddress address : addresses) {
            // The probes follow the step's last call, in the order of the addresses. So this is the call number of the
            // probe for this address.
            int call = pause.lastCall() + observed.size() + 1;
            observed.put(address, new PageWords(observing, trace, call, vm.pageSize()));
            boolean pluginHasReadState = trace.states().containsKey(call);
            if (!pluginHasReadState) {
                stepsUnreadByPlugin.add(pause.lastCall());
            }
        }
        return observed;
    }

    /**
     * Continues the paused run, and returns the data and tags of each page that can be read without a fault. Sets
     * {@link #mayShowSecurityBug} if a page holds a wrong value that may come from another process.
     *
     * @param observations the probes that have already run
     */
    private Map<PageAddress, Content> readContents(
            Vm vm, Pause pause, List<Call> observations, Map<PageAddress, PageWords> observed) {
        List<Call> probes = new ArrayList<>(observations);
        Map<PageAddress, Integer> callNumbers = new HashMap<>();
        observed.forEach((address, words) -> {
            Call read = address.call(CallType.READ);
            // Add a read only if the specification defines its result.
            if (words.isReadable() && pause.predictedMemory().defines(read)) {
                probes.add(read);
                callNumbers.put(address, pause.lastCall() + probes.size());
            }
        });
        if (callNumbers.isEmpty() || !plan.readsContent()) {
            return Map.of();
        }
        Program reading = withProbesAfter(probes, pause);
        Trace trace = vm.runTo(reading, pause.lastCall() + probes.size(), /* profile= */ false);
        // The runner has not judged this run, so check here whether it has read a wrong value.
        Outcome unjudged = new Outcome(reading, trace, /* judgedCalls= */ 0, List.of(), /* whyAbandoned= */ null);
        Failure wrong = unjudged.findWrongValue(vm.pageSize());
        mayShowSecurityBug |= wrong != null && wrong.mayBeSecurityBug();
        Map<PageAddress, Content> contents = new HashMap<>();
        callNumbers.forEach((address, call) -> {
            Trace.Completion completion = trace.completion(call);
            if (completion != null) {
                // The read covers one page. Keep its content unless the access has faulted.
                completion.seen().pages().stream()
                        .filter(access -> access.fault() == Observation.Fault.NONE)
                        .forEach(access -> contents.put(address, access.content()));
            }
        });
        return contents;
    }

    /**
     * Inserts probes into the program after a step. The calls after the probes never run, but must not be removed. The
     * executor, our program in the guest, starts a program differently if that program contains a race anywhere.
     * Removing a later race would thus change the run.
     */
    private Program withProbesAfter(List<Call> probes, Pause pause) {
        List<Call> calls = new ArrayList<>(program.calls());
        calls.addAll(pause.lastCall(), probes);
        return new Program(program.setup(), calls);
    }

    /** Adds a note on the fields that the plugin could not read, and why. */
    private void explainUnreadFields() {
        if (steps.isEmpty()) {
            return;
        }
        String unread = "Swap counts, saved tags and exclusive bits were not read";
        boolean hasSecondCpu = program.setup().has(Arg.CPUS);
        if (hasSecondCpu) {
            notes.add(unread + ": the second CPU could be changing them.");
        } else if (!kernel.isFullyReadable()) {
            // If the plugin has read a state after every step, only the saved tags are missing.
            String missing = stepsUnreadByPlugin.isEmpty() ? "Saved tags were not read" : unread;
            notes.add(missing + ": " + kernel.whyNotFullyReadable() + ".");
        } else if (!stepsUnreadByPlugin.isEmpty()) {
            notes.add(unread + " after call " + PageAddress.ranges(List.copyOf(stepsUnreadByPlugin))
                    + ": the kernel was still at work on user memory.");
        }
    }
}
