package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads litmus tests from files. */
public final class LitmusFiles {
    private LitmusFiles() {}

    /**
     * Reads a file, or standard input for {@code -}.
     *
     * @throws BadInput if it cannot be read, or at its first mistake
     */
    public static Litmus read(Path file) {
        if (!Files.exists(file) && !file.toString().equals("-")) {
            throw new BadInput(file + ": no such file");
        }
        CexFiles.Input input = CexFiles.readUnparsed(file);
        if (input.bytes().length > Counterexamples.MAX_BYTES) {
            throw new BadInput(input.name() + ": has more than " + Phrases.count(Counterexamples.MAX_BYTES, "byte")
                    + ", which is too large for a litmus test");
        }
        return Litmus.parse(input.name(), new String(input.bytes(), StandardCharsets.UTF_8));
    }
}
