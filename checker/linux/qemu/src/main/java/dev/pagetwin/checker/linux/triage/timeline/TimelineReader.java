package dev.pagetwin.checker.linux.triage.timeline;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.timeline.ReadingPlan.Pause;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the {@link Timeline} of a failing program on one kernel: the state of its pages after each step. A step is one
 * call, or calls that race. Calls are numbered from 1.
 *
 * <p>Looking at pages takes time in the guest and makes PTEs young, which could shift a race or hide the bug. So each
 * step gets a run of its own. To read step 3, this class runs steps 1 to 3 undisturbed, lets a {@link StepReader}
 * inspect the pages, and then discards the run. The {@link ReadingPlan} lists the steps and the pages.
 *
 * <p>Normally a {@link Runner} runs a program, checks it for failures, and records its cost and coverage. This class
 * bypasses all that, and uses the runner's VM directly.
 */
final class TimelineReader {
    /** Passed to {@link #read} in place of a call number if every call of the program returns. */
    static final int NO_STALL = 0;

    private static final String PLUGIN_FIELDS_UNREAD = "Swap counts, saved tags and exclusive bits were not read";

    private final ReadingPlan plan;
    private final Program program;

    /**
     * The failing run may have started from a VM snapshot that was taken in the middle of the program. This is the
     * number of calls before that snapshot; 0 if the failing run has started at the first call.
     */
    private final int callsBeforeSnapshot;

    private final InspectedKernel kernel;
    private final StepReader stepReader;

    /** Sentences for the user on what was not read, and why. */
    private final List<String> notes = new ArrayList<>();

    private boolean hasPanickedOrStalled;

    TimelineReader(ReadingPlan plan, int callsBeforeSnapshot, InspectedKernel kernel) {
        this.callsBeforeSnapshot = callsBeforeSnapshot;
        this.plan = plan;
        this.program = plan.finding().program();
        this.kernel = kernel;
        this.stepReader = new StepReader(plan, kernel);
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
        boolean mayShowSecurityBug = hasPanickedOrStalled || stepReader.mayHaveReadForeignData();
        return new Timeline(stepReader.pagesByStep(), notes, mayShowSecurityBug);
    }

    /** Reads the steps in their order, and stops with a note at the first one that cannot be read. */
    private void readSteps(Vm vm, int stallingCall, Stop stop) {
        boolean lacksFastSnapshots = vm.whyNoSnapshots() != null;
        if (lacksFastSnapshots) {
            notes.add("No page was read, since each call would cost a boot: " + vm.whyNoSnapshots() + ".");
            return;
        }
        runEarlierProgramsAndSave(vm);
        boolean needsSnapshot = callsBeforeSnapshot > 0;
        for (Pause pause : plan.pauses()) {
            if (stop.shouldStop()) {
                notes.add("The reading was interrupted.");
                return;
            }
            if (needsSnapshot && pause.firstCall() > callsBeforeSnapshot) {
                recreateMidProgramSnapshot(vm);
                needsSnapshot = false;
            }
            boolean stepStalls = pause.includesCall(stallingCall);
            Trace.End end = stepStalls ? Trace.End.STALLED : stepReader.read(vm, pause);
            boolean hasReadPages = end == Trace.End.PAUSED;
            if (!hasReadPages) {
                hasPanickedOrStalled = end == Trace.End.PANICKED || end == Trace.End.STALLED;
                notes.add("No page was read from call " + pause.firstCall() + " on: " + describe(end) + ".");
                return;
            }
        }
    }

    /**
     * The failure may need other programs to run first in the same boot. This runs them once, and takes a snapshot from
     * which each later run starts.
     */
    private void runEarlierProgramsAndSave(Vm vm) {
        List<Program> earlier = plan.finding().earlier();
        if (!earlier.isEmpty()) {
            earlier.forEach(before -> vm.run(before, /* profile= */ false));
            vm.save();
        }
    }

    /**
     * Takes a snapshot at the call from which the failing run has started, so that later runs start there too. This
     * matters because a race can end differently in a run that starts from a snapshot.
     */
    private void recreateMidProgramSnapshot(Vm vm) {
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

    /** Adds a note on the fields that our QEMU plugin could not read from the kernel's memory, and why. */
    private void explainUnreadFields() {
        if (stepReader.pagesByStep().isEmpty()) {
            return;
        }
        List<Integer> stepsUnreadByPlugin = stepReader.stepsUnreadByPlugin();
        boolean hasSecondCpu = program.setup().get(Arg.CPUS) > 1;
        if (hasSecondCpu) {
            notes.add(PLUGIN_FIELDS_UNREAD + ": the second CPU could be changing them.");
        } else if (!kernel.isFullyReadable()) {
            boolean pluginHasReadEveryStep = stepsUnreadByPlugin.isEmpty();
            notes.add((pluginHasReadEveryStep ? "Saved tags were not read" : PLUGIN_FIELDS_UNREAD) + ": "
                    + kernel.whyNotFullyReadable() + ".");
        } else if (!stepsUnreadByPlugin.isEmpty()) {
            notes.add(PLUGIN_FIELDS_UNREAD + " after call " + PageAddress.ranges(stepsUnreadByPlugin)
                    + ": the kernel was still at work on user memory.");
        }
    }
}
