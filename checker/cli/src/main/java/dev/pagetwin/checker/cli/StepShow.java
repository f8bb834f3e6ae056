package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.cli.serve.StepServer;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.FailureResults;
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
import dev.pagetwin.checker.model.script.steps.TakenSteps;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Bounds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Displays a file of steps, for {@code pagetwin show} and {@code pagetwin linux show}. The file is either a
 * counterexample ({@code .cex}), which records a failure, or a hand-written step file ({@code .steps}), which may pass
 * or fail.
 *
 * <p>The steps are replayed on the specification and on a <em>design</em>, which is the implementation under test. The
 * <em>reference</em> is pagetwin's own design. The run is then printed as text or JSON, or written as HTML or ITF (the
 * Informal Trace Format of the model checkers Apalache and Quint).
 */
public final class StepShow {
    private final Command command;
    /** The file of {@code --html}; null without that option. */
    private final @Nullable Path html;
    /** The file of {@code --itf}; null without that option. */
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

    /**
     * Implements {@code show --serve}: runs the web server with which the user takes steps in a browser, until Ctrl-C.
     * Returns the exit code.
     */
    public static int serve(Command command, ServedModel servedModel) {
        try (StepServer server = StepServer.start(servedModel)) {
            command.stopGracefullyOnSignal();
            command.out().println("Open " + server.address() + " in a browser. Ctrl-C stops the server.");
            command.out().flush();
            server.serveUntil(command.stop());
        }
        return ExitCode.PASS;
    }

    /**
     * Whether the steps will be replayed on a design. They are not if a counterexample is only printed with
     * {@code --json} or {@code --quiet}, since that output comes straight from the file. The caller should then reject
     * {@code --design}.
     */
    public boolean usesDesign(CexFiles.Input input) {
        boolean printsFullText = !json && !command.root().quiet();
        boolean isStepFile = StepFileRunner.isStepFile(input);
        return isStepFile || writesFiles() || printsFullText;
    }

    /**
     * Prints or converts the input, and returns the exit code. The code is PASS even if the steps fail.
     *
     * @param file the argument that named the input
     * @param selected the design that the user chose. If null, a counterexample runs on the design that it names, and a
     *     step file on the reference
     * @param compare how strictly to compare the design with the specification. Used only for a step file, since a
     *     counterexample records how it was compared
     * @throws BadInput if the input is malformed, a step is not possible, or an output does not suit the input
     */
    public int show(Path file, CexFiles.Input input, @Nullable Design selected, Compare compare) {
        // The output includes a command that replays the file. That command must work in any directory, so make the
        // path absolute. If no such file exists, the argument is the name of a bug or "-", and is left as it is.
        String replayArgument = (Files.exists(file) ? file.toAbsolutePath().normalize() : file).toString();
        // Refuse a file that holds system calls for a real kernel.
        ServedModel.requireModelSteps(input);
        boolean isStepFile = StepFileRunner.isStepFile(input);
        if (isStepFile) {
            showStepFile(input, replayArgument, selected == null ? Designs.reference() : selected, compare);
        } else if (json && !writesFiles()) {
            command.printJson(CexJson.of(input.parseSteps().counterexample()));
        } else {
            CexFile cexFile = input.parseSteps();
            // Refuse --strict, since a counterexample records how strictly it was compared.
            command.rejectOptions(/* mode= */ "in show, since the file says how it was judged", "--strict");
            // Null if the user has chosen no design, and the file names a design that is not available.
            Design design = DesignTarget.designToRun(cexFile.counterexample(), selected);
            showFailure(cexFile, design, ReplayCommands.forCexFile(cexFile.counterexample(), design, replayArgument));
        }
        return ExitCode.PASS;
    }

