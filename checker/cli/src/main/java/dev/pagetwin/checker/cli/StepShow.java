package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.cli.serve.ServedModelLoader;
import dev.pagetwin.checker.cli.serve.StepServer;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexFile;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.DesignCoverage;
import dev.pagetwin.checker.model.check.DesignTarget;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.report.CexJson;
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
 * <p>The steps are replayed on the specification and on a <em>design</em>, which is the implementation under test. A
 * counterexample or a failing step file is displayed by {@link CexShow}, and a passing step file by this class.
 */
public final class StepShow {
    /** Begins a comment in a step file. A passing run is printed in that syntax. */
    private static final String COMMENT = "# ";

    private final Command command;
    private final ShowOutput output;

    /** @throws BadInput if an output is not writable */
    public StepShow(Command command, @Nullable Path html, @Nullable Path itf, boolean json) {
        Output.checkWritableFile("--html", html);
        Output.checkWritableFile("--itf", itf);
        this.command = command;
        this.output = new ShowOutput(command, html, itf, json);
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
     * Whether the output depends on running the steps on a design. It does not if a counterexample is only printed with
     * {@code --json} or {@code --quiet}, since that output comes straight from the file. The caller should then reject
     * {@code --design}.
     */
    public boolean willRunSteps(CexFiles.Input input) {
        boolean printsFullText = !output.json() && !command.isQuiet();
        return StepFileRunner.isStepFile(input) || output.writesFiles() || printsFullText;
    }

    /**
     * Prints or converts the input, and returns the exit code. The code is PASS even if the steps fail.
     *
     * @param file the argument that named the input
     * @param selected the design that the user chose. If null, a counterexample runs on the design that it names, and a
     *     step file on pagetwin's own implementation, the reference
     * @param compare how strictly to compare the design with the specification. Used only for a step file, since a
     *     counterexample records how it was compared
     * @throws BadInput if the input is malformed, a step is not possible, or an output does not suit the input
     */
    public int show(Path file, CexFiles.Input input, @Nullable Design selected, Compare compare) {
        String replayArgument = absoluteIfExists(file);
        ServedModelLoader.rejectKernelTests(input);
        if (StepFileRunner.isStepFile(input)) {
            showStepFile(input, replayArgument, selected == null ? Designs.reference() : selected, compare);
        } else if (output.json() && !output.writesFiles()) {
            command.printJson(CexJson.of(input.parseSteps().counterexample()));
        } else {
            showCounterexample(input.parseSteps(), replayArgument, selected);
        }
        return ExitCode.PASS;
    }

    /**
     * The argument as the output quotes it in a {@code pagetwin replay} command, which must work in any directory. If
     * no such file exists, the argument is the name of a bug or "-", and is left as it is.
     */
    private static String absoluteIfExists(Path file) {
        return (Files.exists(file) ? file.toAbsolutePath().normalize() : file).toString();
    }

    private void showCounterexample(CexFile file, String replayArgument, @Nullable Design selected) {
        command.rejectOptions(/* mode= */ "in show, since the file says how it was judged", "--strict");
        // Null if the user has chosen no design, and the file names a design that is not available.
        Design design = DesignTarget.designToRun(file.counterexample(), selected);
        String replayCommand = ReplayCommands.forCexFile(file.counterexample(), design, replayArgument);
        new CexShow(output, file, design).show(replayCommand);
    }

    /**
     * Runs a step file, followed by the {@link Cleanup}, which reads every page back and frees everything. A failure in
     * either part is shown as a counterexample with all steps. No shorter counterexample is searched for.
     */
    private void showStepFile(CexFiles.Input input, String replayArgument, Design design, Compare compare) {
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
            new CexShow(output, new CexFile(input.name(), /* text= */ "", cex), design).show(replayCommand);
            return;
        }
        if (output.json()) {
            throw new BadInput(
                    "--json: the steps of " + input.name()
                            + " agree with the specification, so there is no counterexample to print; use replay --json for the result");
        }
        // Run the steps again, so that the user sees what the design itself prints.
        Run.showOutput(bounds, design, compare, runBeforeCleanup.ops());
        showPassingRun(input.name(), taken, bounds, design, compare, runBeforeCleanup);
        printUntestedParts(design);
    }

    /** Prints or writes a run in which the design has agreed with the specification. */
    private void showPassingRun(
            String fileName, TakenSteps taken, Bounds bounds, Design design, Compare compare, Run run) {
        // A step file may state the result that it expects of a step. wrongResult describes the step that has returned
        // something else, and is null if there is no such step.
        String wrongResult = taken.lines().wrongResult();
        String title = wrongResult == null
                ? "No failure in " + Phrases.count(run.ops().size(), "step") + " of " + design.name()
                : "Stopped at " + wrongResult;
        if (output.writesFiles()) {
            writeFiles(fileName, title, bounds, design, compare, run);
        } else if (!command.isQuiet()) {
            command.print(taken.transcript().lines().toList());
        }
        // The written files have the title too, so repeat it only if it reports a wrong result.
        if (wrongResult != null || !output.writesFiles()) {
            command.out().println(COMMENT + title);
        }
    }

    /** Writes the HTML and ITF files for a run without a failure. */
    private void writeFiles(String source, String title, Bounds bounds, Design design, Compare compare, Run run) {
        if (run.ops().size() > ServedModel.maxSteps(bounds)) {
            throw new BadInput(source + ": found " + run.ops().size() + " steps, expected at most "
                    + ServedModel.maxSteps(bounds) + " for --html or --itf on a machine of this size");
        }
        RecordedRun recording = RecordedRun.of(bounds, design, compare, run.ops());
        List<Counterexample.Step> steps = Counterexample.stepsOf(run);
        output.writeIfRequested(
                output.html(),
                () -> CexPage.ofPassing(title, /* preset= */ "by-hand", steps, recording, design)
                        .html());
        output.writeIfRequested(output.itf(), () -> Json.text(Itf.of(source, title, steps, recording)) + "\n");
    }

    /** Tells the user about the parts of the design that the steps have left untested. */
    private void printUntestedParts(Design design) {
        for (TestResult gap : DesignCoverage.resultsForUntestedParts(design)) {
            command.out().println(COMMENT + Output.oneLine(gap.text()));
            gap.detail().lines().forEach(line -> command.out().println((COMMENT + line).stripTrailing()));
        }
    }

    /**
     * Writes the text to the target file, unless that is null. Prints "written to ...", except with --json or --quiet.
     */
    public void writeIfRequested(@Nullable Path target, Supplier<String> text) {
        output.writeIfRequested(target, text);
    }
}
