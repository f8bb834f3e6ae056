package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;

/**
 * A step file after its last line, or its first divergence or unexpected result, before the cleanup.
 *
 * @param transcript empty if the run has failed
 */
public record TakenSteps(LiveRun run, LineResults lines, String transcript) {
    /**
     * @throws NotApplicable if the file does not suit the design
     * @throws BadLine if a step is not possible
     */
    public static TakenSteps of(StepFile file, Design design, Compare compare) throws NotApplicable {
        LiveRun run = file.boot(design, compare);
        Transcript transcript = Transcript.startRecording(run);
        LineResults lines = file.runIn(run);
        return new TakenSteps(run, lines, run.hasFailed() ? "" : transcript.stopAndGetText());
    }
}
