package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks for a race that makes one step fail: a load or store just before each PTE write, or a lockless reader that the
 * step interrupts at each of its reads. A design may be unable to save its state, so each try boots it again and
 * replays the earlier steps. Not thread-safe.
 */
public final class FailingRaceFinder {
    private final Bounds bounds;
    private final Design design;
    private final Compare compare;
    private final MonitorCache monitors = new MonitorCache();

    public FailingRaceFinder(Bounds bounds, Design design, Compare compare) {
        this.bounds = bounds;
        this.design = design;
        this.compare = compare;
    }

    /** Returns the step with a race that makes it fail, or unchanged if there is none or it already fails alone. */
    public Op withFailingRace(List<Op> earlier, Machine before, Op op) {
        Implementation implWithoutRace = bootAndReplay(earlier);
        QuickChecks checks = new QuickChecks(implWithoutRace, monitors);
        Binding binding = Binding.forOperation(op);
        Result expected = op.apply(before).result();
        int checkResult = checks.runAndCheckEvents(binding, op, before, expected);
        if (checkResult == QuickChecks.CHECK_FAILED) {
            return op;
        }
        for (PteRace race : implWithoutRace.raceWindows().atEachWrite()) {
            if (race.isPossible(before)) {
                Raced failing = race.access() == RacingAccess.GUP
                        ? tryLocklessRead(earlier, before, op, race)
                        : tryLoadOrStore(earlier, before, op, race);
                if (failing != null) {
                    return failing;
                }
            }
        }
        return op;
    }

    private @Nullable Raced tryLoadOrStore(List<Op> earlier, Machine before, Op op, PteRace race) {
        return tryRace(earlier, before, op, race) == Verdict.FAILED ? new Raced(op, race) : null;
    }

    private @Nullable Raced tryLocklessRead(List<Op> earlier, Machine before, Op op, PteRace raceAtFirstRead) {
        PteRace race = raceAtFirstRead;
        Verdict verdict = tryRace(earlier, before, op, race);
        while (verdict == Verdict.PASSED) {
            race = oneReadLater(race);
            verdict = tryRace(earlier, before, op, race);
        }
        return verdict == Verdict.FAILED ? new Raced(op, race) : null;
    }

    private static PteRace oneReadLater(PteRace race) {
        return race.atMoment(/* countsWrites= */ false, race.number() + 1);
    }

    private enum Verdict {
        FAILED,
        PASSED,
        /** The moment of the race never came, such as the fifth read of four. */
        PASSED_WITHOUT_OVERLAP
    }

    private Verdict tryRace(List<Op> earlier, Machine before, Op op, PteRace race) {
        Raced raced = new Raced(op, race);
        QuickChecks quick = new QuickChecks(bootAndReplay(earlier), monitors);
        QuickChecks.RacedStepResult run = quick.runWithRace(raced, before);
        // The slow, full check is needed only if the quick checks cannot show that the step has passed.
        boolean hasSurelyPassed = passesQuickChecks(op, race, before, run, quick);
        if (!hasSurelyPassed && failsFullCheck(earlier, before, raced)) {
            return Verdict.FAILED;
        }
        return run.overlapped() ? Verdict.PASSED : Verdict.PASSED_WITHOUT_OVERLAP;
    }

    /** The quick checks can prove a pass, but not a failure. */
    private boolean failsFullCheck(List<Op> earlier, Machine before, Raced raced) {
        StepChecker checker = new StepChecker(bootAndReplay(earlier), compare, new Oracle());
        // The step's number only labels the failure, which is discarded here, so any number will do.
        return checker.step(raced, before, /* number= */ 1).divergence() != null;
    }

    private static boolean passesQuickChecks(
            Op op, PteRace race, Machine before, QuickChecks.RacedStepResult run, QuickChecks quick) {
        if (run.hasFailed()) {
            return false;
        }
        HardwareEvent.Marked hardwareUpdate = run.hardwareUpdate();
        if (hardwareUpdate == null) {
            // The access has changed no PTE, so there is no update that the step could have lost.
            return true;
        }
        // With PTE_CONT, the bit that was set stands for the whole contpte block.
        boolean hadPteCont = hardwareUpdate.contiguous();
        List<Outcome> outcomesOfBothOrders = race.outcomes(before, hadPteCont, /* step= */ op::apply);
        return outcomesOfBothOrders.stream()
                .anyMatch(allowed ->
                        allowed.result().equals(run.result()) && quick.passesTolerantCheck(allowed.machine()));
    }

    private Implementation bootAndReplay(List<Op> steps) {
        Implementation impl = new Implementation(design.boot(bounds), bounds);
        try {
            steps.forEach(op -> impl.runWithoutDecoding(Binding.forOperation(op), op));
        } catch (Throwable e) {
            rethrowIfLimitOfPagetwin(e);
            // The same steps passed earlier, so the design is not deterministic.
            throw design.exceptionForUnrepeatedFailure();
        }
        return impl;
    }

    private static void rethrowIfLimitOfPagetwin(Throwable e) {
        // findRealFailure throws if the design is not to blame.
        CaughtExceptions.findRealFailure(e);
    }
}
