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
 * Runs one {@link Transition}, a call made in some state of memory, with other timing and other page frames than in the
 * search. {@link Reruns} judges the results. A {@link Disturbance} says how much to allocate and how long to sleep. A
 * run consists of:
 *
 * <ol>
 *   <li>a separate program that makes the disturbance's allocations;
 *   <li>the prelude, if the program needs one;
 *   <li>the disturbance's sleep;
 *   <li>the calls that build the state, the transition's call, and the calls that observe its effects.
 * </ol>
 */
final class DisturbedRuns {
    private final Comparer comparer;
    private final Transition transition;
    private final Program program;

    /** The calls that run before the program to keep khugepaged quiet. Empty for most programs. */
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
     * Returns calls that keep khugepaged from running during a program with PMD-sized THPs.
     *
     * <p>A process's first THP wakes khugepaged ({@code __khugepaged_enter}), whose scan then races with the following
     * calls. The returned calls trigger that scan early, by mapping, touching and unmapping a THP. The scan is over by
     * the end of the disturbance's sleep, and khugepaged then waits ten seconds for the next. A program that wants
     * khugepaged to run gets no such calls.
     */
    private static List<Call> parkKhugepaged(Program program, int pmdOrder) {
        boolean racesWithKhugepaged = program.setup().get(Arg.ORDER) == pmdOrder
                && program.calls().stream().noneMatch(call -> call.type() == CallType.KHUGEPAGED);
        String calls = "setup pages=%1$d; mmap len=%1$d; store data=1; munmap len=%1$d";
        return racesWithKhugepaged
                ? Program.parse(calls.formatted(1 << pmdOrder)).calls()
                : List.of();
    }

    /** Runs the base, the kernel without the patch. The result is cached. */
    Observed onBase(Disturbance disturbance) {
        return baseRuns.computeIfAbsent(disturbance, _ -> run(comparer.base(), disturbance));
    }

    /** Runs the patched kernel. The result is cached. If the run fails, the failure is recorded for the report. */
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
