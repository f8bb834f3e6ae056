package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.cex.UnreadPart;
import dev.pagetwin.checker.model.report.CexOutput;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** The base class of every subcommand. */
public abstract class Command implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    private CommandSpec spec() {
        if (spec == null) {
            throw new IllegalStateException("the command was not started by picocli");
        }
        return spec;
    }

    public Pagetwin root() {
        return (Pagetwin) spec().root().userObject();
    }

    public boolean isQuiet() {
        return root().quiet();
    }

    public CommandLine commandLine() {
        return spec().commandLine();
    }

    /**
     * {@code mode} ends the error message, as in "--html: has no effect with --serve".
     *
     * @throws BadInput if one of the options was given
     */
    public void rejectOptions(String mode, String... options) {
        for (String option : options) {
            if (commandLine().getParseResult().hasMatchedOption(option)) {
                throw new BadInput(option + ": has no effect " + mode);
            }
        }
    }

    public PrintWriter out() {
        return spec().commandLine().getOut();
    }

    public PrintWriter err() {
        return spec().commandLine().getErr();
    }

    public Colours colours() {
        return Terminal.usesColours() ? Colours.COLOURS : Colours.PLAIN;
    }

    public void print(List<String> lines) {
        lines.forEach(out()::println);
    }

    /** On standard error, since the output of {@code show} may be JSON. */
    public void printUnreadParts(CexFiles.Input input) {
        List<UnreadPart> parts = input.unreadPartsAndPastedSteps();
        if (!parts.isEmpty()) {
            out().flush();
            parts.forEach(part -> err().println("pagetwin: skipped " + part.message()));
            err().println("pagetwin: " + parts.size() + " skipped");
            err().flush();
        }
    }

    public void printJson(Object document) {
        out().println(Json.text(document));
    }

    public void printVerdictLine(Verdict verdict, String sentence) {
        List<String> lines = isQuiet() ? List.of(sentence) : Wrap.words("", sentence);
        lines.forEach(line -> out().println(colours().verdict(verdict, line)));
    }

    /**
     * A failed write is reported at exit. Unless {@code json}, the counterexample is printed so that it is not lost.
     */
    public boolean tryWriteCounterexample(Path file, Counterexample cex, boolean json) {
        boolean written = root().tryWrite(() -> CexOutput.write(file, cex));
        if (!written && !json) {
            out().println(Counterexamples.print(cex));
        }
        return written;
    }

    /** Declares that this command polls {@link #stop}, so a signal only sets that flag. */
    public void stopGracefullyOnSignal() {
        root().interrupt().stopGracefullyOnSignal();
    }

    public Stop stop() {
        return root().interrupt();
    }

    public ProgressReporter progressReporter(String label) {
        return ProgressReporter.of(root().progress(), label, err());
    }

    /** The words after "pagetwin", such as "check" or "linux run". */
    public String name() {
        return spec().qualifiedName().split(" ", 2)[1];
    }

    public OptionGroups optionGroups() {
        return OptionGroups.OF_MODEL;
    }

    /** @throws BadInput if the file is unusable */
    protected Baseline readBaseline(Path file) {
        return Baseline.read(file);
    }

    protected boolean listsEveryTest() {
        return false;
    }
}
