package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the feature probes, which take many kinds of locks, and then programs that reach the patch, in one boot. Lockdep
 * must see both orders of an inversion, and the ordinary search's snapshots make it forget.
 */
final class LockOrder {
    private static final int MAX_SAMPLES = 100;

    /** All programs share one boot, so those that need other boot settings are left out. */
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    private final KernelRun run;
    private final Runner runner;

    LockOrder(KernelRun run) {
        this.run = run;
        this.runner = run.runner();
    }

    /** Stops at the first warning or crash that is not a known bug. */
    void check(List<State> callsReachingPatch) {
        List<Program> programs = programs(callsReachingPatch);
        Bugs bugs = new Bugs(run.judge(), new Bugs.Listener() {});
        List<Program> sinceBoot = new ArrayList<>();
        runner.reset(DEFAULT_SETUP);
        for (int i = 0; i < programs.size() && !run.context().stop().shouldStop(); i++) {
            run.context().progress().at("checking lock order", i, programs.size());
            Program program = programs.get(i);
            Outcome outcome = runner.runNext(program, /* profile= */ false);
            // Any report of the kernel counts as a crash here, including a lockdep warning.
            if (!outcome.hasCrashed()) {
                sinceBoot.add(program);
                continue;
            }
            List<Program> earlier = earlierProgramsNeededBy(program, sinceBoot);
            // Run the program again after only those programs, since lockdep's report may then name other locks.
            Bug bug = bugs.add(
                    earlier,
                    program,
                    runner.run(earlier, program, /* profile= */ false).failures());
            if (bug != null && !bug.isKnown()) {
                break;
            }
            // Lockdep turns itself off after a report, so restore the guest and repeat the programs that have passed.
            runner.run(sinceBoot, new Program(DEFAULT_SETUP, List.of()), /* profile= */ false);
        }
        bugs.all().forEach(bug -> run.reportBug(bug, "lockdep"));
    }

    /** A call's program ends by swapping the pages out and in, since that may be what runs the changed code. */
    private List<Program> programs(List<State> callsReachingPatch) {
        List<Program> programs = new ArrayList<>(FeatureProbe.programs(run.features()));
        for (State stateAfterCall : callsReachingPatch.subList(0, Math.min(callsReachingPatch.size(), MAX_SAMPLES))) {
            AddressSpace space = AddressSpace.of(run.features(), stateAfterCall);
            if (space != null) {
                programs.add(space.programFollowedBy(space.readBackCalls()));
            }
        }
        programs.removeIf(program -> !Runner.bootSetup(program.setup()).equals(DEFAULT_SETUP));
        return programs;
    }

    /**
     * Usually one earlier program has taken the locks in the opposite order. If none suffices alone, returns them all,
     * since finding a subset would take far more runs.
     */
    private List<Program> earlierProgramsNeededBy(Program failing, List<Program> earlier) {
        for (Program program : earlier) {
            if (runner.run(List.of(program), failing, /* profile= */ false).hasCrashed()) {
                return List.of(program);
            }
        }
        return earlier;
    }
}
