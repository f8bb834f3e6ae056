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
 * Looks for a race with another CPU that makes one step fail on a <em>design</em>, the kernel code under test. The step
 * first runs alone, to see which PTEs it writes. It then runs once for each of these races:
 *
 * <ul>
 *   <li>Another CPU loads or stores through a PTE just before the step writes that PTE, so that hardware sets its young
 *       or dirty bit.
 *   <li>A lockless reader (GUP-fast) reads a contpte block, and the step changes that block between two of the reader's
 *       PTE reads. Each such moment is tried.
 * </ul>
 *
 * <p>A design may be unable to save and restore its state, so each try boots it again and replays the earlier steps.
 * Not thread-safe.
 */
public final class FailingRaceFinder {
    private final Bounds bounds;
    private final Design design;
    private final Compare compare;
    /** Checks the rules about hardware events, such as PTE writes and TLB flushes, and caches the answers. */
    private final MonitorCache monitors = new MonitorCache();

    public FailingRaceFinder(Bounds bounds, Design design, Compare compare) {
        this.bounds = bounds;
        this.design = design;
        this.compare = compare;
    }

    /**
     * Returns the step combined with a race that makes it fail. If there is no such race, or if the step alone already
     * throws, breaks a monitor or has another result than the specification's, returns the step unchanged.
     *
     * @param earlier the steps from boot, which have passed
     * @param before the state after the earlier steps
     */
    public Op withFailingRace(List<Op> earlier, Machine before, Op op) {
        Implementation implWithoutRace = bootAndReplay(earlier);
        QuickChecks checks = new QuickChecks(implWithoutRace, monitors);
        // A binding calls the kernel's method for one kind of operation.
        Binding binding = Binding.forOperation(op);
        Result expected = op.apply(before).result();
        // Run the step without a race, and check its result, PTE writes and TLB flushes.
        int checkResult = checks.runAndCheckEvents(binding, op, before, expected);
        if (checkResult == QuickChecks.CHECK_FAILED) {
            return op;
        }
        // Try the races that could matter to the PTE writes that the step has just made.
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

    /** Returns the step with this race if it fails, or else null. */
    private @Nullable Raced tryLoadOrStore(List<Op> earlier, Machine before, Op op, PteRace race) {
        return tryRace(earlier, before, op, race) == Verdict.FAILED ? new Raced(op, race) : null;
    }

    /**
     * Tries the step at each point of a lockless read: before the reader's first PTE read, then before its second, and
     * so on until the reader has no more reads. Returns the step with the first race that fails, or else null.
     */
    private @Nullable Raced tryLocklessRead(List<Op> earlier, Machine before, Op op, PteRace raceAtFirstRead) {
        PteRace race = raceAtFirstRead;
        Verdict verdict = tryRace(earlier, before, op, race);
        while (verdict == Verdict.PASSED) {
            race = oneReadLater(race);
            verdict = tryRace(earlier, before, op, race);
        }
        return verdict == Verdict.FAILED ? new Raced(op, race) : null;
    }

    /** The same race, one PTE read later. A race's number counts either writes or reads, and here it counts reads. */
    private static PteRace oneReadLater(PteRace race) {
        return race.atMoment(/* countsWrites= */ false, race.number() + 1);
    }

    /** How a step with a race has ended. */
    private enum Verdict {
        FAILED,
        PASSED,
        /** The moment of the race never came. For example, it was a reader's fifth read, but the reader made four. */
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

    /** Runs the step again with every check. The quick checks can prove a pass, but not a failure. */
    private boolean failsFullCheck(List<Op> earlier, Machine before, Raced raced) {
        StepChecker checker = new StepChecker(bootAndReplay(earlier), compare, new Oracle());
        // The step's number only labels the failure, which is discarded here, so any number will do.
        return checker.step(raced, before, /* number= */ 1).divergence() != null;
    }

    /**
     * Whether the raced step obeys the rules about hardware events, and has an allowed outcome. An outcome is allowed
     * if running the step and the other CPU's access one after the other, in some order, gives the same result and
     * state.
     */
    private static boolean passesQuickChecks(
            Op op, PteRace race, Machine before, QuickChecks.RacedStepResult run, QuickChecks quick) {
        if (run.hasFailed()) {
            return false;
        }
        // The event in which hardware has set the PTE's young or dirty bit for the other CPU.
        HardwareEvent.Marked hardwareUpdate = run.hardwareUpdate();
        if (hardwareUpdate == null) {
            // The access has changed no PTE, so there is no update that the step could have lost.
            return true;
        }
        // With PTE_CONT, the bit that was set stands for the whole contpte block.
        boolean hadPteCont = hardwareUpdate.contiguous();
        List<Outcome> outcomesOfBothOrders = race.outcomes(before, hadPteCont, /* step= */ op::apply);
        // The "tolerant" check compares the states, but ignores differences that no program can see.
        return outcomesOfBothOrders.stream()
                .anyMatch(allowed ->
                        allowed.result().equals(run.result()) && quick.passesTolerantCheck(allowed.machine()));
    }

    /** Boots the design, and runs steps that have passed before. */
    private Implementation bootAndReplay(List<Op> steps) {
        Implementation impl = new Implementation(design.boot(bounds), bounds);
        try {
            // The results are not needed, so they are not decoded into Result objects.
            steps.forEach(op -> impl.runWithoutDecoding(Binding.forOperation(op), op));
        } catch (Throwable e) {
            rethrowIfLimitOfPagetwin(e);
            // The same steps passed earlier and have now thrown. Report that the design is not deterministic.
            throw design.exceptionForUnrepeatedFailure();
        }
        return impl;
    }

    /** Throws if the design is not to blame for the exception, as when pagetwin has run out of memory. */
    private static void rethrowIfLimitOfPagetwin(Throwable e) {
        // findRealFailure throws in just those cases. Its return value is not needed.
        CaughtExceptions.findRealFailure(e);
    }
}
