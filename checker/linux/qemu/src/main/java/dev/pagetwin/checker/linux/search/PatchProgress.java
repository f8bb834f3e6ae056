package dev.pagetwin.checker.linux.search;

import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.search.Corpus.Distance;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * Tracks how near the calls of a search have come to the patch. The {@link Corpus} feeds it, and the sources of tests
 * use its answers to concentrate on the calls that matter.
 */
final class PatchProgress {
    private final Kernels kernels;

    /** For each call, regardless of its process and pages, the nearest that it has come to the patch. */
    private final Map<Call, Distance> nearestDistanceByCall = new HashMap<>();

    private final BitSet changedCodeRunWithoutInjection = new BitSet();
    private boolean hasCallEnteredChangedFunction;
    private boolean hasRunPatchWithoutInjection;

    PatchProgress(Kernels kernels) {
        this.kernels = kernels;
    }

    /** Records a transition whose call ran the instructions {@code executed}, and returns its distance. */
    Distance add(Transition transition, Code executed) {
        Distance distance = distanceOf(transition);
        // A transition that differs from the unpatched kernel counts as AT_PATCH even if it ran no changed code. So it
        // does not show how near its call comes to the patch.
        if (!transition.hasDifferences()) {
            nearestDistanceByCall.merge(
                    transition.move().callByProcessZero(), distance, BinaryOperator.minBy(Comparator.naturalOrder()));
        }
        if (transition.hasCallWithoutInjectedFailure()) {
            Code changedCodeRun = executed.within(kernels.patch().changed());
            changedCodeRun.addToAndReportGrowth(changedCodeRunWithoutInjection);
        }
        hasRunPatchWithoutInjection |= transition.ranPatch() && transition.hasNoInjectedFailure();
        hasCallEnteredChangedFunction |= transition.hasCall() && distance != Distance.ELSEWHERE;
        return distance;
    }

    private Distance distanceOf(Transition transition) {
        if (transition.ranPatch() || transition.hasDifferences() || !kernels.hasChangedCode()) {
            return Distance.AT_PATCH;
        }
        return transition.enteredChangedFunction() ? Distance.IN_CHANGED_FUNCTION : Distance.ELSEWHERE;
    }

    Distance nearestDistanceOf(Move move) {
        return nearestDistanceByCall.getOrDefault(move.callByProcessZero(), Distance.ELSEWHERE);
    }

    boolean hasRunPatchWithoutInjection() {
        return hasRunPatchWithoutInjection;
    }

    /**
     * Returns the greatest distance from the patch at which transitions are still worth further tests. The search
     * narrows in three stages:
     *
     * <ol>
     *   <li>{@code ELSEWHERE} while some changed function has not run, since any call might lead there.
     *   <li>{@code IN_CHANGED_FUNCTION} while some changed instruction has not run in a call without an injected
     *       failure. The instruction may handle an error or a race. A call that enters its function may then reach it
     *       with an injected failure or a racing call.
     *   <li>{@code AT_PATCH} after that.
     * </ol>
     *
     * @param coverage the instructions that the whole search has run
     */
    Distance maxUsefulDistance(BitSet coverage) {
        if (!hasCallEnteredChangedFunction || !coversEachChangedFunction(coverage)) {
            return Distance.ELSEWHERE;
        }
        boolean someChangedCodeHasNotRun =
                kernels.patch().changed().countRunsNotCoveredBy(changedCodeRunWithoutInjection) > 0;
        return someChangedCodeHasNotRun ? Distance.IN_CHANGED_FUNCTION : Distance.AT_PATCH;
    }

    private boolean coversEachChangedFunction(BitSet coverage) {
        // The array holds pairs of instruction numbers: the start and the end of each changed function.
        int[] bounds = kernels.patch().functions().bounds();
        for (int i = 0; i < bounds.length; i += 2) {
            BitSet coverageOfFunction = coverage.get(bounds[i], bounds[i + 1]);
            if (coverageOfFunction.isEmpty()) {
                return false;
            }
        }
        return true;
    }
}
