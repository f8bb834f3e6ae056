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
 * Reads the {@link Timeline} of one kernel. Looking at pages takes time and makes PTEs young, which could shift a race
 * or hide the bug, so each step gets a run of its own. It uses the runner's VM directly, without the runner's checks,
 * cost and coverage.
 */
final class TimelineReader {
    static final int NO_STALL = 0;

    private static final String PLUGIN_FIELDS_UNREAD = "Swap counts, saved tags and exclusive bits were not read";

    private final ReadingPlan plan;
    private final Program program;

    /** 0 unless the failing run has started from a snapshot in the middle of the program. */
    private final int callsBeforeSnapshot;

    private final InspectedKernel kernel;
    private final StepReader stepReader;

    private final List<String> notes = new ArrayList<>();

    private boolean hasPanickedOrStalled;

    TimelineReader(ReadingPlan plan, int callsBeforeSnapshot, InspectedKernel kernel) {
        this.callsBeforeSnapshot = callsBeforeSnapshot;
        this.plan = plan;
        this.program = plan.finding().program();
        this.kernel = kernel;
        this.stepReader = new StepReader(plan, kernel);
    }

    /** {@code stallingCall}, which is known never to return, is not run, since waiting for the stall is slow. */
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

    /** The failure may need other programs to run first in the same boot. */
    private void runEarlierProgramsAndSave(Vm vm) {
        List<Program> earlier = plan.finding().earlier();
        if (!earlier.isEmpty()) {
            earlier.forEach(before -> vm.run(before, /* profile= */ false));
            vm.save();
        }
    }

    /** Later runs must start where the failing run did: a race can end differently in a run from a snapshot. */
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
