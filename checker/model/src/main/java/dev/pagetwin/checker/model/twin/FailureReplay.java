package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.Set;

/**
 * Replays a failed {@link LiveRun} with more checks, to find the first wrong step. A probe of a rejection can change a
 * faulty kernel, so the steps are replayed alone first, and then with the probes.
 */
final class FailureReplay {
    private final Twin twin;

    private final List<Op> stepsAndProbes;

    private final boolean probeFailed;

    FailureReplay(Twin twin, List<Op> stepsAndProbes, boolean probeFailed) {
        this.twin = twin;
        this.stepsAndProbes = stepsAndProbes;
        this.probeFailed = probeFailed;
    }

    /** Throws if neither replay fails, since then something is not deterministic. */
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
