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
 * Checks whether a patch really causes the differences that a search has seen in one {@link Transition}: one call, made
 * in one state of memory. The search has compared the patched kernel with the base, the kernel without the patch. But a
 * difference may be mere {@link Noise}, since any patch shifts the timing and the page frames.
 *
 * <p>So the transition runs again on both kernels, with each of a few <i>disturbances</i>. A disturbance adds a sleep
 * and some allocations, to shift the timing and the page frames on purpose. A difference is real only if it shows with
 * every disturbance.
 */
final class Reruns {
    private final DisturbedRuns runs;
    private final Stop stop;

    /** @param program the calls of the transition, followed by the calls that observe its effects */
    Reruns(Comparer comparer, Transition transition, Program program) {
        this.runs = new DisturbedRuns(comparer, transition, program);
        this.stop = comparer.stop();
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
                stop);
        return decision.isReal();
    }

    /**
     * Whether the disturbed base has the value that the patched kernel had in the search. A counter never counts as
     * such a match: the disturbance itself changes counters, so the values could be equal by accident.
     */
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

    /** Whether the kernels still differ in the same way when both are disturbed. */
    private boolean repeats(Difference difference, Disturbance disturbance) {
        Observed seen = runs.onPatched(disturbance);
        if (seen.outcome().failure() != null) {
            return false;
        }
        Difference again =
                seen.behaviour().differenceFrom(runs.onBase(disturbance).behaviour(), difference.observable());
        return again != null && differsAlike(difference, again);
    }

    /** Whether a difference in a rerun confirms the difference that the search has seen first. */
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
