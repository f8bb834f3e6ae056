package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.refinement.DesignPromise;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Says whether a counterexample still shows its bug: its steps fail as recorded on the buggy <em>design</em> (a variant
 * of the implementation), and pass on the reference design, which has no bug.
 *
 * <p>This is more lenient than {@link Replay}, so that it also holds for a file that an earlier version of pagetwin has
 * written. The current version may check more properties, describe the harm in other words, or need fewer steps.
 */
public final class Reproduction {
    private Reproduction() {}

    /** Whether the steps fail as recorded on the buggy design, and pass on the reference design. */
    public static boolean reproduces(Counterexample cex, Design buggy, Design reference) {
        Run onBuggy = Run.of(cex.bounds(), buggy, cex.compare(), cex.ops());
        Run onReference = Run.of(cex.bounds(), reference, Compare.STATE, cex.allOps());
        Divergence divergence = onBuggy.divergence();
        if (divergence == null || onReference.divergence() != null || !hasRecordedResults(cex, onBuggy)) {
            return false;
        }
        // The file holds a cleaned and shortened form of the divergence. Convert this one too, so that they compare.
        Divergence found = DivergenceSanitiser.sanitise(divergence);
        Divergence recorded = cex.divergence();
        return found.failure() == recorded.failure()
                && found.step() == recorded.step()
                && found.differences().equals(recorded.differences())
                && stillBreaks(recorded.broken(), found.broken());
    }

    /**
     * Whether the file {@link #reproduces}, and also still leads to the recorded harm, such as lost tags. This must
     * hold for files that the current version of pagetwin has written.
     */
    public static boolean reproducesWithHarm(Counterexample cex, Design buggy, Design reference) {
        Impact recorded = cex.impact();
        return reproduces(cex, buggy, reference)
                && (recorded == null || Objects.equals(recorded, recorded.replay(cex, buggy)));
    }

    /** Whether the specification gave the recorded result in each step of the run. */
    private static boolean hasRecordedResults(Counterexample cex, Run run) {
        List<Step> steps = cex.steps();
        for (int i = 0; i < Math.min(steps.size(), run.results().size()); i++) {
            String recorded = steps.get(i).result().text();
            if (!run.results().get(i).text().equals(recorded)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether the properties that are violated now match the recorded properties. Normally every recorded property must
     * still be violated.
     *
     * <p>There is one exception. A property is an invariant, a monitor of hardware events, or a {@link DesignPromise}:
     * a guarantee that every design must give. The checker reports a broken promise only if no other property is
     * violated. So an invariant or monitor that was added after the file was written can hide the recorded promises. A
     * file that records only promises therefore matches any violated invariant or monitor.
     */
    static boolean stillBreaks(List<String> recorded, List<String> found) {
        List<String> promises =
                Stream.of(DesignPromise.values()).map(DesignPromise::property).toList();
        boolean recordsOnlyPromises = promises.containsAll(recorded);
        boolean violatesAnInvariant = !promises.containsAll(found);
        return found.containsAll(recorded) || (recordsOnlyPromises && violatesAnInvariant);
    }
}
