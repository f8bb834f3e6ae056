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

/** Tracks how near the tested calls have come to the patch, so that the search can concentrate on those that matter. */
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

    Distance add(Transition transition, Code executed) {
        Distance distance = distanceOf(transition);
        // A transition that behaves differently is AT_PATCH even without changed code, which says nothing about its
        // call.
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

    /** If no changed code is known, all transitions count as AT_PATCH. */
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
     * {@code ELSEWHERE} until each changed function has run, since any call might lead there. Then
     * {@code IN_CHANGED_FUNCTION} until each changed instruction has run without an injected failure, since the rest
     * may handle an error or a race.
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
