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
 * The result of running one case of a litmus test on the model, from {@link CaseRunner#run}. A <em>case</em> is a short
 * program of system calls. It is run many times, once for each interleaving and each other choice.
 *
 * <p>A run <em>fails</em> if the implementation under test diverges from the specification. Any other run has an
 * <em>outcome</em>: the named values that its calls have shown, such as results and tags.
 *
 * @param skipReason the call, argument or setting that the model or the implementation lacks; null if the case has run
 * @param outcomes for each outcome, the runs that had it
 * @param limits the known differences between the model and Linux that have affected an outcome. Each maps to the names
 *     of the values that it has made unknown
 * @param failures for each kind of divergence, the first run that failed with it
 * @param failedRuns the number of runs that failed, of all kinds
 * @param injectedRuns the number of runs in which an allocation was made to fail
 * @param notes a sentence for each setting of the test that had no effect
 * @param incomplete a sentence that says which runs were left out because there were too many; null if all were made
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
     * A summary of the runs that have the same outcome.
     *
     * @param witness the shortest of these runs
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
