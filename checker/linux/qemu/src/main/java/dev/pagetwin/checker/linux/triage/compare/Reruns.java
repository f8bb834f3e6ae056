package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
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
import java.util.stream.Stream;

/**
 * Checks whether a transition's differences are mere {@link Noise}, since any patch shifts timing and page frames. A
 * real one shows with every disturbance, which shifts them on purpose.
 */
final class Reruns {
    private final DisturbedRuns runs;
    private final Stop stop;

    /** @param program the calls of the transition, followed by the calls that observe its effects */
    Reruns(Comparer comparer, Transition transition, Program program) {
        this.runs = new DisturbedRuns(comparer, transition, program);
        this.stop = comparer.stop();
    }

    boolean confirms(Difference difference) {
        return Disturbance.FEW.stream().allMatch(disturbance -> isRealWith(disturbance, difference));
    }

    private boolean isRealWith(Disturbance disturbance, Difference difference) {
        Noise.Decision<Disturbance> decision = Noise.decide(
                Stream.of(disturbance),
                /* onBase= */ tried -> sightingOnBase(difference, tried),
                /* onPatched= */ tried -> repeats(difference, tried),
                /* requiredRepeats= */ 1,
                stop);
        return decision.isReal();
    }

    /** A counter never matches: the disturbance itself changes counters, so the values could be equal by accident. */
    private Noise.Sighting sightingOnBase(Difference difference, Disturbance disturbance) {
        Observed seen = runs.onBase(disturbance);
        if (seen.outcome().failure() != null) {
            return Noise.Sighting.UNKNOWN;
        }
        if (isCounter(difference)) {
            return Noise.Sighting.ABSENT;
        }
        String valueWithPatch = difference.now();
        String valueOnBase = seen.behaviour().value(difference.observable());
        return Noise.Sighting.of(valueOnBase.equals(valueWithPatch));
    }

    private boolean repeats(Difference difference, Disturbance disturbance) {
        Observed seen = runs.onPatched(disturbance);
        if (seen.outcome().failure() != null) {
            return false;
        }
        Difference again =
                seen.behaviour().differenceFrom(runs.onBase(disturbance).behaviour(), difference.observable());
        return again != null && differsAlike(difference, again);
    }

    static boolean differsAlike(Difference first, Difference again) {
        if (isCounter(first)) {
            // A disturbance changes counters on both kernels. So compare only whether the patch raises or lowers them.
            return again.direction() == first.direction();
        }
        // If the patched kernel can have the value that the base had, then the patch does not determine the value.
        String firstOnBase = first.was();
        String againWithPatch = again.now();
        return !againWithPatch.equals(firstOnBase);
    }

    private static boolean isCounter(Difference difference) {
        return difference.observable().category() == Observable.Category.COUNTER;
    }

    /**
     * Runs one {@link Transition} with a {@link Disturbance}: its allocations in a separate program, then the prelude,
     * its sleep, and the calls.
     */
    private static final class DisturbedRuns {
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
            this.prelude =
                    parkKhugepaged(transition.program(), comparer.features().pmdOrder());
        }

        /**
         * A process's first THP wakes khugepaged ({@code __khugepaged_enter}), whose scan races with the following
         * calls. These calls trigger the scan early: it is over by the end of the disturbance's sleep, and the next
         * comes ten seconds later.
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
}
