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
 * Tracks how near the tested system calls have come to the code that a kernel patch changes, so that the search can
 * concentrate on the calls that matter. The {@link Corpus} passes each test to {@link #add}. A test is a
 * {@link Transition}: one call (a {@link Move}), made in one state of memory.
 *
 * <p>There are three {@link Distance}s. From near to far: the call ran a changed instruction, it only entered a changed
 * function, or it stayed elsewhere.
 */
final class PatchProgress {
    private final Kernels kernels;

    /** For each call, regardless of its process and pages, the nearest that it has come to the patch. */
    private final Map<Call, Distance> nearestDistanceByCall = new HashMap<>();

    /** The changed instructions that have run in calls without an injected failure, such as a failing allocation. */
    private final BitSet changedCodeRunWithoutInjection = new BitSet();

    private boolean hasCallEnteredChangedFunction;
    private boolean hasRunPatchWithoutInjection;

    PatchProgress(Kernels kernels) {
        this.kernels = kernels;
    }

    /** Records a transition whose call ran the instructions {@code executed}, and returns its distance. */
    Distance add(Transition transition, Code executed) {
        Distance distance = distanceOf(transition);
        // A transition that behaves differently on the unpatched kernel counts as AT_PATCH even if it ran no changed
        // code. Its distance thus says nothing about its call, and is not recorded for the call.
        if (!transition.hasDifferences()) {
            nearestDistanceByCall.merge(
                    transition.move().callByProcessZero(), distance, BinaryOperator.minBy(Comparator.naturalOrder()));
        }
        if (transition.hasCallWithoutInjectedFailure()) {
            Code changedCodeRun = executed.within(kernels.patch().changed());
            changedCodeRun.addToAndReportGrowth(changedCodeRunWithoutInjection);
        }
        hasRunPatchWithoutInjection |= transition.ranPatch() && transition.hasNoInjectedFailure();
        // A transition may have no call of its own, and only build its state of memory.
        hasCallEnteredChangedFunction |= transition.hasCall() && distance != Distance.ELSEWHERE;
        return distance;
    }

    /** Returns a transition's distance. If no changed code is known, all transitions count as AT_PATCH. */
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
     *   <li>{@code ELSEWHERE} while some changed function has not run, or no tested call has entered one, since any
     *       call might lead there.
     *   <li>{@code IN_CHANGED_FUNCTION} while some changed instruction has never run, or has run only after an injected
     *       failure. That instruction may handle an error or a race. So each call that enters its function is worth
     *       repeating with an injected failure or a racing call.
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
