package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.RecordedFailure;
import dev.pagetwin.checker.model.verdict.RunEvidence.Shrunk;
import dev.pagetwin.checker.model.verdict.RunEvidence.UnusableFile;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Writes and reports the result of shrinking a file. */
record Shrinking(Path path, CexFile original, RunContext context) {
    RunResult doesNotReproduce(@Nullable Divergence found) {
        String instead = found == null ? "all steps pass" : "it " + found.summary();
        return result(
                ModelVerdicts.judge(new RecordedFailure(
                        original.name(), /* reproduces= */ false, "does not reproduce: " + instead)),
                null);
    }

    RunResult notProven() {
        String reason = context.stop().requested() ? "interrupted" : "a limit was reached";
        return result(
                ModelVerdicts.judge(
                        new Shrunk(original.name(), /* finished= */ false, "not proven minimal: " + reason)),
                null);
    }

    RunResult write(Counterexample shrunk, boolean proven) {
        Counterexample before = original.counterexample();
        Path file = context.out()
                .resolve(
                        path.toString().equals("-")
                                ? before.id() + Counterexamples.EXTENSION
                                : String.valueOf(path.getFileName()));
        boolean same = file.equals(path) && Counterexamples.print(shrunk).equals(original.text());
        if (!same && !context.tryWrite(() -> CexFiles.write(file, shrunk))) {
            return new RunResult(
                    List.of(ModelVerdicts.judge(new UnusableFile(file.toString(), "not written"))),
                    Counterexamples.print(shrunk).lines().toList());
        }
        boolean stopped = context.stop().requested();
        String note = "";
        if (stopped) {
            note = ", interrupted";
        } else if (proven) {
            note = ", shortest possible";
        } else if (same) {
            note = ", cannot be shrunk further";
        }
        Document json = new Document(before.steps().size(), shrunk.steps().size(), CexJson.of(shrunk));
        String message = Phrases.count(shrunk.steps().size(), "step")
                + note
                + (same ? "" : ", was " + Phrases.count(before.steps().size(), "step"));
        return result(
                ModelVerdicts.judge(new Shrunk(file.toString(), !stopped, message))
                        .withCounterexample(file),
                json);
    }

    private static RunResult result(TestResult test, @Nullable Document json) {
        return new RunResult(List.of(test), List.of(), test.name() + ": " + test.message(), json, null);
    }

    private record Document(int before, int after, CexJson counterexample) {}
}
