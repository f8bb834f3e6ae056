package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.Shrunk;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Writes and reports the result of {@code shrink}. */
record ShrinkResults(Path path, CexFile original, RunContext context) {
    RunResult doesNotReproduce(@Nullable Divergence found) {
        String instead = found == null ? "all steps pass" : "it " + found.summary();
        RecordedFailure evidence =
                new RecordedFailure(original.name(), /* reproduces= */ false, "does not reproduce: " + instead);
        return result(ModelVerdicts.judge(evidence), /* json= */ null);
    }

    RunResult notProven() {
        String reason = context.stop().shouldStop() ? "interrupted" : "a limit was reached";
        Shrunk evidence = new Shrunk(original.name(), /* finished= */ false, "not proven minimal: " + reason);
        return result(ModelVerdicts.judge(evidence), /* json= */ null);
    }

    /** Writes nothing if that would only put a copy beside the input. */
    RunResult write(Counterexample shrunk, boolean proven) {
        Counterexample before = original.counterexample();
        String text = Counterexamples.print(shrunk);
        boolean isUnchanged = text.equals(original.text())
                && Inputs.isSameFile(context.out().resolve(String.valueOf(path.getFileName())), path);
        Path file = isUnchanged ? path : Output.freeName(context.out().resolve(outputFileName()), text);
        if (!isUnchanged) {
            boolean isWritten = context.tryWrite(() -> CexOutput.write(file, shrunk));
            if (!isWritten) {
                // Print the counterexample instead, so that it is not lost.
                return new RunResult(
                        List.of(ModelVerdicts.judge(new UnusableFile(file.toString(), "not written"))),
                        text.lines().toList());
            }
        }
        boolean stopped = context.stop().shouldStop();
        String note = "";
        if (stopped) {
            note = ", interrupted";
        } else if (proven) {
            note = ", shortest possible";
        } else if (isUnchanged) {
            note = ", cannot be shrunk further";
        }
        Document json = new Document(before.steps().size(), shrunk.steps().size(), CexJson.of(shrunk));
        String message = Phrases.count(shrunk.steps().size(), "step")
                + note
                + (isUnchanged ? "" : ", was " + Phrases.count(before.steps().size(), "step"));
        return result(
                ModelVerdicts.judge(new Shrunk(file.toString(), /* finished= */ !stopped, message))
                        .withCounterexample(file),
                json);
    }

    private String outputFileName() {
        boolean isStandardInput = path.toString().equals("-");
        if (isStandardInput) {
            return original.counterexample().id() + Counterexamples.EXTENSION;
        }
        return CexOutput.nameOfShrunk(path, context.out());
    }

    private static RunResult result(TestResult test, @Nullable Document json) {
        return new RunResult(List.of(test), List.of(), test.name() + ": " + test.message(), json, /* html= */ null);
    }

    private record Document(int before, int after, CexJson counterexample) {}
}
