package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.cli.options.DesignOptions;
import dev.pagetwin.checker.cli.serve.DesignVersions;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.cli.serve.StepServer;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.ExitCode;
import dev.pagetwin.checker.model.twin.Design;
import java.nio.file.Path;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;
import picocli.CommandLine.Option;

public final class ShowOptions {
    @Option(
            names = "--serve",
            description =
                    "Step through the model by hand, in a browser. Prints a local address, and runs until Ctrl-C.")
    private boolean serve;

    @Option(names = "--html", paramLabel = "OUT", description = "Write a self-contained HTML report.")
    private @Nullable Path html;

    /** The Informal Trace Format (ITF) is the JSON format of the model checkers Apalache and Quint. */
    @Option(names = "--itf", paramLabel = "OUT", description = "Write the run in the Informal Trace Format.")
    private @Nullable Path itf;

    @Option(names = "--json", description = "Print the counterexample as JSON.")
    private boolean json;

    /** @throws BadInput if the argument is missing */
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

    public boolean writesHtmlOrItf() {
        return html != null || itf != null;
    }

    /** @throws BadInput if an output file is not writable */
    public StepShow newStepShow(Command command) {
        return new StepShow(command, html, itf, json);
    }

    /**
     * Implements {@code --serve}: runs a web server until Ctrl-C, and returns the exit code.
     *
     * @param open gets the design that the options select, or null
     */
    public int serve(Command command, DesignOptions designs, Function<@Nullable Design, ServedModel> open) {
        if (!SavedDesign.hasFiles(designs)) {
            return serve(command, designs.loadIfSelected(), open);
        }
        rejectOtherOutputs(command);
        SavedDesign saved = SavedDesign.watch(designs);
        return serve(command, open.apply(saved.load()), saved);
    }

    /** Serves a design that stays as it is. */
    public int serve(Command command, @Nullable Design selected, Function<@Nullable Design, ServedModel> open) {
        rejectOtherOutputs(command);
        if (selected == null) {
            command.rejectOptions(/* mode= */ "without --design", "--strict");
        }
        ServedModel model = open.apply(selected);
        return serve(command, model, model::design);
    }

    private static int serve(Command command, ServedModel model, DesignVersions versions) {
        try (StepServer server = StepServer.start(model, versions)) {
            command.stopGracefullyOnSignal();
            command.out().println("Open " + server.address() + " in a browser. Ctrl-C stops the server.");
            command.out().flush();
            server.serveUntil(command.stop());
        }
        return ExitCode.PASS;
    }

    private static void rejectOtherOutputs(Command command) {
        command.rejectOptions(/* mode= */ "with --serve", "--html", "--itf", "--json");
    }
}
