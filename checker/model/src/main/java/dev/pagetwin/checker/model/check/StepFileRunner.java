package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.shrink.WrongResultShrinker;
import dev.pagetwin.checker.model.explain.RandomFailureShrinker;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.script.steps.LineResults;
import dev.pagetwin.checker.model.script.steps.StepFile;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.Shrunk;
import dev.pagetwin.spec.preset.Preset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs a hand-written list of steps and the cleanup on the twin. A failure is shrunk and written to a file. */
public final class StepFileRunner {
    private final Design design;
    private final Compare compare;
    private final RunContext context;

    StepFileRunner(Design design, Compare compare, RunContext context) {
        this.design = design;
        this.compare = compare;
        this.context = context;
    }

    /** The extension is checked before the contents, because a short litmus test can look like a step file. */
    public static boolean isStepFile(Path file) {
        return CexFiles.hasSuffix(file.toString(), StepFile.EXTENSION)
                || (Files.isRegularFile(file) && Files.isReadable(file) && isStepFile(CexFiles.readUnparsed(file)));
    }

    public static boolean isStepFile(CexFiles.Input input) {
        if (CexFiles.hasSuffix(input.name(), StepFile.EXTENSION)) {
            return true;
        }
        if (CexFiles.hasSuffix(input.name(), ".litmus")) {
            return false;
        }
        try {
            return StepFile.hasOnlySteps(input.bytes());
        } catch (CexException _) {
            // Unless this is a counterexample, let the parser of steps name the cause.
            try {
                return input.excerpts().isEmpty();
            } catch (BadInput _) {
                return false;
            }
        }
    }

    /** @throws BadInput if the file is malformed, or has a step that is not possible */
    TestResult run(Path path, byte[] bytes) {
        return report(path.toString(), StepFileOutcome.of(new CexFiles.Input(path.toString(), bytes), design, compare));
    }

    /** For the command {@code shrink}, which passes if it has written a file that fails. */
    RunResult shrink(CexFiles.Input input) {
        TestResult replayed = report(input.name(), StepFileOutcome.of(input, design, compare));
        Path file = replayed.counterexample();
        TestResult test = replayed;
        if (file != null) {
            boolean stopped = context.stop().shouldStop();
            String message = stopped ? "interrupted" : "shrunk, and still fails";
            test = ModelVerdicts.judge(new Shrunk(file.toString(), /* finished= */ !stopped, message))
                    .withCounterexample(file);
        } else if (!replayed.isNewFailure() && !replayed.isSkipped()) {
            test = ModelVerdicts.judge(
                    new RecordedFailure(input.name(), /* reproduces= */ false, "nothing to shrink: no step fails"));
        }
        return new RunResult(
                List.of(test), List.of(), test.name() + ": " + test.message(), /* json= */ null, /* html= */ null);
    }

    private TestResult report(String name, StepFileOutcome outcome) {
        return switch (outcome) {
            case StepFileOutcome.Skipped skipped -> skipped.result();
            case StepFileOutcome.Diverged diverged -> shrinkAndWrite(name, diverged);
            case StepFileOutcome.Agreed agreed -> {
                LineResults.WrongResult wrong = agreed.taken().lines().wrongResult();
                if (wrong != null) {
                    yield shrinkAndWrite(name, agreed, wrong);
                }
                TestResult test =
                        agreed.result().withDetail(agreed.taken().transcript().indent(4));
                yield ReplayPages.withPassingRun(
                        test,
                        /* preset= */ "by-hand",
                        agreed.bounds(),
                        design,
                        compare,
                        agreed.run().ops());
            }
        };
    }

    /** Writes a step file, since a counterexample cannot hold a claim. */
    private TestResult shrinkAndWrite(String name, StepFileOutcome.Agreed agreed, LineResults.WrongResult wrong) {
        Run shrunk = WrongResultShrinker.shrink(
                agreed.bounds(), design, compare, agreed.run(), wrong.claimed(), context.stop());
        String text = Transcript.withClaim(agreed.bounds(), shrunk, wrong.claimed());
        String length = Phrases.count(shrunk.ops().size(), "step") + ", was "
                + Phrases.count(agreed.run().ops().size(), "step");
        TestResult test = agreed.result()
                .withSignature(
                        Path.of(name).getFileName() + ": " + wrong.signature(),
                        agreed.result().title())
                .withDetail((text + "# " + length).indent(4))
                .withLocation(new TestResult.Location(name, wrong.line(), "Claim", List.of()));
        Path file = Output.freeName(
                context.out().resolve("wrong-result-" + Digest.of(text).substring(0, 8) + StepFile.EXTENSION), text);
        return context.tryWrite(() -> Output.writeOwn(file, text)) ? test.withCounterexample(file) : test;
    }

    private TestResult shrinkAndWrite(String name, StepFileOutcome.Diverged diverged) {
        Run failed = diverged.run();
        List<String> notes = diverged.notesOn(name).stream()
                .flatMap(note -> Wrap.words("", note).stream())
                .toList();
        Preset preset = Preset.withAllOperations(
                /* name= */ String.valueOf(Path.of(name).getFileName()), /* description= */ name, diverged.bounds());
        Counterexample cex = new RandomFailureShrinker(context.seed(), context.stop())
                .shrinkWithSameOperationKinds(
                        design, compare, new RandomSearch.FailingRun(preset, failed.ops(), failed.failure()))
                .withSource("hand-written steps");
        return FailureResults.fileWriter(context).write(cex, design, notes).withName(name);
    }
}
