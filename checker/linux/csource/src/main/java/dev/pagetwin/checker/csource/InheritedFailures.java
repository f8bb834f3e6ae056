package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailingRaceFinder;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.LiveRun;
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
 * <p>{@link #recordIfInherited} runs the failing steps on the base, with one of three results:
 *
 * <ul>
 *   <li>The base fails in the same way. The failure is inherited, and does not count against the patch.
 *   <li>The base fails at an earlier step, so we cannot tell whether it has this failure too. The failure is treated as
 *       inherited, but the report calls it <em>undecided</em>, unless the base shows it in another run.
 *   <li>Otherwise the failure is the patch's fault.
 * </ul>
 *
 * <p>A leak in the base is ignored unless it can explain the failure (see {@link #canLeakExplain}).
 *
 * <p>A failure is usually named after the property (the invariant) that it breaks. Two different bugs can break the
 * same property, so the base is run again for every failure, even if the name is already known.
 */
public final class InheritedFailures {
    /** The name of the property that a leak breaks. */
    private static final String LEAK = "NoLeakedTagStorage";

    private final SourceDesign base;

    /** The names of the failures that the base was seen to have. */
    private final Set<String> seenInBase = new ConcurrentSkipListSet<>();

    /** The names of the patched code's failures at steps that the base did not reach, because it had failed earlier. */
    private final Set<String> seenAfterBaseFailed = new ConcurrentSkipListSet<>();

    private volatile boolean baseLeaks;

    InheritedFailures(SourceDesign base) {
        this.base = base;
    }

    /**
     * Returns whether a failure of the patched code is inherited, and if so remembers it. Thread-safe.
     *
     * @param bounds the size of the modelled machine
     * @param compare how the code is compared with the specification
     * @param steps the steps that led to the failure
     */
    public boolean recordIfInherited(Bounds bounds, Compare compare, List<Op> steps, Divergence patchFailure) {
        // Null if the base passes all steps.
        Divergence baseFailure = Run.of(bounds, base, compare, steps).divergence();
        if (baseFailure != null && isLeak(baseFailure) && !canLeakExplain(baseFailure, patchFailure)) {
            // Run the base again, and let it continue past the leak.
            baseFailure = Run.of(bounds, base.ignoringLeaks(), compare, steps).divergence();
        }
        if (baseFailure != null && baseFailure.step() < patchFailure.step()) {
            seenAfterBaseFailed.add(nameOf(patchFailure));
            recordThatBaseHas(baseFailure);
            return true;
        }
        boolean failsAlike = baseFailure != null && isAlike(baseFailure, patchFailure);
        if (failsAlike || baseLosesSameRace(bounds, compare, steps, patchFailure)) {
            recordThatBaseHas(patchFailure);
            return true;
        }
        return false;
    }

    /** A leak does not change what a program reads. So it explains only the same failure, or another mere leak. */
    private static boolean canLeakExplain(Divergence baseLeak, Divergence patchFailure) {
        boolean patchedCodeOnlyLeaks = patchFailure.broken().equals(List.of(LEAK));
        return patchedCodeOnlyLeaks || isAlike(baseLeak, patchFailure);
    }

    private void recordThatBaseHas(Divergence failure) {
        seenInBase.add(nameOf(failure));
        if (isLeak(failure)) {
            baseLeaks = true;
        }
    }

    /**
     * Whether the two failures are alike: they are at the same step, both or neither are crashes, and the base breaks
     * every property that the patched code breaks.
     */
    private static boolean isAlike(Divergence baseFailure, Divergence patchFailure) {
        return baseFailure.step() == patchFailure.step()
                && isCrash(baseFailure) == isCrash(patchFailure)
                && baseFailure.broken().containsAll(patchFailure.broken());
    }

    private static boolean isCrash(Divergence failure) {
        FailureClass kind = failure.failure();
        return kind == FailureClass.CRASH;
    }

    private static boolean isLeak(Divergence failure) {
        return failure.broken().contains(LEAK);
    }

    /** Names a failure after the first property that it breaks. If it breaks none, returns its short description. */
    private static String nameOf(Divergence failure) {
        List<String> brokenProperties = failure.broken();
        return brokenProperties.isEmpty() ? failure.brief() : "breaks " + brokenProperties.get(0);
    }

    /**
     * Whether the base has the same failure when the race in the last step is timed differently. A race is an access by
     * another CPU in the middle of a step.
     *
     * <p>The moment of a race is given as "just before the nth read, or write, of a PTE". If the patch adds or removes
     * accesses, the same n means another moment in the base. So this method searches anew for a failing race.
     */
    private boolean baseLosesSameRace(Bounds bounds, Compare compare, List<Op> steps, Divergence patchFailure) {
        Op lastStep = steps.getLast();
        PteRace patchRace = Raced.accessDuring(lastStep);
        if (patchRace == null) {
            return false;
        }
        // Bring the base to the state before the last step. Drop the earlier races, whose moments do not carry over
        // either.
        List<Op> baseSteps = new ArrayList<>(steps.subList(0, steps.size() - 1));
        baseSteps.replaceAll(Raced::withoutRace);
        LiveRun run = new LiveRun(new Twin(bounds, base, compare, RunObserver.NONE));
        baseSteps.forEach(run::take);
        if (run.hasFailed()) {
            return false;
        }

        // The finder adds a race to the last step, if it finds one that makes the base fail.
        FailingRaceFinder finder = new FailingRaceFinder(bounds, base, compare);
        Op lastBaseStep = finder.withFailingRace(baseSteps, run.machine(), Raced.withoutRace(lastStep));
        PteRace baseRace = Raced.accessDuring(lastBaseStep);
        // The other CPU must make the same kind of access in both races.
        if (baseRace == null || baseRace.access() != patchRace.access()) {
            return false;
        }

        baseSteps.add(lastBaseStep);
        Divergence baseFailure = Run.of(bounds, base, compare, baseSteps).divergence();
        return baseFailure != null && nameOf(baseFailure).equals(nameOf(patchFailure));
    }

    /** The failures that the base was seen to have, such as {@code breaks NoLeakedTagStorage}, sorted by name. */
    public List<String> namesOfBaseFailures() {
        return List.copyOf(seenInBase);
    }

    /**
     * Whether a leak was inherited. The leak ended its test early, so that test may have missed a later bug of the
     * patch.
     */
    public boolean hasLeak() {
        return baseLeaks;
    }

    /** Describes the failures at steps that the base did not reach, except those that the base had in another run. */
    public List<String> describeUndecidedFailures() {
        return seenAfterBaseFailed.stream()
                .filter(name -> !seenInBase.contains(name))
                .map(name -> "the patched code " + name + " in steps in which the base fails earlier")
                .toList();
    }
}
