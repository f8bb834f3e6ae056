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
 * <p>Looking at pages takes time in the guest and makes PTEs young, which could shift a race or hide the bug. So the
 * program is run once for each step. Up to that step, the run is exactly like the run that has failed. It then makes
 * <i>probes</i>, which are extra calls that inspect the pages, and goes no further. The {@link ReadingPlan} lists the
 * steps and the pages.
 *
 * <p>The probes report what procfs shows. Our QEMU plugin adds swap counts and saved tags, if it can read them from the
 * kernel's memory.
 *
 * <p>Normally a {@link Runner} runs a program, checks it for failures, and records its cost and coverage. This class
 * bypasses all that, and uses the runner's VM directly.
 */
final class TimelineReader {
    /** Passed to {@link #read} in place of a call number if every call of the program returns. */
    static final int NO_STALL = 0;

    private final ReadingPlan plan;
    private final Program program;

    /**
     * The failing run may have started from a VM snapshot that was taken in the middle of the program. This is the
     * number of calls before that snapshot; 0 if the failing run has started at the first call.
     */
    private final int callsBeforeSnapshot;

    private final ShownKernel kernel;

    /** The pages that were read after each step, by the number of the step's last call. */
    private final Map<Integer, Map<PageAddress, PageReading>> steps = new HashMap<>();

    /** Sentences for the user on what was not read, and why. */
    private final List<String> notes = new ArrayList<>();

    /** The last calls of the steps after which the plugin has read nothing. */
    private final SortedSet<Integer> stepsUnreadByPlugin = new TreeSet<>();

    /**
     * Whether the kernel has panicked or stalled, or a page may hold another process's data. If so, and the kernel is a
     * released one, the report must not show the pages.
     */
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
            // A stalling step is not run. readStep returns PAUSED if it has read the pages.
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
     * Takes a snapshot at the call from which the failing run has started, so that later runs start there too. This
     * matters because a race can end differently in a run that starts from a snapshot.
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
     * Runs the program to the end of a step, and records its pages. There are two rounds of probes. First, OBSERVE
     * calls report the state of each page without touching it. Then READ calls fetch the contents, which changes that
     * state.
     *
     * @return {@code PAUSED} on success, and otherwise how the run has ended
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
        // To find leaked swap slots, use the state that the plugin has read directly after the step, which is stored
        // under the step's first call. Only that state still lists the slots that the step's pages used before the
        // step. The result goes under LEAKED_SLOTS, a made-up page address.
        GuestState state = trace.states().get(pause.firstCall());
        if (state != null) {
            pages.put(PageAddress.LEAKED_SLOTS, LeakedSlots.describeFirst(state, kernel.isFullyReadable()));
        }
        steps.put(pause.lastCall(), pages);
        return Trace.End.PAUSED;
    }

    /** Returns what the OBSERVE probes of a run have reported. The run has made one probe for each address. */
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
     * @param observations the OBSERVE probes, which have already run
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
     * Returns the program with probes inserted after a step. The program's later calls never run, but they must stay:
     * if a program contains a race anywhere, the guest starts it differently. Removing a later race would thus change
     * the run.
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
