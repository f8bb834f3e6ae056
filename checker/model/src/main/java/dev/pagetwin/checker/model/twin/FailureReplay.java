package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.Set;

/**
 * Replays a failed {@link LiveRun} on a new kernel, with more checks, to find the first step that is wrong.
 *
 * <p>A <em>probe</em> tries an operation that the specification rejects, and does not count as a step. But a probe can
 * change a faulty kernel. So the steps are replayed alone first, and then together with the probes.
 */
final class FailureReplay {
    /** The twin of the run that has failed. */
    private final Twin twin;

    private final List<Op> stepsAndProbes;

    /** Whether the run has failed in a probe, and not in a step. */
    private final boolean probeFailed;

    FailureReplay(Twin twin, List<Op> stepsAndProbes, boolean probeFailed) {
        this.twin = twin;
        this.stepsAndProbes = stepsAndProbes;
        this.probeFailed = probeFailed;
    }

    /** Returns the first replay that fails. Throws if neither fails, since then something is not deterministic. */
    Run replayOn(Design design) {
        for (List<Op> steps : List.of(twin.ops(), stepsAndProbes)) {
            Run replay = Run.of(twin.machine().bounds(), design, twin.comparison(), steps);
            if (replay.divergence() != null) {
                return replay;
            }
        }
        RuntimeException notRepeated = design.exceptionForUnrepeatedFailure();
        // The default exception explains nothing, so the steps are reported in its place.
        throw notRepeated instanceof NotRepeated ? unshrunkFailure(design) : notRepeated;
    }

    /** Reports a failure that does not repeat, with the steps as they ran. */
    private UnshrunkFailure unshrunkFailure(Design design) {
        List<Op> steps = probeFailed ? stepsAndProbes : twin.ops();
        Divergence failure = twin.divergence();
        if (failure == null) {
            // Only a probe has failed, and a probe records no details.
            Difference wrongResult = Difference.of(
                    StatePath.RESULT, /* spec= */ "rejected", /* impl= */ "another", /* implSymbols= */ Set.of());
            failure = Divergence.of(steps.size(), List.of(wrongResult), /* broken= */ List.of());
        }
        return UnshrunkFailure.notRepeated(design, twin.machine().bounds(), twin.comparison(), steps, failure);
    }
}
