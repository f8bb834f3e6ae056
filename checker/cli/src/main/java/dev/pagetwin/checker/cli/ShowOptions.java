package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

/** The outputs of {@code show}, in both programs. */
public final class ShowOptions {
    @Option(
            names = "--serve",
            description =
                    "Step through the model by hand, in a browser. Prints a local address, and runs until Ctrl-C.")
    private boolean serve;

    @Option(names = "--html", paramLabel = "OUT", description = "Write a self-contained HTML report.")
    private @Nullable Path html;

    @Option(names = "--itf", paramLabel = "OUT", description = "Write the run in the Informal Trace Format.")
    private @Nullable Path itf;

    @Option(names = "--json", description = "Print the counterexample as JSON.")
    private boolean json;

    /** @throws BadInput if the command has no file, which only {@code --serve} can do without */
    public static Path required(@Nullable Path file) {
        if (file == null) {
            throw new BadInput("show: needs a counterexample FILE, or --serve");
        }
        return file;
    }

    public boolean serves() {
        return serve;
    }

    public @Nullable Path html() {
        return html;
    }

    public boolean json() {
        return json;
    }

    /** Whether {@code --html} or {@code --itf} is given. */
    public boolean writesFiles() {
        return html != null || itf != null;
    }

    /** Returns the {@link StepShow} for these outputs. Throws {@link BadInput} if an output is not writable. */
    public StepShow of(Command command) {
        return new StepShow(command, html, itf, json);
    }

    /**
     * Serves the live page until Ctrl-C, and returns the exit code.
     *
     * @param selected the design that the options name, or null
     * @param servedModel gives the first page for that design
     */
    public int serve(Command command, @Nullable Design selected, Function<@Nullable Design, ServedModel> servedModel) {
        command.rejectOptions("with --serve", "--html", "--itf", "--json");
        if (selected == null) {
            command.rejectOptions("without --design", "--strict");
        }
        return StepShow.serve(command, servedModel.apply(selected));
    }
}
