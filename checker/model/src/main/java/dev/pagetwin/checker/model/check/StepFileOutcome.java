package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.code.LeftoverSighting;
import dev.pagetwin.checker.model.script.steps.BadLine;
import dev.pagetwin.checker.model.script.steps.LineResults;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.script.steps.TakenSteps;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.List;

/** What a step file and its cleanup have shown. The verdict of {@code replay}, {@code show} and the live page. */
public sealed interface StepFileOutcome {
    /** The design does not support the file's machine. */
    record Skipped(TestResult result) implements StepFileOutcome {}

    /** The design has left the specification at the last step of {@code run}. */
    record Diverged(Bounds bounds, Run run, LineResults lines, boolean inCleanup) implements StepFileOutcome {
        /** Says why a report has steps that the file lacks. */
        public List<String> notesOn(String name) {
            return inCleanup
                    ? List.of("The steps of " + name + " fail in " + FailureResults.CLEANUP_EXPLANATION)
                    : List.of();
        }
    }

    /**
     * The design has agreed, so the file's lines decide. {@code run} ends at the first wrong result, without the
     * cleanup.
     */
    record Agreed(Bounds bounds, Run run, TakenSteps taken, TestResult result) implements StepFileOutcome {
        /** The results that decide the verdict, which they all share. Untested parts of the design count too. */
        public List<TestResult> reasons(Design design) {
            List<TestResult> tests = FileCheck.withUntestedParts(List.of(result), design);
            Verdict verdict = RunResult.verdictOf(tests);
            return tests.stream().filter(test -> test.verdict() == verdict).toList();
        }
    }

    /**
     * Runs a step file and the cleanup.
     *
     * @throws BadLine if the file is malformed, or a step is not possible
     */
    static StepFileOutcome of(CexFiles.Input input, Design design, Compare compare) {
        try {
            return of(input.name(), StepFile.parse(input.name(), input.bytes()), design, compare);
        } catch (CexException e) {
            throw new BadLine(e);
        }
    }

    /** @throws BadLine if a step is not possible */
    static StepFileOutcome of(String name, StepFile file, Design design, Compare compare) {
        TakenSteps taken;
        try {
            taken = TakenSteps.of(file, design, compare);
        } catch (NotApplicable reason) {
            return new Skipped(ModelVerdicts.judge(new Inapplicable(name, String.valueOf(reason.getMessage()))));
        }
        LiveRun run = taken.run();
        Bounds bounds = run.machine().bounds();
        if (run.hasFailed()) {
            return new Diverged(bounds, run.replayFailure(design), taken.lines(), /* inCleanup= */ false);
        }
        Run ownSteps = run.recorded();
        List<String> notes = notesOn(taken);
        Cleanup.appendTo(run);
        if (run.hasFailed()) {
            return new Diverged(bounds, run.replayFailure(design), taken.lines(), /* inCleanup= */ true);
        }
        design.scope().noteRuns(new LeftoverSighting.InRun(bounds, List.copyOf(run.ops())));
        // Run the file's steps once more, so that the user sees what the design prints.
        Run.showOutput(bounds, design, compare, ownSteps.ops());
        LineResults.WrongResult wrong = taken.lines().wrongResult();
        TestResult result = ModelVerdicts.judge(new RunEvidence.Agreed(
                name, wrong == null ? null : wrong.text(), taken.lines().linesWithoutEffect(), notes));
        return new Agreed(bounds, ownSteps, taken, result);
    }

    private static List<String> notesOn(TakenSteps taken) {
        LiveRun run = taken.run();
        List<String> notes = new ArrayList<>(taken.lines().linesWithErrno());
        List<String> unfinished = Finishing.unfinished(run.machine());
        if (!unfinished.isEmpty()) {
            notes.add("still in progress: " + String.join(", ", unfinished));
        }
        // Under a user's design, unused frames start with the highest tag, to expose a failure to clear their tags.
        int staleTag = run.machine().bounds().tags() - 1;
        if (run.ops().stream().anyMatch(op -> storesTag(op, staleTag))) {
            notes.add("tag " + staleTag + " can hide a stale tag, since unused frames hold it too");
        }
        return notes;
    }

    private static boolean storesTag(Op op, int tag) {
        Op step = Raced.withoutRace(op);
        return Ops.kindOf(step).args().stream()
                .anyMatch(
                        arg -> arg.name().equals("tag") && Integer.valueOf(tag).equals(arg.of(step)));
    }
}
