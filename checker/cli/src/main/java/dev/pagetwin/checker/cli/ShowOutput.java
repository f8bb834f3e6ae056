package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.result.Output;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Where the command {@code show} sends its output. It writes the files that the user has asked for. It prints JSON with
 * {@code --json}, and otherwise text if no file is asked for.
 *
 * @param html the file of {@code --html}; null without that option
 * @param itf the file of {@code --itf}; null without that option. ITF is the Informal Trace Format of the model
 *     checkers Apalache and Quint
 * @param json whether {@code --json} was given
 */
record ShowOutput(
        Command command, @Nullable Path html, @Nullable Path itf, boolean json) {
    boolean writesFiles() {
        return html != null || itf != null;
    }

    /**
     * Writes the text to the target file, unless that is null. Prints "written to ...", except with --json or --quiet.
     */
    void writeIfRequested(@Nullable Path target, Supplier<String> text) {
        if (target != null) {
            Output.write(target, text.get());
            if (!json && !command.isQuiet()) {
                command.out().println("written to " + target);
            }
        }
    }
}
