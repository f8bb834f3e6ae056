package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.FailingRaceFinder;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Decides whether a failure of patched C code is the patch's fault, or is inherited from the <em>base</em>, which is
 * the same code without the patch.
 *
 * <p>{@link #recordIfInherited} runs the failing steps on the base. If the base fails in the same way or earlier, the
 * failure is <em>inherited</em>: it is remembered for the report, but does not count against the patch.
 *
 * <p>A failure is usually named after the property (the invariant) that it breaks. Two different bugs can break the
 * same property, so the base is run again for every failure, even if the name is already known.
 */
public final class InheritedFailures {
    /** The name of the property that a leak breaks. */
    private static final String LEAK = "NoLeakedTagStorage";

    private final SourceDesign base;
    /** The names of the failures that the base was seen to have. */
    private final Set<String> baseFailures = new ConcurrentSkipListSet<>();

    /** The names of failures of the patched code in runs where the base fails at an earlier step. */
    private final Set<String> maskedByBase = new ConcurrentSkipListSet<>();

    private volatile boolean baseLeaks;

    InheritedFailures(SourceDesign base) {
        this.base = base;
    }

    /**
     * Returns whether a failure of the patched code is inherited, and if so remembers it. Thread-safe.
     *
     * @param bounds the size of the modelled machine
     * @param compare how the code is compared with the specification
     * @param ops the steps that led to the failure
     */
    public boolean recordIfInherited(Bounds bounds, Compare compare, List<Op> ops, Divergence failure) {
        // Null if the base passes all steps.
        Divergence baseFailure = Run.of(bounds, base, compare, ops).divergence();
        if (baseFailure != null && isUnrelatedLeak(baseFailure, failure)) {
            // A leak does not change what a program reads, so it cannot explain the patched code's failure. Run the
            // base again, and let it continue past the leak.
            baseFailure = Run.of(bounds, base.ignoringLeaks(), compare, ops).divergence();
        }
        if (baseFailure != null && baseFailure.step() < failure.step()) {
            maskedByBase.add(nameOf(failure));
            remember(baseFailure);
            return true;
        }
        boolean failsAlike = baseFailure != null && isAlike(baseFailure, failure);
        if (failsAlike || baseLosesSameRace(bounds, compare, ops, failure)) {
            remember(failure);
            return true;
        }
        return false;
    }

    /** Whether the base leaks, and the patched code has a different failure that is more than a leak. */
    private static boolean isUnrelatedLeak(Divergence baseFailure, Divergence failure) {
        boolean patchedCodeOnlyLeaks = failure.broken().equals(List.of(LEAK));
        return isLeak(baseFailure) && !isAlike(baseFailure, failure) && !patchedCodeOnlyLeaks;
    }

    private void remember(Divergence failure) {
        baseFailures.add(nameOf(failure));
        if (isLeak(failure)) {
            baseLeaks = true;
        }
    }

    /**
     * Whether the two failures are alike: they are at the same step, both or neither are crashes, and the base breaks
     * every property that the patched code breaks.
     */
    private static boolean isAlike(Divergence baseFailure, Divergence failure) {
        return baseFailure.step() == failure.step()
                && isCrash(baseFailure) == isCrash(failure)
                && baseFailure.broken().containsAll(failure.broken());
    }

    private static boolean isCrash(Divergence failure) {
        return failure.failure() == FailureClass.CRASH;
    }

    private static boolean isLeak(Divergence failure) {
        return failure.broken().contains(LEAK);
    }

    /** Names a failure after the first property that it breaks. If it breaks none, returns its short description. */
    private static String nameOf(Divergence failure) {
        return failure.broken().isEmpty()
                ? failure.brief()
                : "breaks " + failure.broken().get(0);
    }

    /**
     * Whether the base has the same failure when the race in the last step is timed differently. A race is an access by
     * another CPU in the middle of a step.
     *
     * <p>The moment of a race is given as "just before the step's nth access to a PTE". If the patch adds or removes
     * accesses, the same n means another moment in the base. So this method tries the race at each possible moment.
     */
    private boolean baseLosesSameRace(Bounds bounds, Compare compare, List<Op> ops, Divergence failure) {
        Op last = ops.get(ops.size() - 1);
        PteRace race = Raced.accessDuring(last);
        if (race == null) {
            return false;
        }
        List<Op> steps = new ArrayList<>(ops.subList(0, ops.size() - 1));
        // Run the earlier steps without their races, to get the state before the last step.
        steps.replaceAll(Raced::withoutRace);
        LiveRun run = new LiveRun(new Twin(bounds, base, compare, RunObserver.NONE));
        steps.forEach(run::take);
        if (run.hasFailed()) {
            return false;
        }
        // Search for a race that makes the base fail in the last step. If there is none, failingStep has no race.
        Op failingStep =
                new FailingRaceFinder(bounds, base, compare).withFailingRace(steps, run.machine(), Raced.withoutRace(last));
        PteRace baseRace = Raced.accessDuring(failingStep);
        // The other CPU must make the same kind of access in both races.
        if (baseRace == null || baseRace.access() != race.access()) {
            return false;
        }
        steps.add(failingStep);
        Divergence baseFailure = Run.of(bounds, base, compare, steps).divergence();
        return baseFailure != null && nameOf(baseFailure).equals(nameOf(failure));
    }

    /** The failures that were inherited, such as {@code breaks NoLeakedTagStorage}, in alphabetical order. */
    public List<String> names() {
        return List.copyOf(baseFailures);
    }

    /**
     * Whether a leak was inherited. The leak ended its test early, so that test may have missed a later bug of the
     * patch.
     */
    public boolean hasLeak() {
        return baseLeaks;
    }

    /**
     * Describes the failures that may or may not be the patch's fault. Only the patched code had them, but in the same
     * tests the base had already failed at an earlier step.
     */
    public List<String> describeUndecidedFailures() {
        return maskedByBase.stream()
                .filter(name -> !baseFailures.contains(name))
                .map(name -> "the patched code " + name + " in steps in which the base fails earlier")
                .toList();
    }
}
