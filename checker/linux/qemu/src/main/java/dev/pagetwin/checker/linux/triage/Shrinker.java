package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Shrinks a {@link Finding} by delta debugging. This class only orders the edits, from coarse to fine. */
public final class Shrinker {
    private Shrinker() {}

    /**
     * Returns the smallest finding that still fails and {@code isAcceptable}. One that {@code looksKnown} gets a much
     * smaller budget.
     */
    public static Finding shrink(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Predicate<Finding> isAcceptable,
            Predicate<Finding> looksKnown) {
        // The length of each run's leak check, which is made only if the failure names no call; 0 skips it.
        int leakReadings = start.leakReadingsNeededOn(runner);
        Function<Finding, @Nullable Finding> runCandidate = candidate -> {
            Finding repeated = candidate.findIn(candidate.runOn(runner, leakReadings));
            return repeated != null && isAcceptable.test(repeated) ? repeated : null;
        };
        return shrink(new ShrinkingCase(runner, kernel, stop, start, runCandidate, looksKnown));
    }

    /**
     * {@code runCandidate} returns an edited finding with the failure of its run, or null if that is not the same
     * failure.
     */
    static Finding shrink(
            Runner runner,
            Capabilities kernel,
            Stop stop,
            Finding start,
            Function<Finding, @Nullable Finding> runCandidate) {
        return shrink(new ShrinkingCase(runner, kernel, stop, start, runCandidate, /* looksKnown= */ _ -> false));
    }

    private static Finding shrink(ShrinkingCase current) {
        CallDropper dropper = new CallDropper(current);
        CallSimplifier simplifier = new CallSimplifier(current);
        EarlierProgramShrinker earlierPrograms = new EarlierProgramShrinker(current);

        // The coarse edits, once each.
        current.tryDroppingCallsAfterFailure();
        earlierPrograms.dropWholePrograms();
        dropper.dropSlowCalls();
        // Try without races and injected allocation failures before dropping more calls. Otherwise the program might
        // shrink to a failed allocation that triggers an unrelated, old bug on an error path.
        simplifier.removeAllRacesAndInjections();
        dropper.dropCallsOnOtherPages();
        dropper.bisectForCausingCall();
        simplifier.removeNeedlessRacesAndInjections();
        dropper.dropWholeCallTypes();

        // The fine edits, for as long as the programs get shorter.
        int sizeBefore;
        do {
            sizeBefore = current.size();
            dropper.dropChunksOfSteps();
            simplifier.simplifyCalls();
            dropper.dropMovesAndForks();
            earlierPrograms.dropWholePrograms();
            earlierPrograms.dropChunksOfSteps();
        } while (current.size() < sizeBefore);

        simplifier.resetSettings();
        return current.confirmSmallest();
    }
}
