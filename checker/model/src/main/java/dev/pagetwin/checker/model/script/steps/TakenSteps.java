package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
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
    /** @throws BadInput if the file is malformed, does not suit the design, or has a step that is not possible */
    public static TakenSteps parseAndRun(String name, byte[] bytes, Design design, Compare compare) {
        try {
            return parseAndRunIfApplicable(name, bytes, design, compare);
        } catch (NotApplicable reason) {
            throw new BadInput(name + ": " + reason.getMessage());
        }
    }

    /**
     * @throws NotApplicable if the file does not suit the design
     * @throws BadInput if the file is malformed, or has a step that is not possible
     */
    public static TakenSteps parseAndRunIfApplicable(String name, byte[] bytes, Design design, Compare compare)
            throws NotApplicable {
        try {
            StepFile file = StepFile.parse(name, bytes);
            LiveRun run = file.boot(design, compare);
            Transcript transcript = Transcript.startRecording(run);
            LineResults lines = file.runIn(run);
            return new TakenSteps(run, lines, run.hasFailed() ? "" : transcript.stopAndGetText());
        } catch (CexException e) {
            throw new BadInput(String.valueOf(e.getMessage()).lines().toList());
        }
    }
}
