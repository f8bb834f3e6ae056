package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of using a counterexample as a regression test for a design. The design runs the file's steps, and then
 * reads back and frees all memory. If all components are null, the test has passed.
 *
 * @param divergence the failure with its full text, which a file may have to cut; null if there is none
 * @param skipReason why the steps do not test this design, or null if they do
 * @param failure the steps up to the divergence as the design ran them; null if there is no failure
 */
public record TargetReplay(
        @Nullable Divergence divergence,
        @Nullable String skipReason,
        @Nullable Counterexample failure) {
    /**
     * Runs the steps on the design, whichever design or seeded bug the file was recorded with.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public static TargetReplay of(Counterexample cex, Design design, Compare compare) {
        Bounds bounds = cex.bounds().withProfile(design.profile(cex.bounds().profile()));
        Compare effectiveCompare = cex.compare() == Compare.PROGRESS ? Compare.PROGRESS : compare;
        LiveRun run;
        try {
            run = LiveRun.boot(bounds, design, effectiveCompare)
                    .preparedForReplay(cex.allSteps().size());
        } catch (NotApplicable reason) {
            return withoutFailure(reason.getMessage());
        }
        cex.allOps().forEach(run::take);
        Cleanup.end(run);
        if (!run.hasFailed()) {
            design.runEnded(/* passed= */ true);
            return withoutFailure(skipReasonOfPassingRun(cex, run));
        }
        Run failed = run.replayFailure(design);
        design.runEnded(/* passed= */ false);
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, failed.ops());
        if (design.failsWithoutPatch(bounds, effectiveCompare, failed)) {
            return withoutFailure("the steps fail without the patch too");
        }
        Minimal unshrunk = new Minimal(failed.ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED);
        Divergence divergence = failed.failure();
        Counterexample failure = Counterexample.ofFailingRun(
                cex.id(), cex.design(), cex.preset(), bounds, effectiveCompare, failed, unshrunk, cex.source());
        return new TargetReplay(divergence, /* skipReason= */ null, failure);
    }

    /** A skipped test, or a passed test if the reason is null. */
    private static TargetReplay withoutFailure(@Nullable String skipReason) {
        return new TargetReplay(/* divergence= */ null, skipReason, /* failure= */ null);
    }

    /**
     * Says why a passing run does not count, or returns null if it does. It counts only if its steps had the recorded
     * results. If they had others, for example because one was rejected, it never reached the recorded situation.
     */
    private static @Nullable String skipReasonOfPassingRun(Counterexample cex, LiveRun run) {
        List<Counterexample.Step> stepsTaken = Counterexample.stepsOf(run.recorded());
        if (stepsTaken.subList(0, cex.steps().size()).equals(cex.steps())) {
            return null;
        }
        Bounds bounds = run.machine().bounds();
        Run onReference = Run.of(bounds, Designs.reference(), Compare.STATE, cex.ops());
        if (Counterexample.stepsOf(onReference).equals(cex.steps())) {
            return "the design's choices give the steps other results";
        }
        return bounds.equals(cex.bounds())
                ? "the file's step results are not the specification's"
                : "the steps need a swap profile that the design does not have";
    }
}
