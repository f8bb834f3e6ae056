package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Holds the best failing run that the {@link Minimiser} has so far. Shrink passes read its steps, edit them, and
 * {@link #offer} the result. This class runs each such candidate, and adopts it if it has the same failure and a
 * smaller {@link Measure}. Each run of a candidate is one <em>trial</em>, and counts against the budget.
 */
final class ShortestRun {
    /** The longest list for which passes may take quadratic time. */
    private static final int MAX_SHORT_LENGTH = 40;

    /** Longer candidates are not remembered, so that long traces do not fill the memory. */
    private static final int MAX_REMEMBERED_LENGTH = 64;

    private final Trial trial;
    private final FailureIdentity wantedFailure;
    private final Simplicity simplicity;
    private final ShrinkBudget budget;

    /** Candidates that were not accepted, so that they are not run again. */
    private final Set<List<Op>> refused = new HashSet<>();

    private long trials;
    private boolean exhausted;
    private boolean avoidsRaces;
    private boolean avoidsRareCalls;

    /** The best run so far. */
    private Run run;

    private Measure measure;

    ShortestRun(List<Op> ops, Trial trial, FailureIdentity wantedFailure, Simplicity simplicity, ShrinkBudget budget) {
        this.trial = trial;
        this.wantedFailure = wantedFailure;
        this.simplicity = simplicity;
        this.budget = budget;
        this.trials = 1;
        this.run = trial.run(ops);
        if (!hasWantedFailure(wantedFailure, run)) {
            throw new NoFailureToShrink("the operations do not fail as they should: " + run.divergence());
        }
        this.measure = Measure.of(run.ops(), simplicity, avoidsRaces);
        dropRejectedStepsOfBestRun();
    }

    /**
     * From now on, races count in the measure. If two runs are otherwise equally simple, the run with fewer overlapping
     * calls wins.
     */
    void avoidRaces() {
        avoidsRaces = true;
        measure = Measure.of(run.ops(), simplicity, avoidsRaces);
        refused.clear();
    }

    /** From now on, no run is accepted that has more rare calls: see {@link CommonCalls}. */
    void avoidRareCalls() {
        avoidsRareCalls = true;
        // A candidate that was refused as too long may now be accepted for having fewer rare calls.
        refused.clear();
    }

    /** Whether any calls race. Always false before {@link #avoidRaces}. */
    boolean hasRace() {
        return measure.overlaps() > 0;
    }

    private static boolean hasWantedFailure(FailureIdentity wanted, Run run) {
        return wanted.keeps(run.divergence());
    }
    
    private void dropRejectedStepsOfBestRun() {
        Run stripped = dropRejectedSteps(run);
        if (stripped != run) {
            run = stripped;
            measure = Measure.of(run.ops(), simplicity, avoidsRaces);
        }
    }

    List<Op> ops() {
        return run.ops();
    }

    int size() {
        return run.ops().size();
    }

    /** Whether passes may take quadratic time. */
    boolean isShort() {
        return size() <= MAX_SHORT_LENGTH;
    }

    Run run() {
        return run;
    }

    long trials() {
        return trials;
    }

    /** Whether the budget has run out; nothing is accepted any more. */
    boolean exhausted() {
        return exhausted;
    }

    /** Accepts the candidate, minus its rejected steps, if it is smaller and has the same failure. */
    boolean offer(List<Op> candidate) {
        if (candidate.isEmpty() || candidate.equals(ops()) || refused.contains(candidate)) {
            return false;
        }
        Run found = attempt(candidate);
        if (found == null) {
            return false;
        }
        Run stripped = dropRejectedSteps(found);
        Measure candidateMeasure = Measure.of(stripped.ops(), simplicity, avoidsRaces);
        boolean hasMoreRareCalls =
                avoidsRareCalls && CommonCalls.countRare(stripped.ops()) > CommonCalls.countRare(ops());
        if (candidateMeasure.compareTo(measure) >= 0 || hasMoreRareCalls) {
            refuse(candidate);
            return false;
        }
        run = stripped;
        measure = candidateMeasure;
        return true;
    }

    /**
     * Accepts a candidate that has the same failure and fewer rare calls. It may have more steps, up to
     * {@code maxSteps}, but not more system calls.
     */
    boolean offerCommoner(List<Op> candidate, int maxSteps) {
        Run found = attempt(candidate);
        if (found == null) {
            return false;
        }
        Run stripped = dropRejectedSteps(found);
        List<Op> steps = stripped.ops();
        if (steps.size() > maxSteps
                || CommonCalls.countRare(steps) >= CommonCalls.countRare(ops())
                || simplicity.calls(steps).count() > simplicity.calls(ops()).count()) {
            return false;
        }
        run = stripped;
        measure = Measure.of(steps, simplicity, avoidsRaces);
        refused.clear();
        return true;
    }

    /** Runs the candidate; null unless it has the same failure. */
    private @Nullable Run attempt(List<Op> candidate) {
        if (exhausted || refused.contains(candidate)) {
            return null;
        }
        if (trials == budget.trials() || budget.stop().requested()) {
            exhausted = true;
            return null;
        }
        trials++;
        Run found = trial.run(candidate);
        if (hasWantedFailure(wantedFailure, found)) {
            return found;
        }
        refuse(candidate);
        return null;
    }

    /**
     * Remembers a refused candidate. The best run only gets smaller, so the candidate would be refused again. Methods
     * that change this rule clear {@link #refused}.
     */
    private void refuse(List<Op> candidate) {
        if (candidate.size() <= MAX_REMEMBERED_LENGTH) {
            refused.add(List.copyOf(candidate));
        }
    }

    /** Removes operations that the specification rejected, which are no-ops, if the failure remains. */
    private Run dropRejectedSteps(Run found) {
        Run shortest = found;
        while (true) {
            List<Op> rest = withoutRejected(shortest);
            Run next = rest.size() < shortest.ops().size() ? attempt(rest) : null;
            if (next == null) {
                return shortest;
            }
            shortest = next;
        }
    }

    /** Returns the steps of a run that the specification has accepted. The last step, which fails, always stays. */
    static List<Op> withoutRejected(Run run) {
        List<Op> rest = new ArrayList<>();
        int last = run.ops().size() - 1;
        for (int i = 0; i <= last; i++) {
            if (i == last || !(run.results().get(i) instanceof Result.Rejected)) {
                rest.add(run.ops().get(i));
            }
        }
        return rest;
    }
}
