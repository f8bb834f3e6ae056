package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.Itf;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Displays a counterexample for {@code show}. The file holds no states, so the steps are replayed on the design, or on
 * the reference if the design is not available.
 */
final class CexShow {
    private final ShowOutput output;
    private final CexFile file;
    private final Counterexample cex;

    private final @Nullable Design design;

    CexShow(ShowOutput output, CexFile file, @Nullable Design design) {
        this.output = output;
        this.file = file;
        this.cex = file.counterexample();
        this.design = design;
    }

    void show(String replayCommand) {
        if (output.itf() != null) {
            CexFiles.rejectIfProblem(file, ReplayCost.errorIfTooLargeToExport(cex));
        }
        RecordedRun recording = replay();
        Counterexample replayed = cex.withThrowSiteOf(recording.divergence());
        output.writeIfRequested(
                output.html(),
                () -> CexPage.ofFailure(replayed, recording, design, replayCommand)
                        .html());
        output.writeIfRequested(output.itf(), () -> Json.text(Itf.of(cex, withAllStates(recording))) + "\n");
        if (output.json()) {
            output.command().printJson(CexJson.of(cex));
        } else if (!output.writesFiles()) {
            printText(replayed, recording);
        }
    }

    private RecordedRun replay() {
        if (design == null) {
            return FailureResults.recordOnReference(cex);
        }
        RecordedRun recording = RecordedRun.of(cex, design);
        // Run the steps again, so that the user sees what the design itself prints.
        Run.showOutput(cex.bounds(), design, cex.compare(), cex.ops());
        return recording;
    }

    /** The given recording may hold only the end of a long run. */
    private RecordedRun withAllStates(RecordedRun recording) {
        if (recording.firstRecordedStep() == 0) {
            return recording;
        }
        if (design != null) {
            return RecordedRun.of(cex.bounds(), design, cex.compare(), cex.ops());
        }
        return RecordedRun.of(cex.bounds(), Designs.reference(), cex.compare(), cex.ops())
                .withDivergence(cex.divergence());
    }

    private void printText(Counterexample replayed, RecordedRun recording) {
        Command command = output.command();
        if (design != null && recording.divergence() == null) {
            command.out().println("These steps no longer fail. The file has recorded:");
        }
        if (command.isQuiet()) {
            command.out().println(Output.oneLine(cex.id() + ": " + FailureSentence.of(replayed)));
            return;
        }
        command.print(CexText.lines(replayed, recording, command.colours()));
        if (design == null) {
            command.out().println();
            command.print(Wrap.words("", "Shown as recorded, not replayed: " + DesignTarget.unknownDesignMessage(cex)));
        }
    }
}
