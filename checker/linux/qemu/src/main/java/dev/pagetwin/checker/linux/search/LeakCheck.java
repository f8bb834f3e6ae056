package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs programs one after the other to the exit of their processes, and reads the leak counters. A race or an injected
 * failure hits its place again only in the first.
 *
 * @param transitions the transitions that the programs stand for, or none
 */
public record LeakCheck(List<Program> programs, List<Transition> transitions) implements Job {
    /** Returns the job that checks these transitions with their read-back, or null if there are none. */
    public static @Nullable LeakCheck of(List<Transition> transitions, Capabilities kernel) {
        List<Program> programs = transitions.stream()
                .map(transition -> transition.space(kernel))
                .map(space -> space.program(space.readBack()))
                .toList();
        return programs.isEmpty() ? null : new LeakCheck(programs, transitions);
    }

    @Override
    public void run(Worker worker) {
        worker.count(Counter.CHECKED_FOR_LEAKS, test(worker, programs).size());
        for (JobResult.Failed failed : worker.result().failures()) {
            int index = programs.indexOf(failed.program());
            if (0 <= index
                    && index < transitions.size()
                    && failed.ours().stream().anyMatch(Failure::sensitive)) {
                Transition hidden = transitions.get(index).with(Transition.Result.FAILED_PRIVATELY);
                worker.result().transitions().add(new JobResult.Made(hidden, Code.NONE, ""));
            }
        }
    }

    /** Runs programs, reports their failures and leaks, and returns their outcomes. A crash resets the kernel. */
    public static List<Outcome> test(Worker worker, List<Program> programs) {
        Runner runner = worker.tested().runner();
        List<Outcome> outcomes = new ArrayList<>();
        List<Program> batch = new ArrayList<>();
        for (int i = 0; i < programs.size() && !worker.requested(); i++) {
            if (batch.isEmpty()) {
                runner.reset(programs.get(i).setup());
            }
            Outcome outcome = runner.next(programs.get(i), /* profile= */ false);
            outcomes.add(outcome);
            worker.result().statistics().addChecks(outcome);
            worker.report(batch, outcome, null);
            if (!outcome.crashed()) {
                batch.add(programs.get(i));
            }
            if (!batch.isEmpty() && (outcome.crashed() || i == programs.size() - 1)) {
                Runner.Reading growth = outcome.crashed() ? runner.growthOf(batch) : runner.growthNow(batch);
                worker.result().statistics().addLeakCheck(growth.usage());
                locate(worker, batch, growth);
                batch.clear();
            }
        }
        return outcomes;
    }

    /** Finds the programs that have raised a leak counter or caused a late crash. */
    private static void locate(Worker worker, List<Program> programs, Runner.Reading growth) {
        Runner runner = worker.tested().runner();
        Set<LeakCounter> raised = Set.copyOf(growth.usage().counters().keySet());
        Failure crash = growth.crash();
        List<Program> programsRun = growth.ran();
        if (crash != null && !programsRun.isEmpty()) {
            // These programs had passed, but races go differently in another state.
            Finding finding = new Finding(
                    programsRun.subList(0, programsRun.size() - 1), programsRun.get(programsRun.size() - 1), crash);
            worker.result().failures().add(new JobResult.Failed(finding));
        } else if ((crash != null || !raised.isEmpty()) && !worker.requested()) {
            List<Program> rest = new ArrayList<>(programs);
            List<Program> suspects = programs.size() == 1 ? List.of() : runner.suspects(programs, raised);
            for (Program suspect : suspects) {
                if (failsAfterCalls(worker, List.of(suspect))) {
                    rest.remove(suspect);
                }
            }
            if (rest.size() == programs.size()) {
                failsAfterCalls(worker, programs);
            } else if (!rest.isEmpty()) {
                locate(worker, rest, runner.growthOf(rest));
            }
        }
    }

    /**
     * Repeats programs, and reports the leaks and crashes that show after their last call. Returns whether there are
     * any.
     */
    private static boolean failsAfterCalls(Worker worker, List<Program> programs) {
        List<Program> earlier = programs.subList(0, programs.size() - 1);
        Outcome outcome = worker.tested().runner().check(earlier, programs.get(earlier.size()), Runner.LEAK_READINGS);
        List<Failure> late = outcome.failures().stream()
                .filter(failure -> failure.call() == 0)
                .toList();
        worker.report(earlier, new Outcome(outcome.program(), outcome.trace(), outcome.judged(), late, null), null);
        return !late.isEmpty();
    }
}
