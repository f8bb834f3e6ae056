package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.cli.serve.ServedModelLoader;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.check.StepFileOutcome;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.report.CexJson;
import dev.pagetwin.checker.model.report.CexText;
import dev.pagetwin.checker.model.report.FailureSentence;
import dev.pagetwin.checker.model.report.Itf;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Displays a counterexample or a step file, for {@code pagetwin show} and {@code pagetwin linux show}. It prints text
 * only if neither JSON nor a file is asked for.
 */
public final class StepShow {
    /** A passing run is printed in the syntax of a step file. */
    private static final String COMMENT = "# ";

    private final Command command;
    private final @Nullable Path html;
    private final @Nullable Path itf;
    private final boolean json;

    /** @throws BadInput if an output is not writable */
    public StepShow(Command command, @Nullable Path html, @Nullable Path itf, boolean json) {
        Output.checkWritableFile("--html", html);
        Output.checkWritableFile("--itf", itf);
        this.command = command;
        this.html = html;
        this.itf = itf;
        this.json = json;
    }

    /** False if the output comes straight from the file. The caller should then reject {@code --design}. */
    public boolean willRunSteps(CexFiles.Input input) {
        boolean printsFullText = !json && !command.isQuiet();
        return StepFileRunner.isStepFile(input) || writesFiles() || printsFullText;
    }

    /**
     * Returns PASS even if the steps fail.
     *
     * @param selected if null, a counterexample runs on the design that it names, and a step file on the reference
     * @param compare only for a step file, since a counterexample records its own
     * @throws BadInput if the input is malformed, a step is not possible, or an output does not suit the input
     */
    public int show(Path file, CexFiles.Input input, @Nullable Design selected, Compare compare) {
        String replayArgument = absoluteIfExists(file);
        ServedModelLoader.rejectKernelTests(input);
        if (StepFileRunner.isStepFile(input)) {
            showStepFile(input, replayArgument, selected == null ? Designs.reference() : selected, compare);
            return ExitCode.PASS;
        }
        if (json && !writesFiles()) {
            command.printJson(CexJson.of(input.parseSteps().counterexample()));
        } else {
            showCounterexample(input.parseSteps(), replayArgument, selected);
        }
        command.printUnreadParts(input);
        return ExitCode.PASS;
    }

    /** The quoted {@code replay} command must work in any directory. A bug's name or "-" stays as it is. */
    private static String absoluteIfExists(Path file) {
        return (Files.exists(file) ? file.toAbsolutePath().normalize() : file).toString();
    }

    private void showCounterexample(CexFile file, String replayArgument, @Nullable Design selected) {
        command.rejectOptions(/* mode= */ "in show, since the file says how it was judged", "--strict");
        Design design = DesignTarget.designToRun(file.counterexample(), selected);
        String replayCommand = ReplayCommands.forCexFile(file.counterexample(), design, replayArgument);
        new CexShow(file, design).show(replayCommand, /* notes= */ List.of());
    }

    /** A divergence is shown with all its steps, not shrunk. */
    private void showStepFile(CexFiles.Input input, String replayArgument, Design design, Compare compare) {
        switch (StepFileOutcome.of(input, design, compare)) {
            case StepFileOutcome.Skipped(TestResult result) -> {
                if (json || writesFiles()) {
                    throw new BadInput(input.name() + ": " + result.text());
                }
                printComment(result.text());
            }
            case StepFileOutcome.Diverged diverged -> {
                Counterexample cex = CounterexampleDrafts.ofHandChosenSteps(
                                design, compare, /* bug= */ null, diverged.bounds(), diverged.run())
                        .withSource("hand-written steps");
                String replayCommand = ReplayCommands.forStepsFile(cex, design, replayArgument);
                List<String> notes = diverged.notesOn(input.name());
                new CexShow(new CexFile(input.name(), /* text= */ "", cex), design).show(replayCommand, notes);
                if (!json) {
                    notes.forEach(this::printComment);
                    printComment(FailureResults.resultWithoutFile(cex).text());
                }
            }
            case StepFileOutcome.Agreed agreed -> showAgreedRun(input.name(), agreed, design, compare);
        }
    }

