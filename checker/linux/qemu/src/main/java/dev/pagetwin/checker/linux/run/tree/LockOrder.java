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
 * Runs many test programs in one boot, so that lockdep can find lock inversions between them.
 *
 * <p>Lockdep reports an inversion only after it has seen both orders. pagetwin's ordinary search restores a snapshot of
 * the guest before each program, which makes lockdep forget. So this class runs a sequence of programs with no restore
 * in between. First come the feature probes: small programs that each try out one kernel feature, and together take
 * many kinds of locks. Then come the programs that run code which the patch changes.
 */
final class LockOrder {
    /** At most this many of the system calls that run changed code get a program in the sequence. */
    private static final int MAX_SAMPLES = 100;

    /**
     * The default boot settings. Each program states the settings that it needs in a setup call. All programs of the
     * sequence share one boot, so those that need other settings are left out.
     */
    private static final Call DEFAULT_SETUP = Call.of(CallType.SETUP);

    private final KernelRun run;
    private final Runner runner;

    LockOrder(KernelRun run) {
        this.run = run;
        this.runner = run.runner();
    }

    /**
     * Runs the sequence, and reports the kernel's warnings and crashes. Stops at the first that is not a known bug.
     *
     * @param callsReachingPatch the system calls that run changed code. Each is given as a {@link State}, which lists
     *     the calls that lead up to it and ends with the call itself
     */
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
            // Lockdep turns itself off after a report. So restore the guest, and repeat the programs that have passed.
            // run() needs a last program, which is empty here.
            runner.run(sinceBoot, new Program(DEFAULT_SETUP, List.of()), /* profile= */ false);
        }
        bugs.all().forEach(bug -> run.reportBug(bug, "lockdep"));
    }

    /**
     * Returns the feature probes, and programs for the first calls that reach the patch. Such a program ends by
     * swapping the pages out and reading them back, since the swapping may be what runs the changed code.
     */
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
     * Returns the earlier programs that must run for {@code failing} to fail. Usually a single earlier program has
     * taken the locks in the opposite order, so each earlier program is tried alone. If no single program suffices, the
     * whole list is returned, since finding a smaller subset would take far more runs.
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
