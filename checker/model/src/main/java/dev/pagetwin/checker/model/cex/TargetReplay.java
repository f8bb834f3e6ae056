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
 * The result of a counterexample as a regression test for a design. All components are null after a pass.
 *
 * @param divergence as in {@code failure}, but with no text shortened to fit a file
 * @param failure a new counterexample: the steps up to the divergence, as the design ran them
 */
public record TargetReplay(
        @Nullable Divergence divergence,
        @Nullable String skipReason,
        @Nullable Counterexample failure) {
    /** The reason to skip a file that was edited, or that an older model has written. */
    public static final String STALE = "the file's step results are not the specification's";

    /**
     * The file may have been recorded with any other design or bug.
     *
     * @throws ReferenceBug if the steps also fail on pagetwin's own implementation, the reference
     */
    public static TargetReplay of(Counterexample cex, Design design, Compare compare) {
        Bounds bounds =
                cex.bounds().withProfile(design.adaptProfile(cex.bounds().profile()));
        // Only PROGRESS checks after each step that calls can finish and memory can be freed. Keep it if recorded.
        // Likewise, what --strict has found in this design would pass unfixed under a laxer comparison.
        boolean wasFoundStrictly = cex.compare() == Compare.STATE
                && cex.bug() == null
                && cex.design().equals(DesignField.of(design));
        Compare effectiveCompare = cex.compare() == Compare.PROGRESS || wasFoundStrictly ? cex.compare() : compare;
        LiveRun run;
        try {
            run = LiveRun.boot(bounds, design, effectiveCompare)
                    .withReplayLength(cex.allSteps().size());
        } catch (NotApplicable reason) {
            return withoutFailure(reason.getMessage());
        }
        cex.allOps().forEach(run::take);
        Cleanup.appendTo(run);
        if (!run.hasFailed()) {
            design.runEnded(/* passed= */ true);
            return withoutFailure(skipReasonOfPassingRun(cex, run));
        }
        // Run the steps again with more checks, to find the first step that is wrong.
        Run failed = run.replayFailure(design);
        design.runEnded(/* passed= */ false);
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, failed.ops());
        // A design may stand for a patch to other code. The patch is not to blame if that code fails anyway.
        if (design.failsWithoutPatch(bounds, effectiveCompare, failed)) {
            return withoutFailure("the steps fail without the patch too");
        }
        Minimal unshrunk = new Minimal(failed.ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED);
        Divergence divergence = failed.failure();
        Counterexample failure = Counterexample.ofFailingRun(
                cex.id(),
                DesignField.of(design),
                cex.preset(),
                bounds,
                effectiveCompare,
                failed,
                unshrunk,
                cex.source());
        return new TargetReplay(divergence, /* skipReason= */ null, failure);
    }

    private static TargetReplay withoutFailure(@Nullable String skipReason) {
        return new TargetReplay(/* divergence= */ null, skipReason, /* failure= */ null);
    }

    /**
     * A pass counts only if each step up to the file's divergence had the recorded result. Otherwise the run never
     * reached the situation that the file tests.
     */
    private static @Nullable String skipReasonOfPassingRun(Counterexample cex, LiveRun run) {
        List<Counterexample.Step> stepsTaken = Counterexample.stepsOf(run.recorded());
        if (stepsTaken.subList(0, cex.steps().size()).equals(cex.steps())) {
            return null;
        }
        // The results differ. Run the reference implementation to see whether the design is the cause.
        Bounds bounds = run.machine().bounds();
        Run onReference = Run.of(bounds, Designs.reference(), Compare.STATE, cex.ops());
        if (Counterexample.stepsOf(onReference).equals(cex.steps())) {
            return "the design's choices give the steps other results";
        }
        return bounds.equals(cex.bounds()) ? STALE : "the steps need swap settings that the design does not support";
    }
}
