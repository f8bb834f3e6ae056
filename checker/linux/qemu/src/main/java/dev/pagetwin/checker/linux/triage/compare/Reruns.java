package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.guest.observe.Observable;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.search.MeteredKernel.Observed;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.litmus.syscall.Program;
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
}
