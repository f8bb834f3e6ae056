package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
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
 * Runs many programs in one boot, for lockdep. It reports an inversion only when it has seen both orders, and each
 * return to a snapshot makes it forget. So the programs that reach the patch run in a row with the probes of all
 * features.
 */
final class LockOrder {
    /** The most transitions of a search that take part. */
    private static final int MAX_SAMPLES = 100;

    private static final Call PLAIN = Call.of(CallType.SETUP);

    private final KernelRun run;
    private final Runner runner;

    LockOrder(KernelRun run) {
        this.run = run;
        this.runner = run.runner();
    }

    /** Reports what the kernel complains of while the probes and these transitions run in a row. */
    void check(List<State> hits) {
        List<Program> programs = programs(hits);
        Bugs bugs = new Bugs(run.judge(), new Bugs.Listener() {});
        List<Program> sinceBoot = new ArrayList<>();
        runner.reset(PLAIN);
        for (int i = 0; i < programs.size() && !run.context().stop().requested(); i++) {
            run.context().progress().at("checking lock order", i, programs.size());
            Program program = programs.get(i);
            Outcome outcome = runner.next(program, /* profile= */ false);
            if (!outcome.crashed()) {
                sinceBoot.add(program);
                continue;
            }
            List<Program> earlier = neededBefore(program, sinceBoot);
            // With fewer programs, lockdep may close the cycle at other locks.
            Bug bug = bugs.add(
                    earlier,
                    program,
                    runner.run(earlier, program, /* profile= */ false).failures());
            if (bug != null && !bug.known()) {
                break;
            }
            // Lockdep turns itself off after a report, so the sequence continues without this program.
            runner.run(sinceBoot, new Program(PLAIN, List.of()), /* profile= */ false);
        }
        bugs.all().forEach(bug -> run.report(bug, "lockdep"));
    }

    /** The probes, and then the transitions with their swap-out and read-back, which may be what reaches the patch. */
    private List<Program> programs(List<State> hits) {
        List<Program> programs = new ArrayList<>(FeatureProbe.programs(run.features()));
        for (State hit : hits.subList(0, Math.min(hits.size(), MAX_SAMPLES))) {
            AddressSpace space = AddressSpace.of(run.features(), hit);
            if (space != null) {
                programs.add(space.program(space.readBack()));
            }
        }
        programs.removeIf(program -> !Runner.bootSettings(program.setup()).equals(PLAIN));
        return programs;
    }

    /**
     * Mostly one earlier program has taken the locks in the other order. Shrinking the whole row would cost far more.
     */
    private List<Program> neededBefore(Program failing, List<Program> earlier) {
        for (Program program : earlier) {
            if (runner.run(List.of(program), failing, /* profile= */ false).crashed()) {
                return List.of(program);
            }
        }
        return earlier;
    }
}
