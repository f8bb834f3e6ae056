package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.oracle.CounterReading;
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
 * Checks a batch of test programs for leaks of kernel memory.
 *
 * <ol>
 *   <li>The programs run one after the other in the same boot, each until its processes have exited.
 *   <li>The kernel's leak counters, such as the objects in each slab cache, are read once for the whole batch.
 *   <li>If a counter has grown, or the kernel crashes after the programs have ended, {@link #findCulprits} repeats the
 *       programs to find out which of them is to blame.
 * </ol>
 *
 * <p>A race or an injected failure depends on exact timing, and earlier programs in the same boot disturb the timing.
 * So a program with either runs as intended only if it is the first of the batch.
 *
 * @param transitions for each program, the {@link Transition} that it repeats: one call, tested in one state of memory.
 *     Empty if the programs come from elsewhere
 */
public record LeakCheck(List<Program> programs, List<Transition> transitions) implements Job {
    /**
     * Returns a check with one program for each transition, or null if there are none. Each program builds the state,
     * makes the call, and then reads the pages back.
     */
    public static @Nullable LeakCheck of(List<Transition> transitions, Capabilities kernel) {
        List<Program> programs = transitions.stream()
                .map(transition -> transition.addressSpaceAfter(kernel))
                .map(space -> space.program(space.readBack()))
                .toList();
        return programs.isEmpty() ? null : new LeakCheck(programs, transitions);
    }

    @Override
    public void run(Worker worker) {
        List<Outcome> outcomes = runAndCheck(worker, programs);
        worker.count(Counter.CHECKED_FOR_LEAKS, outcomes.size());
        for (JobResult.Failed failed : worker.result().failures()) {
            int index = programs.indexOf(failed.program());
            boolean hasTransition = 0 <= index && index < transitions.size();
            // A possible security bug must stay secret. Mark its transition, so that no report names the call.
            if (hasTransition && failed.ours().stream().anyMatch(Failure::mayBeSecurityBug)) {
                Transition privateFailure = transitions.get(index).withResult(Transition.Result.FAILED_PRIVATELY);
                worker.result()
                        .transitions()
                        .add(new JobResult.TestedTransition(privateFailure, Code.NONE, /* key= */ ""));
            }
        }
    }

    /**
     * Runs programs, reports their failures and leaks, and returns their outcomes. A crash ends the batch, and the
     * remaining programs form a new batch on a fresh kernel.
     */
    public static List<Outcome> runAndCheck(Worker worker, List<Program> programs) {
        Runner runner = worker.tested().runner();
        List<Outcome> outcomes = new ArrayList<>();
        List<Program> batch = new ArrayList<>();
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            if (batch.isEmpty()) {
                runner.reset(programs.get(i).setup());
            }
            Outcome outcome = runner.runNext(programs.get(i), /* profile= */ false);
            outcomes.add(outcome);
            worker.result().statistics().addChecks(outcome);
            worker.reportFailures(batch, outcome, /* theirs= */ null);
            if (!outcome.hasCrashed()) {
                batch.add(programs.get(i));
            }
            boolean endsBatch = outcome.hasCrashed() || i == programs.size() - 1;
            if (endsBatch && !batch.isEmpty()) {
                // Measure how far the counters have grown ("drifted") during the batch. A crash loses the counters, so
                // the batch then has to run again from the boot.
                CounterReading growth = outcome.hasCrashed()
                        ? runner.leakDetector(batch).quickDriftFromBoot()
                        : runner.leakDetector(batch).quickDriftAfterFirstRound();
                worker.result().statistics().addLeakCheck(growth.usage());
                findCulprits(worker, batch, growth);
                batch.clear();
            }
        }
        return outcomes;
    }

    /** Finds and reports the programs that have raised a leak counter, or caused a crash after they had ended. */
    private static void findCulprits(Worker worker, List<Program> programs, CounterReading growth) {
        Runner runner = worker.tested().runner();
        Set<LeakCounter> raised = Set.copyOf(growth.usage().counters().keySet());
        Failure crash = growth.crash();
        List<Program> programsRun = growth.programsUntilCrash();
        if (crash != null && !programsRun.isEmpty()) {
            // The crash came while the programs were repeated, so the last one that ran is to blame. It can have passed
            // at first, since a race can end differently each time.
            int last = programsRun.size() - 1;
            Finding finding = new Finding(programsRun.subList(0, last), programsRun.get(last), crash);
            worker.result().failures().add(new JobResult.Failed(finding));
        } else if ((crash != null || !raised.isEmpty()) && !worker.shouldStop()) {
            repeatSuspects(worker, runner, programs, raised);
        }
    }

    /**
     * Finds the suspects, which are the programs that move one of the {@code raised} counters or crash the kernel, and
     * repeats each suspect alone. If no suspect fails alone, all programs are repeated together. If some suspects fail,
     * the other programs are measured again without them.
     */
    private static void repeatSuspects(Worker worker, Runner runner, List<Program> programs, Set<LeakCounter> raised) {
        List<Program> unexplained = new ArrayList<>(programs);
        List<Program> suspects =
                programs.size() == 1 ? List.of() : runner.leakDetector(programs).findSuspects(raised);
        for (Program suspect : suspects) {
            boolean failsAlone = repeatAndReport(worker, List.of(suspect));
            if (failsAlone) {
                unexplained.remove(suspect);
            }
        }
        if (unexplained.size() == programs.size()) {
            repeatAndReport(worker, programs);
        } else if (!unexplained.isEmpty()) {
            findCulprits(worker, unexplained, runner.leakDetector(unexplained).quickDriftFromBoot());
        }
    }

    /**
     * Repeats programs, and reports the leaks and crashes that show after their last call. Returns whether there are
     * any.
     */
    private static boolean repeatAndReport(Worker worker, List<Program> programs) {
        List<Program> earlier = programs.subList(0, programs.size() - 1);
        Program last = programs.get(programs.size() - 1);
        Outcome outcome = worker.tested().runner().runWithLeakCheck(earlier, last, Runner.LEAK_READINGS);
        // A failure with call number 0 belongs to no call.
        List<Failure> failuresAfterLastCall = outcome.failures().stream()
                .filter(failure -> failure.call() == 0)
                .toList();
        Outcome lateFailuresOnly = new Outcome(
                outcome.program(),
                outcome.trace(),
                outcome.judgedCalls(),
                failuresAfterLastCall,
                /* whyAbandoned= */ null);
        worker.reportFailures(earlier, lateFailuresOnly, /* theirs= */ null);
        return !failuresAfterLastCall.isEmpty();
    }
}
