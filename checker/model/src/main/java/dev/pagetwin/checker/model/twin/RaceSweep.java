package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tries one step with a race at each access that the design really makes: a store or load before each write of a PTE
 * that hardware can mark, and each change of a contpte block before each read of a lockless reader. A design need not
 * be copyable, so each try boots it again. Not thread-safe.
 */
public final class RaceSweep {
    private final Bounds bounds;
    private final Design design;
    private final Compare compare;
    private final MonitorCache monitors = new MonitorCache();

    public RaceSweep(Bounds bounds, Design design, Compare compare) {
        this.bounds = bounds;
        this.design = design;
        this.compare = compare;
    }

    /**
     * The step with a race under which it fails, or else the step itself.
     *
     * @param earlier the steps from boot, which have passed
     * @param before the state after those
     */
    public Op worst(List<Op> earlier, Machine before, Op op) {
        Implementation alone = after(earlier);
        if (new QuickChecks(alone, monitors)
                        .step(Binding.of(op), op, before, op.apply(before).result())
                == QuickChecks.WRONG) {
            return op;
        }
        for (PteRace first : alone.raceWindows().atEachWrite()) {
            Raced failing = first.isPossible(before) ? firstFailure(earlier, before, op, first) : null;
            if (failing != null) {
                return failing;
            }
        }
        return op;
    }

    /** Tries a load or store at its one moment, and a reader at every later one too. */
    private @Nullable Raced firstFailure(List<Op> earlier, Machine before, Op op, PteRace first) {
        for (PteRace race = first; ; race = race.at(/* countsWrites= */ false, race.number() + 1)) {
            Raced raced = new Raced(op, race);
            QuickChecks quick = new QuickChecks(after(earlier), monitors);
            QuickChecks.Race run = quick.race(raced, before);
            if (!isPlainlyRight(op, race, before, run, quick)
                    && new StepChecker(after(earlier), compare, new Oracle())
                                    .step(raced, before, 1)
                                    .divergence()
                            != null) {
                return raced;
            }
            if (race.access() != RacingAccess.GUP || !run.overlapped()) {
                return null;
            }
        }
    }

    private static boolean isPlainlyRight(
            Op op, PteRace race, Machine before, QuickChecks.Race run, QuickChecks quick) {
        HardwareEvent.Marked mark = run.mark();
        return run.monitorsMet() != QuickChecks.WRONG
                && (mark == null
                        || race.outcomes(before, mark.contiguous(), op::apply).stream()
                                .anyMatch(allowed -> allowed.result().equals(run.result())
                                        && quick.isConsistent(allowed.machine())));
    }

    private Implementation after(List<Op> steps) {
        Implementation impl = new Implementation(design.boot(bounds), bounds);
        try {
            steps.forEach(op -> impl.call(Binding.of(op), op));
        } catch (Throwable e) {
            Thrown.caught(e);
            throw design.notRepeated();
        }
        return impl;
    }
}