    private void showAgreedRun(String fileName, StepFileOutcome.Agreed agreed, Design design, Compare compare) {
        if (json) {
            throw new BadInput(
                    "--json: the steps of " + fileName
                            + " agree with the specification, so there is no counterexample to print; use replay --json for the result");
        }
        List<TestResult> reasons = agreed.reasons(design);
        Verdict verdict = reasons.getFirst().verdict();
        String title = verdict == Verdict.PASS
                ? "No failure in " + Phrases.count(agreed.run().ops().size(), "step") + " of " + design.name()
                : reasons.getFirst().text();
        if (writesFiles()) {
            writeFiles(fileName, title, agreed, design, compare);
        } else if (!command.isQuiet()) {
            command.print(agreed.taken().transcript().lines().toList());
        }
        if (verdict == Verdict.PASS) {
            printComment(title);
        }
        for (TestResult reason : reasons) {
            printComment(reason.text());
            reason.detail().lines().forEach(line -> command.out().println((COMMENT + line).stripTrailing()));
        }
    }

    private void writeFiles(
            String source, String title, StepFileOutcome.Agreed agreed, Design design, Compare compare) {
        Bounds bounds = agreed.bounds();
        Run run = agreed.run();
        if (run.ops().size() > ServedModel.maxSteps(bounds)) {
            throw new BadInput(source + ": found " + run.ops().size() + " steps, expected at most "
                    + ServedModel.maxSteps(bounds) + " for --html or --itf on a machine of this size");
        }
        RecordedRun recording = RecordedRun.of(bounds, design, compare, run.ops());
        writeIfRequested(
                html,
                () -> CexPage.ofPassing(title, /* preset= */ "by-hand", recording, design)
                        .html());
        writeIfRequested(
                itf,
                () -> Json.text(Itf.of(
                                source,
                                title,
                                /* hasWrongClaim= */ agreed.result().isNewFailure(),
                                recording)) + "\n");
    }

    private void printComment(String text) {
        command.out().println(COMMENT + Output.oneLine(text));
    }

    private boolean writesFiles() {
        return html != null || itf != null;
    }

    public void writeIfRequested(@Nullable Path target, Supplier<String> text) {
        if (target != null) {
            Output.write(target, text.get());
            if (!json && !command.isQuiet()) {
                command.out().println("written to " + target);
            }
        }
    }

    /**
     * Displays a counterexample. The file holds no states, so the steps are replayed on the design, or on the reference
     * if the design is not available.
     */
    private final class CexShow {
        private final CexFile file;
        private final Counterexample cex;

        private final @Nullable Design design;

        CexShow(CexFile file, @Nullable Design design) {
            this.file = file;
            this.cex = file.counterexample();
            this.design = design;
        }

        void show(String replayCommand, List<String> notes) {
            if (itf != null) {
                CexFiles.rejectIfProblem(file, ReplayCost.errorIfTooLargeToExport(cex));
            }
            RecordedRun recording = replay();
            Counterexample replayed = cex.withThrowSiteOf(recording.divergence());
            writeIfRequested(
                    html,
                    () -> CexPage.ofFailure(replayed, recording, design, replayCommand)
                            .withAdvice(notes)
                            .html());
            writeIfRequested(itf, () -> Json.text(Itf.of(cex, withAllStates(recording))) + "\n");
            if (json) {
                command.printJson(CexJson.of(cex));
            } else if (!writesFiles()) {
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
            if (design != null && recording.divergence() == null) {
                command.out().println("These steps no longer fail. The file has recorded:");
            }
            if (command.isQuiet()) {
                command.out().println(Output.oneLine(cex.id() + ": " + FailureSentence.of(replayed, recording)));
                return;
            }
            command.print(CexText.lines(replayed, recording, command.colours()));
            if (design == null) {
                command.out().println();
                command.print(Wrap.words(
                        "",
                        "Shown as recorded, not replayed: " + DesignTarget.unknownDesignMessage(cex)
                                + ". The states are the specification's."));
            }
        }
    }
}
