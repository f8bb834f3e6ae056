package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.ReferenceBug;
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
 * @param failure the steps up to the divergence as the design ran them, or null
 */
public record TargetReplay(
        @Nullable Divergence divergence,
        @Nullable String skipped,
        @Nullable Counterexample failure) {
    private TargetReplay(@Nullable String skipped) {
        this(null, skipped, null);
    }

    /** Runs the steps on the design, whichever design or seeded bug the file was recorded with. */
    public static TargetReplay of(Counterexample cex, Design design, Compare compare) {
        Bounds bounds = cex.bounds().withProfile(design.profile(cex.bounds().profile()));
        String skipReason = design.skipReason(bounds);
        if (skipReason != null) {
            return new TargetReplay(skipReason);
        }
        List<Counterexample.Step> steps = cex.allSteps();
        Compare judged = cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare;
        Run run = Twin.run(
                bounds,
                design,
                judged,
                steps.stream().map(Counterexample.Step::op).toList());
        if (run.divergence() != null) {
            ReferenceBug.ruleOut(bounds, design, run.ops());
            Minimal unshrunk = new Minimal(run.ops().size(), null, Minimal.Claim.UNFINISHED);
            return new TargetReplay(
                    run.divergence(),
                    null,
                    Counterexample.found(
                            cex.id(), cex.design(), cex.preset(), bounds, judged, run, unshrunk, cex.source()));
        }
        // If the specification refuses a step that the file took, agreement says nothing about the recorded scenario.
        if (Counterexample.steps(run).subList(0, cex.steps().size()).equals(cex.steps())) {
            return new TargetReplay(null);
        }
        if (Counterexample.steps(Twin.run(bounds, Designs.reference(), Compare.STATE, cex.ops()))
                .equals(cex.steps())) {
            return new TargetReplay("the design's choices give the steps other results");
        }
        return new TargetReplay(
                bounds.equals(cex.bounds())
                        ? "the file's step results are not the specification's"
                        : "the steps need a swap profile that the design does not have");
    }
}
