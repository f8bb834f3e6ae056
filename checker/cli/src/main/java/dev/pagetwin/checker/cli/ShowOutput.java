package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.cli.options.Command;
import dev.pagetwin.checker.common.result.Output;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Where {@code show} sends its output. It prints text only if neither JSON nor a file is asked for. */
record ShowOutput(
        Command command, @Nullable Path html, @Nullable Path itf, boolean json) {
    boolean writesFiles() {
        return html != null || itf != null;
    }

    void writeIfRequested(@Nullable Path target, Supplier<String> text) {
        if (target != null) {
            Output.write(target, text.get());
            if (!json && !command.isQuiet()) {
                command.out().println("written to " + target);
            }
        }
    }
}
