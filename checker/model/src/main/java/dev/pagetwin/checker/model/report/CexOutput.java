package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Inputs;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

public final class CexOutput {
    private CexOutput() {}

    public static Path fileIn(Path directory, Counterexample cex) {
        return Output.freeName(directory.resolve(cex.id() + Counterexamples.EXTENSION), Counterexamples.print(cex));
    }

    /** The input's name, with "-shrunk" if the result is beside it. */
    public static String nameOfShrunk(Path input, Path directory) {
        String name = String.valueOf(input.getFileName());
        String suffix = Inputs.isSameFile(directory.resolve(name), input) ? "-shrunk" : "";
        return name.replaceFirst("(?<=.)\\.[^.]*$", "") + suffix + Counterexamples.EXTENSION;
    }

    /** @throws BadInput if the file cannot be written, or would be too long to be read back */
    public static void write(Path file, Counterexample cex) {
        String text = Counterexamples.print(cex);
        int bytes = text.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > Counterexamples.MAX_BYTES) {
            throw new BadInput(file + ": cannot be written, it would have " + bytes + " bytes; at most "
                    + Counterexamples.MAX_BYTES);
        }
        Output.writeOwn(file, text);
    }
}
