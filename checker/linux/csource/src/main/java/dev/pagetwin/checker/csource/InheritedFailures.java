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
 * Runs a failure of patched C code on the base. It is inherited if the base fails alike. If the base fails earlier, it
 * is treated as inherited, but reported as undecided unless the base shows it in another run. Two bugs can break the
 * same property, so the base runs again for every failure.
 */
public final class InheritedFailures {
    private static final String LEAK = "NoLeakedTagStorage";

    private final SourceDesign base;

    private final Set<String> seenInBase = new ConcurrentSkipListSet<>();

    /** The names of the patched code's failures at steps that the base did not reach, because it had failed earlier. */
    private final Set<String> seenAfterBaseFailed = new ConcurrentSkipListSet<>();

    private volatile boolean baseLeaks;

    InheritedFailures(SourceDesign base) {
        this.base = base;
    }

    /** Thread-safe. */
    public boolean recordIfInherited(Bounds bounds, Compare compare, List<Op> steps, Divergence patchFailure) {
        Divergence baseFailure = Run.of(bounds, base, compare, steps).divergence();
        if (baseFailure != null && isLeak(baseFailure) && !canLeakExplain(baseFailure, patchFailure)) {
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

    private static String nameOf(Divergence failure) {
        List<String> brokenProperties = failure.broken();
        return brokenProperties.isEmpty() ? failure.brief() : "breaks " + brokenProperties.get(0);
    }

    /** A race happens before the nth access to a PTE, and a patch may shift n, so this searches anew in the base. */
    private boolean baseLosesSameRace(Bounds bounds, Compare compare, List<Op> steps, Divergence patchFailure) {
        Op lastStep = steps.getLast();
        PteRace patchRace = Raced.accessDuring(lastStep);
        if (patchRace == null) {
            return false;
        }
        // Drop the earlier races, whose moments do not carry over either.
        List<Op> baseSteps = new ArrayList<>(steps.subList(0, steps.size() - 1));
        baseSteps.replaceAll(Raced::withoutRace);
        LiveRun run = new LiveRun(new Twin(bounds, base, compare, RunObserver.NONE));
        baseSteps.forEach(run::take);
        if (run.hasFailed()) {
            return false;
        }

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

    public List<String> namesOfBaseFailures() {
        return List.copyOf(seenInBase);
    }

    /** An inherited leak ended its test early, so that test may have missed a later bug of the patch. */
    public boolean hasLeak() {
        return baseLeaks;
    }

    public List<String> describeUndecidedFailures() {
        return seenAfterBaseFailed.stream()
                .filter(name -> !seenInBase.contains(name))
                .map(name -> "the patched code " + name + " in steps in which the base fails earlier")
                .toList();
    }
}
