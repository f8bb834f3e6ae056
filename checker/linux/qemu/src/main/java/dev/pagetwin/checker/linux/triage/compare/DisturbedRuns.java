package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.MeteredKernel.Observed;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs one {@link Transition} with a {@link Disturbance}: its allocations in a separate program, then the prelude, its
 * sleep, and the calls.
 */
final class DisturbedRuns {
    private final Comparer comparer;
    private final Transition transition;
    private final Program program;

    private final List<Call> prelude;

    private final Map<Disturbance, Observed> patchedRuns = new HashMap<>();
    private final Map<Disturbance, Observed> baseRuns = new HashMap<>();

    /** @param program the calls of the transition, followed by the calls that observe its effects */
    DisturbedRuns(Comparer comparer, Transition transition, Program program) {
        this.comparer = comparer;
        this.transition = transition;
        this.program = program;
        this.prelude = parkKhugepaged(transition.program(), comparer.features().pmdOrder());
    }

    /**
     * A process's first THP wakes khugepaged ({@code __khugepaged_enter}), whose scan races with the following calls.
     * These calls trigger the scan early: it is over by the end of the disturbance's sleep, and the next comes ten
     * seconds later.
     */
    private static List<Call> parkKhugepaged(Program program, int pmdOrder) {
        boolean racesWithKhugepaged = program.setup().get(Arg.ORDER) == pmdOrder
                && program.calls().stream().noneMatch(call -> call.type() == CallType.KHUGEPAGED);
        String calls = "setup pages=%1$d; mmap len=%1$d; store data=1; munmap len=%1$d";
        return racesWithKhugepaged
                ? Program.parse(calls.formatted(1 << pmdOrder)).calls()
                : List.of();
    }

    Observed onBase(Disturbance disturbance) {
        return baseRuns.computeIfAbsent(disturbance, _ -> run(comparer.base(), disturbance));
    }

    /** Cached. A failure is recorded for the report. */
    Observed onPatched(Disturbance disturbance) {
        return patchedRuns.computeIfAbsent(disturbance, this::runOnPatchedAndReportFailure);
    }

    private Observed runOnPatchedAndReportFailure(Disturbance disturbance) {
        Observed seen = run(comparer.patched(), disturbance);
        Outcome outcome = seen.outcome();
        if (outcome.failure() != null) {
            List<Program> earlier = List.of(disturbance.allocatingProgram(program.setup()));
            JobResult.Failed failed =
                    new JobResult.Failed(earlier, outcome.program(), outcome.failures(), /* theirs= */ null);
            comparer.failures().add(failed);
        }
        return seen;
    }

    private Observed run(Runner runner, Disturbance disturbance) {
        Program delayed = new Program(program.setup(), prelude)
                .followedBy(disturbance.delay(program).calls());
        int sleepCalls = 1;
        int stateBuildingCalls = transition.program().calls().size() - 1;
        Program beforeCall = ProgramSlice.through(delayed, prelude.size() + sleepCalls + stateBuildingCalls);
        Program allocations = disturbance.allocatingProgram(program.setup());
        return new MeteredKernel(runner, /* listener= */ _ -> {}).observe(allocations, beforeCall, delayed);
    }
}
