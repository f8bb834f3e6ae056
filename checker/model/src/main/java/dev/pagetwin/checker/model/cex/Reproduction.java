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
 * Whether a counterexample still fails on the buggy design, and passes on the reference. More lenient than
 * {@link Replay}, since a later version may check more properties, word the harm otherwise, or need fewer steps.
 */
public final class Reproduction {
    private Reproduction() {}

    public static boolean reproduces(Counterexample cex, Design buggy, Design reference) {
        Run onBuggy = Run.of(cex.bounds(), buggy, cex.compare(), cex.ops());
        Run onReference = Run.of(cex.bounds(), reference, Compare.STATE, cex.allOps());
        Divergence divergence = onBuggy.divergence();
        if (divergence == null || onReference.divergence() != null || !hasRecordedResults(cex, onBuggy)) {
            return false;
        }
        // The file holds a sanitised divergence.
        Divergence found = DivergenceSanitiser.sanitise(divergence);
        Divergence recorded = cex.divergence();
        return found.failure() == recorded.failure()
                && found.step() == recorded.step()
                && found.differences().equals(recorded.differences())
                && stillBreaks(recorded.broken(), found.broken());
    }

    /** Must hold for files that the current version has written. */
    public static boolean reproducesWithHarm(Counterexample cex, Design buggy, Design reference) {
        Impact recorded = cex.impact();
        return reproduces(cex, buggy, reference)
                && (recorded == null || Objects.equals(recorded, recorded.replay(cex, buggy)));
    }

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
     * A broken {@link DesignPromise} is reported only if no other property is violated, so a newer invariant or monitor
     * can hide it. A file that records only promises therefore matches any of those.
     */
    static boolean stillBreaks(List<String> recorded, List<String> found) {
        List<String> promises =
                Stream.of(DesignPromise.values()).map(DesignPromise::property).toList();
        boolean recordsOnlyPromises = promises.containsAll(recorded);
        boolean violatesAnInvariant = !promises.containsAll(found);
        return found.containsAll(recorded) || (recordsOnlyPromises && violatesAnInvariant);
    }
}
