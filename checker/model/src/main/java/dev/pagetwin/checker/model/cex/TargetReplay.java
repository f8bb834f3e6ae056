package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of running a counterexample's steps as a regression test for the user's design.
 *
 * @param divergence where the design departs from the specification, or null
 * @param skipped why the steps do not test this design, or null if they do
 */
public record TargetReplay(
        @Nullable Divergence divergence, @Nullable String skipped) {
    /** Runs the steps on the design, whichever design or seeded bug the file was recorded with. */
    public static TargetReplay of(Counterexample cex, Design design, Compare compare) {
        Bounds bounds = cex.bounds().withProfile(design.profile(cex.bounds().profile()));
        String skipReason = design.skipReason(bounds);
        if (skipReason != null) {
            return new TargetReplay(null, skipReason);
        }
        List<Counterexample.Step> steps = cex.allSteps();
        Run run = Twin.run(
                bounds,
                design,
                cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare,
                steps.stream().map(Counterexample.Step::op).toList());
        if (run.divergence() != null) {
            return new TargetReplay(run.divergence(), null);
        }
        // If the specification refuses a step that the file took, agreement says nothing about the recorded scenario.
        if (Counterexample.steps(run).subList(0, cex.steps().size()).equals(cex.steps())) {
            return new TargetReplay(null, null);
        }
        if (Counterexample.steps(Twin.run(bounds, Designs.reference(), Compare.STATE, cex.ops()))
                .equals(cex.steps())) {
            return new TargetReplay(null, "the design's choices give the steps other results");
        }
        return new TargetReplay(
                null,
                bounds.equals(cex.bounds())
                        ? "the file's step results are not the specification's"
                        : "the steps need a swap profile that the design does not have");
    }
}
