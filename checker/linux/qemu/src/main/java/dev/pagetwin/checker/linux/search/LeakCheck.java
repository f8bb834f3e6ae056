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
 * Runs programs in one boot, and reads the leak counters after the whole batch. Earlier programs disturb the timing, so
 * a race or an injected failure runs as intended only in the first program.
 *
 * @param transitions the one that each program repeats; empty if the programs come from elsewhere
 */
public record LeakCheck(List<Program> programs, List<Transition> transitions) implements Job {
    /** Returns null if there are no transitions. */
    public static @Nullable LeakCheck of(List<Transition> transitions, Capabilities features) {
        List<Program> programs = transitions.stream()
                .map(transition -> transition.addressSpaceAfter(features))
                .map(space -> space.programFollowedBy(space.readBackCalls()))
                .toList();
        return programs.isEmpty() ? null : new LeakCheck(programs, transitions);
    }

    @Override
    public void run(Worker worker) {
        List<Outcome> outcomes = runAndCheck(worker, programs);
        worker.count(Counter.CHECKED_FOR_LEAKS, outcomes.size());
        recordPrivateFailures(worker.result());
    }

    /**
     * A possible security bug becomes a private failure of its transition, which keeps reports from naming the call.
     */
    private void recordPrivateFailures(JobResult result) {
        for (JobResult.Failed failed : result.failures()) {
            int index = programs.indexOf(failed.program());
            boolean hasTransition = 0 <= index && index < transitions.size();
            if (hasTransition && failed.ours().stream().anyMatch(Failure::mayBeSecurityBug)) {
                Transition privateFailure = transitions.get(index).withResult(Transition.Result.FAILED_PRIVATELY);
                result.transitions().add(new JobResult.TestedTransition(privateFailure, Code.NONE, /* key= */ ""));
            }
        }
    }

    /** A crash ends the batch, and the remaining programs form a new batch on a fresh kernel. */
    public static List<Outcome> runAndCheck(Worker worker, List<Program> programs) {
        Runner runner = worker.tested().forgetPrefixAndGetRunner();
        List<Outcome> outcomes = new ArrayList<>();
        // The programs since the last boot, without one that has crashed the kernel.
        List<Program> batch = new ArrayList<>();
        for (Program program : programs) {
            if (worker.shouldStop()) {
                return outcomes;
            }
            if (batch.isEmpty()) {
                runner.reset(program.setup());
            }
            Outcome outcome = runner.runNext(program, /* profile= */ false);
            outcomes.add(outcome);
            worker.result().statistics().addChecks(outcome);
            worker.reportFailures(batch, outcome, /* theirs= */ null);

            if (!outcome.hasCrashed()) {
                batch.add(program);
            } else if (!batch.isEmpty()) {
                // The crash has lost the counters, so the programs before it have to run again.
                reportLeaks(worker, batch, runner.leakDetector(batch).rerunAndMeasureGrowth());
                batch.clear();
            }
        }
        if (!batch.isEmpty()) {
            reportLeaks(worker, batch, runner.leakDetector(batch).measureGrowthAfterRun());
        }
        return outcomes;
    }

    private static void reportLeaks(Worker worker, List<Program> batch, CounterReading growth) {
        worker.result().statistics().addLeakCheck(growth.usage());
        new CulpritSearch(worker, worker.tested().forgetPrefixAndGetRunner()).reportCulprits(batch, growth);
    }

    /**
     * Finds the programs of a batch that leak, or crash after their end. A suspect is repeated alone first, and
     * otherwise with the whole batch, since it may leak only with the others.
     */
    private record CulpritSearch(Worker worker, Runner runner) {
        void reportCulprits(List<Program> programs, CounterReading growth) {
            Set<LeakCounter> grown = Set.copyOf(growth.usage().counters().keySet());
            Failure crash = growth.crash();
            boolean hasCrashedInProgram = !growth.programsUntilCrash().isEmpty();
            if (crash != null && hasCrashedInProgram) {
                blameLastProgram(growth.programsUntilCrash(), crash);
                return;
            }
            boolean isClean = crash == null && grown.isEmpty();
            if (isClean || worker.shouldStop()) {
                return;
            }
            List<Program> others = reportThoseThatFailAlone(programs, grown);
            boolean hasFoundCulprit = others.size() < programs.size();
            if (!hasFoundCulprit) {
                repeatAndReport(programs);
            } else if (!others.isEmpty()) {
                // The other programs may have a leak of their own.
                reportCulprits(others, runner.leakDetector(others).rerunAndMeasureGrowth());
            }
        }

        /** The program can have passed at first, since a race can end differently each time. */
        private void blameLastProgram(List<Program> programsRun, Failure crash) {
            int last = programsRun.size() - 1;
            Finding finding = new Finding(programsRun.subList(0, last), programsRun.get(last), crash);
            worker.result().failures().add(new JobResult.Failed(finding));
        }

        private List<Program> reportThoseThatFailAlone(List<Program> programs, Set<LeakCounter> grown) {
            List<Program> others = new ArrayList<>(programs);
            if (programs.size() == 1) {
                // The caller repeats the whole batch, which is this program alone.
                return others;
            }
            for (Program suspect : runner.leakDetector(programs).findSuspects(grown)) {
                boolean failsAlone = repeatAndReport(List.of(suspect));
                if (failsAlone) {
                    others.remove(suspect);
                }
            }
            return others;
        }

        private boolean repeatAndReport(List<Program> programs) {
            List<Program> earlier = programs.subList(0, programs.size() - 1);
            Program last = programs.getLast();
            Outcome outcome = runner.runWithLeakCheck(earlier, last, Runner.LEAK_READINGS);
            List<Failure> failuresAfterLastCall = outcome.failures().stream()
                    .filter(failure -> failure.call() == Failure.NO_CALL)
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
}
