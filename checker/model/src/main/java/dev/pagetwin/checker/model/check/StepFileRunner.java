package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.script.steps.LineResults;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.NotApplicable;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Agreed;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Runs a hand-written file of model steps on a design, in lockstep with the specification, and then runs the
 * {@link Cleanup}. A pass shows a transcript of the steps. A failure is shrunk, and written as a counterexample.
 */
public final class StepFileRunner {
    private final Design design;
    private final Compare compare;
    private final RunContext context;

    StepFileRunner(Design design, Compare compare, RunContext context) {
        this.design = design;
        this.compare = compare;
        this.context = context;
    }

    /** Whether a file holds model steps. Its name decides first, since a short litmus test can look the same. */
    public static boolean isStepFile(Path file) {
        if (file.toString().endsWith(StepFile.EXTENSION)) {
            return true;
        }
        return !file.toString().endsWith(".litmus")
                && Files.isRegularFile(file)
                && Files.isReadable(file)
                && StepFile.hasOnlySteps(CexFiles.readUnparsed(file).bytes());
    }

    /** Like {@link #isStepFile(Path)}, for input that has been read, such as standard input. */
    public static boolean isStepFile(CexFiles.Input input) {
        return input.name().endsWith(StepFile.EXTENSION)
                || (!input.name().endsWith(".litmus") && StepFile.hasOnlySteps(input.bytes()));
    }

    /**
     * Runs one file. If it is malformed, the error is printed and the result says so, and other files can go on.
     *
     * @throws BadInput instead, if it is the only file
     */
    TestResult run(Path path, boolean isOnlyFile) {
        try {
            return runSteps(
                    path,
                    StepFile.parse(path.toString(), CexFiles.readUnparsed(path).bytes()));
        } catch (NotApplicable reason) {
            return ModelVerdicts.judge(new Inapplicable(path.toString(), String.valueOf(reason.getMessage())));
        } catch (CexException | BadInput e) {
            if (isOnlyFile) {
                throw new BadInput(String.valueOf(e.getMessage()).lines().toList());
            }
            String.valueOf(e.getMessage()).lines().forEach(context.errors());
            return ModelVerdicts.judge(new UnusableFile(path.toString(), "the steps cannot be run"));
        }
    }

    private TestResult runSteps(Path path, StepFile file) throws NotApplicable {
        LiveRun run = file.boot(design, compare);
        Transcript transcript = Transcript.startRecording(run);
        LineResults lines = file.runIn(run);
        if (run.hasFailed()) {
            return shrinkAndWrite(path, run, List.of());
        }
        String steps = transcript.stopAndGetText();
        List<Op> ownSteps = List.copyOf(run.ops());
        // The notes start with the lines whose calls have returned an error.
        List<String> notes = new ArrayList<>(lines.linesWithErrno());
        List<String> unfinished = Finishing.unfinished(run.machine());
        if (!unfinished.isEmpty()) {
            notes.add("still in progress: " + String.join(", ", unfinished));
        }

        // Free frames start with the highest tag, to expose a design that does not clear it.
        int staleTag = run.machine().bounds().tags() - 1;
        if (ownSteps.stream().anyMatch(op -> storesTag(op, staleTag))) {
            notes.add("tag " + staleTag + " can hide a stale tag, since unused frames hold it too");
        }
        // The cleanup finishes all calls, reads every page back and frees it, which can reveal a failure.
        Cleanup.end(run);
        if (run.hasFailed()) {
            return shrinkAndWrite(
                    path,
                    run,
                    Wrap.words("", "The steps of " + path + " fail in " + FailureResults.CLEANUP_EXPLANATION));
        }
        Run.showOutput(file.bounds(design), design, compare, ownSteps);
        return ModelVerdicts.judge(new Agreed(path.toString(), lines.wrongResult(), lines.linesWithoutEffect(), notes))
                .withDetail(steps.indent(4));
    }

    private static boolean storesTag(Op op, int tag) {
        Op step = Raced.without(op);
        return Ops.kindOf(step).args().stream()
                .anyMatch(
                        arg -> arg.name().equals("tag") && Integer.valueOf(tag).equals(arg.of(step)));
    }

    /** Shrinks a failed run, and writes its counterexample. */
    private TestResult shrinkAndWrite(Path path, LiveRun run, List<String> notes) {
        Run failed = run.replayFailure(design);
        // The shrinker needs a preset. Make one with this file's machine, in which no operation is disabled.
        Preset preset = new Preset(
                String.valueOf(path.getFileName()),
                path.toString(),
                run.machine().bounds(),
                Preset.MORE,
                Set.of());
        Counterexample cex = new RandomFailureShrinker(context.seed(), context.stop())
                .shrinkWithSameOperationKinds(
                        design, compare, new RandomSearch.FailingRun(preset, failed.ops(), failed.failure()))
                .withSource("hand-written steps");
        return FailureResults.fileWriter(context).write(cex, design, notes);
    }
}
