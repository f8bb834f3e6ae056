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
 * Runs a <em>step file</em>, which is a hand-written list of steps, on a design and on the specification side by side.
 * The {@link Cleanup} follows: it finishes all calls, reads every page back and frees it, which can reveal a further
 * failure. A pass shows a transcript of the steps. A failure is shrunk, and written as a counterexample.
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

    /**
     * Whether a file is a step file. The extension is checked before the contents, because a short litmus test (a
     * program of system calls) can look like a step file.
     */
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
     * Runs one file. If the file is malformed, prints the error and returns a result that says so. The caller can then
     * go on with other files.
     *
     * @throws BadInput if the file is malformed and {@code isOnlyFile} is true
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
            return shrinkAndWrite(path, run, /* notes= */ List.of());
        }
        String transcriptText = transcript.stopAndGetText();
        List<Op> ownSteps = List.copyOf(run.ops());
        // The notes start with the lines whose calls have returned an error.
        List<String> notes = new ArrayList<>(lines.linesWithErrno());
        List<String> unfinished = Finishing.unfinished(run.machine());
        if (!unfinished.isEmpty()) {
            notes.add("still in progress: " + String.join(", ", unfinished));
        }

        // Under a user's design, unused frames start with the highest tag, to expose a failure to clear their tags. If
        // the file stores that same tag, a leftover tag looks correct, so warn the user.
        int staleTag = run.machine().bounds().tags() - 1;
        if (ownSteps.stream().anyMatch(op -> storesTag(op, staleTag))) {
            notes.add("tag " + staleTag + " can hide a stale tag, since unused frames hold it too");
        }
        Cleanup.appendTo(run);
        if (run.hasFailed()) {
            return shrinkAndWrite(
                    path,
                    run,
                    Wrap.words("", "The steps of " + path + " fail in " + FailureResults.CLEANUP_EXPLANATION));
        }
        // Run the file's steps once more, so that the user sees what the design prints.
        Run.showOutput(file.bounds(design), design, compare, ownSteps);
        return ModelVerdicts.judge(new Agreed(path.toString(), lines.wrongResult(), lines.linesWithoutEffect(), notes))
                .withDetail(transcriptText.indent(4));
    }

    /** Whether a step has an argument named {@code tag} with this value. */
    private static boolean storesTag(Op op, int tag) {
        Op step = Raced.withoutRace(op);
        return Ops.kindOf(step).args().stream()
                .anyMatch(
                        arg -> arg.name().equals("tag") && Integer.valueOf(tag).equals(arg.of(step)));
    }

    /** Shrinks a failed run, and writes its counterexample. */
    private TestResult shrinkAndWrite(Path path, LiveRun run, List<String> notes) {
        Run failed = run.replayFailure(design);
        // The shrinker needs a preset (a machine with a set of operations). Make one that has this file's machine, and
        // allows every operation.
        Preset preset = new Preset(
                /* name= */ String.valueOf(path.getFileName()),
                /* description= */ path.toString(),
                run.machine().bounds(),
                /* paths= */ Preset.OPTIONAL_PATHS,
                /* disabled= */ Set.of());
        Counterexample cex = new RandomFailureShrinker(context.seed(), context.stop())
                .shrinkWithSameOperationKinds(
                        design, compare, new RandomSearch.FailingRun(preset, failed.ops(), failed.failure()))
                .withSource("hand-written steps");
        return FailureResults.fileWriter(context).write(cex, design, notes);
    }
}
