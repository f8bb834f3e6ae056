package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.oracle.finding.ProgramSlice;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.MeteredKernel;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Checks whether a patch really causes the differences that a search has seen in one {@link Transition}: one call, made
 * in one state of memory. The search has compared the patched kernel with the base, the kernel without the patch. But a
 * difference may be mere {@link Noise}, since any patch shifts the timing and the page frames.
 *
 * <p>So this class runs the transition again on both kernels, with each of a few <i>disturbances</i>. A disturbance
 * adds a sleep and some allocations, to shift the timing and the page frames on purpose. A difference is real only if
 * it shows in all of those runs. The runs are cached, and serve all differences of the transition.
 */
final class Reruns {
    private final Comparer comparer;
    private final Transition transition;
    private final Program program;

    /** The calls that run before the program to keep khugepaged quiet. Empty for most programs. */
    private final List<Call> prelude;

    // The cached runs.
    private final Map<Disturbance, MeteredKernel.Observed> withPatch = new HashMap<>();
    private final Map<Disturbance, MeteredKernel.Observed> onBase = new HashMap<>();

    /** @param program the calls of the transition, followed by the calls that observe its effects */
    Reruns(Comparer comparer, Transition transition, Program program) {
        this.comparer = comparer;
        this.transition = transition;
        this.program = program;
        this.prelude = parkKhugepaged(transition.program(), comparer.features().pmdOrder());
    }

    /**
     * Returns calls that keep khugepaged from running during a program with THPs.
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

    /** Whether the patch causes a difference: it must repeat with every disturbance, and never show on the base. */
    boolean confirms(Difference difference) {
        return Disturbance.FEW.stream().allMatch(disturbance -> isRealWith(disturbance, difference));
    }

    private boolean isRealWith(Disturbance disturbance, Difference difference) {
        Noise.Decision<Disturbance> decision = Noise.decide(
                Stream.of(disturbance),
                /* onBase= */ tried -> sightingOnBase(difference, tried),
                /* onPatched= */ tried -> repeats(difference, tried),
                /* requiredRepeats= */ 1,
                comparer.stop());
        return decision.isReal();
    }

    /**
     * Whether the disturbed base has the value that the patched kernel had in the search. A counter never counts as
     * such a match: the disturbance itself changes counters, so the values could be equal by accident.
     */
    private Noise.Sighting sightingOnBase(Difference difference, Disturbance disturbance) {
        MeteredKernel.Observed seen = runOnBase(disturbance);
        if (seen.outcome().failure() != null) {
            return Noise.Sighting.UNKNOWN;
        }
        String valueWithPatch = difference.now();
        return Noise.Sighting.of(!isCounter(difference)
                && seen.behaviour().value(difference.observable()).equals(valueWithPatch));
    }

    /** Whether the kernels still differ in the same way when both are disturbed. */
    private boolean repeats(Difference difference, Disturbance disturbance) {
        MeteredKernel.Observed seen = runOnPatched(disturbance);
        if (seen.outcome().failure() != null) {
            return false;
        }
        Difference again =
                seen.behaviour().differenceFrom(runOnBase(disturbance).behaviour(), difference.observable());
        return again != null && differsAlike(difference, again);
    }

    /**
     * Whether a difference in a rerun confirms the first difference. A disturbance changes counters on both kernels, so
     * a counter only needs to differ in the same direction, such as higher with the patch. Any other difference is
     * confirmed unless the patched kernel's value in the rerun ({@code now}) equals the base's first value
     * ({@code was}).
     */
    static boolean differsAlike(Difference first, Difference again) {
        return isCounter(first)
                ? again.direction() == first.direction()
                : !again.now().equals(first.was());
    }

    private static boolean isCounter(Difference difference) {
        return difference.observable().category() == Observable.Category.COUNTER;
    }

    /**
     * The number of the transition's call in a rerun, counted from 1. A rerun begins with the prelude and one sleep.
     * Then comes the transition's program, whose last call is the transition's call.
     */
    private int callNumber() {
        return prelude.size() + 1 + transition.program().calls().size();
    }

    private MeteredKernel.Observed runOnBase(Disturbance disturbance) {
        return onBase.computeIfAbsent(disturbance, key -> run(comparer.base(), disturbance));
    }

    /** The cached run of the patched kernel with a disturbance. If it fails, the failure is recorded for the report. */
    private MeteredKernel.Observed runOnPatched(Disturbance disturbance) {
        return withPatch.computeIfAbsent(disturbance, this::runOnPatchedAndReportFailure);
    }

    private MeteredKernel.Observed runOnPatchedAndReportFailure(Disturbance disturbance) {
        MeteredKernel.Observed seen = run(comparer.patched(), disturbance);
        Outcome outcome = seen.outcome();
        if (outcome.failure() != null) {
            List<Program> earlier = List.of(disturbance.allocatingProgram(program.setup()));
            JobResult.Failed failed =
                    new JobResult.Failed(earlier, outcome.program(), outcome.failures(), /* theirs= */ null);
            comparer.failures().add(failed);
        }
        return seen;
    }

    private MeteredKernel.Observed run(Runner runner, Disturbance disturbance) {
        Program delayed = new Program(program.setup(), prelude)
                .followedBy(disturbance.delay(program).calls());
        // The program up to, but without, the transition's call.
        Program beforeCall = ProgramSlice.through(delayed, callNumber() - 1);
        // The disturbance's allocations are a separate program, which runs first.
        Program allocations = disturbance.allocatingProgram(program.setup());
        return new MeteredKernel(runner, /* listener= */ unused -> {}).observe(allocations, beforeCall, delayed);
    }
}
