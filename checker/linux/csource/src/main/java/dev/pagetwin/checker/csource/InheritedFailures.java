package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.RaceSweep;
import dev.pagetwin.checker.model.twin.Run;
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
 * Tells the failures of a patch from those of its base, by running the same steps on the base. Two bugs can break the
 * same property, so the name of a failure excuses nothing.
 */
public final class InheritedFailures {
    private static final String LEAK = "NoLeakedTagStorage";

    private final SourceDesign base;
    private final Set<String> ofBase = new ConcurrentSkipListSet<>();

    /** The failures of the patched code at steps that the base does not live to see. */
    private final Set<String> behindBase = new ConcurrentSkipListSet<>();

    private volatile boolean leaks;

    InheritedFailures(SourceDesign base) {
        this.base = base;
    }

    /** Whether the base fails these steps too. If so, the failure is remembered. Any thread may ask. */
    public boolean setsAside(Bounds bounds, Compare compare, List<Op> ops, Divergence failure) {
        Divergence old = Run.of(bounds, base, compare, ops).divergence();
        if (old != null
                && isLeak(old)
                && !isSame(old, failure)
                && !failure.broken().equals(List.of(LEAK))) {
            // A leak changes nothing that a program reads, so it must not excuse what goes wrong beside it or later.
            old = Run.of(bounds, base.ignoringLeaks(), compare, ops).divergence();
        }
        if (old != null && old.step() < failure.step()) {
            behindBase.add(nameOf(failure));
            remember(old);
            return true;
        }
        if (old != null && isSame(old, failure) || losesRaceAtOtherMoment(bounds, compare, ops, failure)) {
            remember(failure);
            return true;
        }
        return false;
    }

    private void remember(Divergence failure) {
        ofBase.add(nameOf(failure));
        if (isLeak(failure)) {
            leaks = true;
        }
    }

    /** Whether the patched code fails at the base's step, and breaks nothing more there. */
    private static boolean isSame(Divergence old, Divergence failure) {
        return old.step() == failure.step()
                && isCrash(old) == isCrash(failure)
                && old.broken().containsAll(failure.broken());
    }

    private static boolean isCrash(Divergence failure) {
        return failure.failure() == FailureClass.CRASH;
    }

    private static boolean isLeak(Divergence failure) {
        return failure.broken().contains(LEAK);
    }

    private static String nameOf(Divergence failure) {
        return failure.broken().isEmpty()
                ? failure.brief()
                : "breaks " + failure.broken().get(0);
    }

    /**
     * A patch that adds or removes accesses renumbers the moments of a race, so the base gets a sweep of the last step.
     */
    private boolean losesRaceAtOtherMoment(Bounds bounds, Compare compare, List<Op> ops, Divergence failure) {
        Op last = ops.get(ops.size() - 1);
        PteRace race = Raced.accessDuring(last);
        if (race == null) {
            return false;
        }
        List<Op> steps = new ArrayList<>(ops.subList(0, ops.size() - 1));
        steps.replaceAll(Raced::without);
        LiveRun run = new LiveRun(new Twin(bounds, base, compare, Observer.NONE));
        steps.forEach(run::take);
        if (run.hasFailed()) {
            return false;
        }
        Op worst = new RaceSweep(bounds, base, compare).worst(steps, run.machine(), Raced.without(last));
        PteRace lost = Raced.accessDuring(worst);
        if (lost == null || lost.access() != race.access()) {
            return false;
        }
        steps.add(worst);
        Divergence old = Run.of(bounds, base, compare, steps).divergence();
        return old != null && nameOf(old).equals(nameOf(failure));
    }

    /** The failures that were set aside, such as {@code breaks NoLeakedTagStorage}, in alphabetical order. */
    public List<String> names() {
        return List.copyOf(ofBase);
    }

    /** Whether a leak was set aside. It has ended its run, which might have met a bug of the patch later. */
    public boolean hasLeak() {
        return leaks;
    }

    /** The failures that only the patched code was seen to have, but in steps in which the base fails earlier. */
    public List<String> undecided() {
        return behindBase.stream()
                .filter(name -> !ofBase.contains(name))
                .map(name -> "the patched code " + name + " in steps in which the base fails earlier")
                .toList();
    }
}
