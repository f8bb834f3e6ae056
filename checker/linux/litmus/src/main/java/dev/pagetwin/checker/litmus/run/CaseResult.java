package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of all runs of one case of a litmus test on one design, from {@link CaseRunner#run}.
 *
 * @param skipReason the call, argument or setting that the model or the design lacks; null if the case has run
 * @param outcomes the runs with each outcome. A run that has failed has no outcome
 * @param limits for each limit that shows in an outcome, the names of the facts that it has made unknown
 * @param failures the first run with each kind of divergence
 * @param failedRuns the number of all runs that have diverged
 * @param injectedRuns the number of runs with an injected failure
 * @param notes the settings that had no effect
 * @param incomplete which runs were left out at the limit of work; null if all were made
 */
public record CaseResult(
        @Nullable String skipReason,
        Map<RunOutcome, Runs> outcomes,
        Map<ModelLimit, Set<String>> limits,
        List<FailedRun> failures,
        int failedRuns,
        int injectedRuns,
        List<String> notes,
        @Nullable String incomplete) {
    /** The releases whose policies the runs follow. */
    public static final List<String> RELEASES =
            CaseKernelChoices.RELEASES.stream().map(CaseKernelChoices::number).toList();

    /**
     * The runs that have one outcome.
     *
     * @param witness the fewest steps that lead to it
     * @param release the only release that has the outcome, such as {@code 6.12}; empty if both have it
     */
    public record Runs(int count, SizedRun witness, String release) {
        Runs plus(Runs later) {
            return new Runs(
                    count + later.count,
                    later.witness.ops().size() < witness.ops().size() ? later.witness : witness,
                    release.equals(later.release) ? release : "");
        }
    }

    /** The steps from boot up to and including the one at which the design has diverged. */
    public record FailedRun(Bounds bounds, List<Op> ops, Divergence divergence) {}

    static CaseResult skipped(String reason) {
        return new CaseResult(
                reason,
                /* outcomes= */ Map.of(),
                /* limits= */ Map.of(),
                /* failures= */ List.of(),
                /* failedRuns= */ 0,
                /* injectedRuns= */ 0,
                /* notes= */ List.of(),
                /* incomplete= */ null);
    }
}
