package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.CexOutput;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureAdvice;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns failures into the {@link TestResult}s that the user sees, and writes the counterexample files of new failures.
 */
public final class FailureResults {
    /** The end of a sentence that explains the cleanup to the user. */
    static final String CLEANUP_EXPLANATION =
            "the cleanup, which finishes all calls, reads every page back and frees it.";

    private FailureResults() {}

    /** Identifies a kind of failure in a baseline file, whichever step, page or swap slot shows it. */
    public static String signature(Divergence divergence) {
        String fields = divergence.differences().stream()
                .map(difference -> difference.place().withoutNumbers())
                .distinct()
                .collect(Collectors.joining(", "));
        if (divergence.broken().isEmpty()) {
            return fields;
        }
        return fields + " (breaks " + String.join(", ", divergence.broken()) + ")";
    }

    /** {@code failure} has the file's steps, and perhaps some of the cleanup. */
    static TestResult resultOfReplay(
            CexFile file, Counterexample failure, Divergence divergence, Design design, String replayCommand) {
        RecordedRun recording = RecordedRun.of(failure, design);
        List<String> lines = new ArrayList<>(FailureAdvice.placesToLookAt(failure, recording, design));
        lines.add("");
        lines.addAll(CexText.steps(failure, recording));
        int stepsInFile = file.counterexample().allSteps().size();
        if (divergence.step() > stepsInFile) {
            lines.addAll(Wrap.words(
                    "", "The file's last step is " + stepsInFile + ". The others are from " + CLEANUP_EXPLANATION));
        }
        lines.add("");
        lines.addAll(FailureAdvice.relatedFiles(failure, design));
        Counterexample withHarm = failure.withImpact(Counterexample.Impact.atFailingStep(failure, design));
        String sentence = FailureSentence.of(withHarm, recording);
        return ModelVerdicts.judge(new Diverged(file.name(), sentence))
                .withSignature(file.counterexample().id() + ": " + divergence.words())
                .withDetail(String.join("\n", lines))
                .withHtml(ReplayPages.ofFailure(withHarm, design, replayCommand))
                .withLocation(Locations.inDesign(design, lines, Locations.of(divergence, file.name())));
    }

    public static TestResult resultWithoutFile(Counterexample cex) {
        return resultWithoutFile(cex, FailureSentence.of(cex));
    }

    private static TestResult resultWithoutFile(Counterexample cex, String sentence) {
        return ModelVerdicts.judge(new Diverged(cex.id(), sentence)).withSignature(signature(cex.divergence()));
    }

    /** The name of the file that a failure has got, or its usual name if it could not be written. */
    static String fileName(TestResult failure, Counterexample cex) {
        Path file = failure.counterexample();
        return file == null ? cex.id() + Counterexamples.EXTENSION : String.valueOf(file.getFileName());
    }

    public static FailureWriter fileWriter(RunContext context) {
        return (cex, design, notes) -> write(cex, design, notes, context);
    }

    private static TestResult write(Counterexample cex, Design design, List<String> howFound, RunContext context) {
        // Run the steps once more, so that the user sees what the design prints.
        Run.showOutput(cex.bounds(), design, cex.compare(), cex.ops());
        RecordedRun run = RecordedRun.of(cex, design);
        List<String> designNotes = design.failureNotes(cex.bounds(), cex.compare(), cex.ops());
        Path file = CexOutput.fileIn(context.out(), cex);

        List<String> lines = new ArrayList<>(FailureAdvice.placesToLookAt(cex, run, design));
        lines.add("");
        lines.addAll(CexText.steps(cex, run));
        String placesAndSteps = String.join("\n", lines) + "\n\n";

        List<String> notes = new ArrayList<>(designNotes);
        notes.addAll(howFound);
        List<String> placesAndNotes =
                Stream.concat(lines.stream(), notes.stream()).toList();
        List<String> notesAndAdvice = new ArrayList<>(notes);
        notesAndAdvice.addAll(FailureAdvice.nextStepLines(cex, design, file));

        String replayCommand = ReplayCommands.forCexFile(
                cex, design, file.toAbsolutePath().normalize().toString());
        TestResult test = resultWithoutFile(cex, FailureSentence.of(cex, run))
                .withHtml(() -> CexPage.ofFailure(cex, run, design, replayCommand)
                        .withAdvice(designNotes)
                        .html());

        boolean isWritten = context.tryWrite(() -> CexOutput.write(file, cex));
        if (!isWritten) {
            return test.withDetail(placesAndSteps + String.join("\n", notes) + "\n" + Counterexamples.print(cex));
        }
        return test.withDetail(placesAndSteps + String.join("\n", notesAndAdvice))
                .withCounterexample(file)
                .withLocation(Locations.inDesign(design, placesAndNotes, Locations.of(cex, file.toString())));
    }

    /** For a failure that cannot be run again here, such as a real kernel's, the states come from the reference. */
    public static RecordedRun recordOnReference(Counterexample cex) {
        return RecordedRun.of(cex, Designs.reference()).withDivergence(cex.divergence());
    }
}
