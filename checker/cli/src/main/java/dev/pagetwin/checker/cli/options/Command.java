package dev.pagetwin.checker.cli.options;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Baseline;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.checker.model.report.CexOutput;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The base class of every subcommand. It gives access to the global options, the output streams, the progress display
 * and the stop flag. picocli fills in the annotated fields of a subclass, and then runs {@code call()}, which returns
 * the exit code.
 */
public abstract class Command implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    private CommandSpec spec() {
        if (spec == null) {
            throw new IllegalStateException("the command was not started by picocli");
        }
        return spec;
    }

    /** The top-level command, which holds the global options. */
    public Pagetwin root() {
        return (Pagetwin) spec().root().userObject();
    }

    /** Whether {@code --quiet} was given. */
    public boolean isQuiet() {
        return root().quiet();
    }

    public CommandLine commandLine() {
        return spec().commandLine();
    }

    /**
     * Rejects options that would have no effect. For example, {@code rejectOptions("with --serve", "--html")} answers
     * {@code --html} with the error "--html: has no effect with --serve".
     *
     * @param mode the end of the error message
     * @throws BadInput if one of the options was given
     */
    public void rejectOptions(String mode, String... options) {
        for (String option : options) {
            if (commandLine().getParseResult().hasMatchedOption(option)) {
                throw new BadInput(option + ": has no effect " + mode);
            }
        }
    }

    /** Standard output, for results. */
    public PrintWriter out() {
        return spec().commandLine().getOut();
    }

    /** Standard error, for progress and errors. */
    public PrintWriter err() {
        return spec().commandLine().getErr();
    }

    /** The styles for the output. They add colours only if the output goes to a terminal. */
    public Colours colours() {
        return Terminal.usesColours() ? Colours.COLOURS : Colours.PLAIN;
    }

    public void print(List<String> lines) {
        lines.forEach(out()::println);
    }

    public void printJson(Object document) {
        out().println(Json.text(document));
    }

    /** Prints the final sentence in the colour of the verdict (such as PASS). It is wrapped, except with --quiet. */
    public void printVerdictLine(Verdict verdict, String sentence) {
        List<String> lines = isQuiet() ? List.of(sentence) : Wrap.words("", sentence);
        lines.forEach(line -> out().println(colours().verdict(verdict, line)));
    }

    /**
     * Writes a counterexample, and returns whether that succeeded. If the write fails, the error is reported at exit.
     * The counterexample is then printed so that it is not lost, except when the output is JSON.
     */
    public boolean tryWriteCounterexample(Path file, Counterexample cex, boolean json) {
        boolean written = root().tryWrite(() -> CexOutput.write(file, cex));
        if (!written && !json) {
            out().println(Counterexamples.print(cex));
        }
        return written;
    }

    /**
     * Declares that this command polls {@link #stop}. A signal such as Ctrl-C then only sets the stop flag, and the
     * command can report its partial results.
     */
    public void stopGracefullyOnSignal() {
        root().interrupt().stopGracefullyOnSignal();
    }

    /** The stop flag that a signal sets. */
    public Stop stop() {
        return root().interrupt();
    }

    /** Creates the progress display on standard error. {@code label} is a word such as "review". */
    public ProgressReporter progressReporter(String label) {
        return ProgressReporter.of(root().progress(), label, err());
    }

    /** The name of this command in reports: the words after "pagetwin", such as "check" or "linux run". */
    public String name() {
        return spec().qualifiedName().split(" ", 2)[1];
    }

    /** The headings under which the help lists the options. */
    public OptionGroups optionGroups() {
        return OptionGroups.OF_MODEL;
    }

    /**
     * Reads the file of {@code --baseline}, which lists known failures that should not fail the run.
     *
     * @throws BadInput if the file is unusable
     */
    protected Baseline readBaseline(Path file) {
        return Baseline.read(file);
    }

    /** Whether the text report also lists tests that did not fail. */
    protected boolean listsEveryTest() {
        return false;
    }
}