    /**
     * Runs a step file, followed by the {@link Cleanup}, which reads every page back and frees everything. A failure in
     * either part is shown as a counterexample with all steps. No shorter counterexample is searched for.
     */
    private void showStepFile(CexFiles.Input input, String replayArgument, Design design, Compare compare) {
        // Run the file's steps on the specification and on the design.
        TakenSteps taken = TakenSteps.parseAndRun(input.name(), input.bytes(), design, compare);
        LiveRun run = taken.run();
        Bounds bounds = run.machine().bounds();
        Run runBeforeCleanup = run.recorded();
        Cleanup.appendTo(run);
        if (run.hasFailed()) {
            Counterexample cex = CounterexampleDrafts.ofHandChosenSteps(
                            design, compare, /* bug= */ null, bounds, run.replayFailure(design))
                    .withSource("hand-written steps");
            String replayCommand = ReplayCommands.forStepsFile(cex, design, replayArgument);
            showFailure(new CexFile(input.name(), /* text= */ "", cex), design, replayCommand);
            return;
        }
        // The design agrees with the specification. But a step file may also state the result that it expects of a
        // step. wrongResult describes the step that has returned something else, and is null if there is no such step.
        String wrongResult = taken.lines().wrongResult();
        if (json) {
            throw new BadInput(
                    "--json: the steps of " + input.name()
                            + " agree with the specification, so there is no counterexample to print; use replay --json for the result");
        }
        // Run the steps again, so that the user sees what the design itself prints.
        Run.showOutput(bounds, design, compare, runBeforeCleanup.ops());
        String title = wrongResult == null
                ? "No failure in " + Phrases.count(runBeforeCleanup.ops().size(), "step") + " of " + design.name()
                : "Stopped at " + wrongResult;
        if (writesFiles()) {
            writePassing(input.name(), title, bounds, design, compare, runBeforeCleanup);
        } else if (!command.root().quiet()) {
            command.print(taken.transcript().lines().toList());
        }
        // Print the title, unless it is in the written files and only says that all went well. The "#" makes the line a
        // comment in the syntax of step files.
        if (wrongResult != null || !writesFiles()) {
            command.out().println("# " + title);
        }
        // Tell the user about the parts of the design that these steps have left untested.
        for (TestResult gap : DesignCoverage.gapResults(design)) {
            command.out().println("# " + Output.oneLine(gap.text()));
            gap.detail().lines().forEach(line -> command.out().println(("# " + line).stripTrailing()));
        }
    }

    /** Writes the HTML and ITF files for a run without a failure. */
    private void writePassing(String source, String title, Bounds bounds, Design design, Compare compare, Run run) {
        if (run.ops().size() > ServedModel.maxSteps(bounds)) {
            throw new BadInput(source + ": found " + run.ops().size() + " steps, expected at most "
                    + ServedModel.maxSteps(bounds) + " for --html or --itf on a machine of this size");
        }
        RecordedRun recording = RecordedRun.of(bounds, design, compare, run.ops());
        List<Counterexample.Step> steps = Counterexample.stepsOf(run);
        writeIfRequested(
                html,
                () -> CexPage.ofPassing(title, /* preset= */ "by-hand", steps, recording, design)
                        .html());
        writeIfRequested(itf, () -> Json.text(Itf.of(source, title, steps, recording)) + "\n");
    }

    /**
     * Prints or writes a counterexample.
     *
     * @param design null if the file names a design that is not available, such as another user's class
     */
    private void showFailure(CexFile file, @Nullable Design design, String replayCommand) {
        Counterexample cex = file.counterexample();
        // With --itf, reject a run that is too large to export. sizeProblem is the error message, or null.
        String sizeProblem = itf == null ? null : ReplayCost.tooLargeToExport(cex);
        CexFiles.rejectIfProblem(file, sizeProblem);
        // Without the design, the states come from a replay on the reference, and the failure comes from the file.
        RecordedRun recording = design == null ? FailureResults.recordOnReference(cex) : RecordedRun.of(cex, design);
        if (design != null) {
            // Run the steps again, so that the user sees what the design itself prints.
            Run.showOutput(cex.bounds(), design, cex.compare(), cex.ops());
        }
        writeIfRequested(
                html,
                () -> CexPage.ofFailure(cex, recording, design, replayCommand).html());
        writeIfRequested(itf, () -> Json.text(Itf.of(cex, withAllStates(cex, design, recording))) + "\n");
        if (json) {
            command.printJson(CexJson.of(cex));
        } else if (command.root().quiet() && !writesFiles()) {
            command.out().println(Output.oneLine(cex.id() + ": " + FailureSentence.of(cex)));
        } else if (!writesFiles()) {
            command.print(CexText.lines(cex, recording, command.colours()));
            if (design == null) {
                command.out().println();
                command.print(
                        Wrap.words("", "Shown as recorded, not replayed: " + DesignTarget.unknownDesignMessage(cex)));
            }
        }
    }

    /**
     * Returns a recording that starts at boot, as ITF needs. The given recording may hold only the end of a long run.
     */
    private static RecordedRun withAllStates(Counterexample cex, @Nullable Design design, RecordedRun recording) {
        if (recording.firstStep() == 0) {
            return recording;
        }
        // As in showFailure, the reference stands in for a missing design. divergence() is the file's failure.
        RecordedRun fullRecording =
                RecordedRun.of(cex.bounds(), design == null ? Designs.reference() : design, cex.compare(), cex.ops());
        return design == null ? fullRecording.withDivergence(cex.divergence()) : fullRecording;
    }

    private boolean writesFiles() {
        return html != null || itf != null;
    }

    /**
     * Writes the text to the target file, unless that is null. Prints "written to ...", except with --json or --quiet.
     */
    public void writeIfRequested(@Nullable Path target, Supplier<String> text) {
        if (target != null) {
            Output.write(target, text.get());
            if (!json && !command.root().quiet()) {
                command.out().println("written to " + target);
            }
        }
    }
}
