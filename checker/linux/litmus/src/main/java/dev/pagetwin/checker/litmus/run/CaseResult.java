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
 * The result of all runs of one case on the model.
 *
 * @param skipReason what the model or the design lacks; null if the case has run
 * @param limits the names of the facts that each limit has made unknown
 * @param failures for each kind of divergence, the first run that failed with it
 * @param incomplete says which runs were left out as too many; null if all were made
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
    /** The releases of Linux that the runs imitate, such as {@code 6.12}. */
    public static final List<String> RELEASES =
            ReleaseChoice.RELEASES.stream().map(ReleaseChoice::versionNumber).toList();

    /**
     * The runs of one outcome. {@code witness} is the shortest. {@code release} is the only one with it, or empty for
     * both.
     */
    public record Runs(int count, SizedRun witness, String release) {
        Runs plus(Runs later) {
            return new Runs(
                    count + later.count,
                    later.witness.ops().size() < witness.ops().size() ? later.witness : witness,
                    release.equals(later.release) ? release : "");
        }
    }

    /** A run from boot up to and including the operation at which the implementation has diverged. */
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
