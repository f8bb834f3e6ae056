package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs many programs in one boot, for lockdep. It reports an inversion only when it has seen both orders, and each return to a
 * snapshot makes it forget. So the programs that reach the patch run in a row with the probes of all features.
 */
final class LockOrder {
    /** The most programs of a search that take part. */
    private static final int MAX_SAMPLES = 100;

    private static final Call PLAIN = Call.of(CallType.SETUP);

    private final KernelRun run;
    private final Runner runner;

    LockOrder(KernelRun run) {
        this.run = run;
        this.runner = run.runner();
    }

    /** Reports what the kernel complains of while the probes and these programs run in a row. */
    void check(List<Program> samples) {
        List<Program> programs = Stream.concat(
                        FeatureProbe.programs(run.features()).stream(),
                        samples.stream().distinct().limit(MAX_SAMPLES))
                .filter(program -> Runner.bootSettings(program.setup()).equals(PLAIN)
                        && run.features().lacks(program) == null)
                .toList();
        Bugs bugs = new Bugs(run.judge(), new Bugs.Listener() {});
        List<Program> sinceBoot = new ArrayList<>();
        runner.reset(PLAIN);
        for (int i = 0; i < programs.size() && !run.context().stop().requested(); i++) {
            run.context().progress().at("checking lock order", i, programs.size());
            Program program = programs.get(i);
            Outcome outcome = runner.next(program, false);
            if (!outcome.crashed()) {
                sinceBoot.add(program);
                continue;
            }
            Bug bug = bugs.add(neededBefore(program, sinceBoot), program, outcome.failures());
            if (bug != null && !bug.known()) {
                break;
            }
            // Lockdep turns itself off after a report, so the row goes on without this program.
            runner.run(sinceBoot, new Program(PLAIN, List.of()), false);
        }
        bugs.all().forEach(bug -> run.report(bug, "lockdep"));
    }

    /** Mostly one earlier program has taken the locks in the other order. Shrinking the whole row would cost far more. */
    private List<Program> neededBefore(Program failing, List<Program> earlier) {
        for (Program program : earlier) {
            if (runner.run(List.of(program), failing, false).crashed()) {
                return List.of(program);
            }
        }
        return earlier;
    }
}
