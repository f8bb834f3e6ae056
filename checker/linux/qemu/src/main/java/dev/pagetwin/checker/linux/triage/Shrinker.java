package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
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

    /**
     * Shrinks the programs that run before a failing one in the same boot. A failure may need them: one program damages
     * a swap device, say, and the next crashes on it.
     */
    private static final class EarlierProgramShrinker {
        private final ShrinkingCase current;

        EarlierProgramShrinker(ShrinkingCase current) {
            this.current = current;
        }

        void dropWholePrograms() {
            tryEachAsFailingProgram();
            if (current.earlierPrograms().isEmpty()) {
                return;
            }
            boolean droppedAll = current.tryPrograms(/* editedEarlier= */ List.of(), current.program());
            if (droppedAll) {
                return;
            }
            for (int i = current.earlierPrograms().size() - 1; i >= 0; i--) {
                Program earlier = current.earlierPrograms().get(i);
                if (current.failure().includesCrashOrBreach() && tryAloneWithSwapoff(earlier)) {
                    return;
                }
                List<Program> others = new ArrayList<>(current.earlierPrograms());
                others.remove(i);
                current.tryPrograms(others, current.program());
            }
        }

        /** A failure that belongs to no call, such as a leak, may come from any of the programs. */
        private void tryEachAsFailingProgram() {
            for (int i = 0;
                    !current.hasFailingCall() && i < current.earlierPrograms().size();
                    i++) {
                List<Program> earlier = current.earlierPrograms();
                current.tryPrograms(earlier.subList(0, i), earlier.get(i));
            }
        }

        /** The program may have damaged the swap device, in which case the kernel crashes only at the next swapoff. */
        private boolean tryAloneWithSwapoff(Program earlier) {
            // The swapoff copies the settings, to name the same swap device.
            Call swapoff = earlier.setup().withType(CallType.SWAPOFF);
            List<Call> calls = new ArrayList<>(earlier.calls());
            calls.add(swapoff);
            return current.tryPrograms(/* editedEarlier= */ List.of(), new Program(earlier.setup(), calls));
        }

        void dropChunksOfSteps() {
            for (int i = 0; i < current.earlierPrograms().size(); i++) {
                int index = i;
                CallDropper.dropChunksOfSteps(
                        () -> current.earlierPrograms().get(index), shorter -> tryReplacing(index, shorter));
            }
        }

        private boolean tryReplacing(int index, Program replacement) {
            List<Program> edited = new ArrayList<>(current.earlierPrograms());
            // Dropping a step can make later calls undefined, such as a load from a page that is no longer mapped.
            edited.set(index, replacement.withoutUndefinedCalls());
            return current.tryPrograms(edited, current.program());
        }
    }
}
