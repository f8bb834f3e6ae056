package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.checker.litmus.Answer;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What {@code new CaseRunner(design, compare).run(test, testCase)} has found.
 *
 * @param skipReason the call, argument or setting that the model or the design lacks; null if the case has run
 * @param outcomes the number of runs with each outcome. A run that has failed has no outcome
 * @param witnesses the fewest steps that lead to each outcome
 * @param failures the first run with each kind of divergence
 * @param failedRuns the number of all runs that have diverged
 * @param injectedRuns the number of runs with an injected failure
 * @param notes the settings that had no effect
 * @param incomplete which runs were left out at the limit of work; null if all were made
 */
public record CaseResult(
        @Nullable String skipReason,
        Map<Answer, Integer> outcomes,
        Map<Answer, SizedRun> witnesses,
        List<FailedRun> failures,
        int failedRuns,
        int injectedRuns,
        List<String> notes,
        @Nullable String incomplete) {
    /** The steps from boot up to and including the one at which the design has diverged. */
    public record FailedRun(Bounds bounds, List<Op> ops, Divergence divergence) {}

    static CaseResult skipped(String reason) {
        return new CaseResult(reason, Map.of(), Map.of(), List.of(), 0, 0, List.of(), null);
    }
}
