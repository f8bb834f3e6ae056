package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.CexTextRules;
import java.nio.file.Files;
import java.nio.file.Path;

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
        try {
            return Litmus.parse(input.name(), CexTextRules.decode(input.name(), input.bytes()));
        } catch (CexException e) {
            throw new BadInput(String.valueOf(e.getMessage()));
        }
    }
}
