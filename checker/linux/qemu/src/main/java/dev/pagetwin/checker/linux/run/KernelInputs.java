package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.triage.cex.KernelMail;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import java.nio.file.Path;

/** Reads counterexamples for a whole kernel. */
public final class KernelInputs {
    private KernelInputs() {}

    /**
     * Reads a counterexample of system calls.
     *
     * @throws BadInput if the file cannot be read or parsed, or has steps of the model
     */
    public static KernelInput.Calls readCalls(Path file) {
        KernelInput input = read(file);
        if (input instanceof KernelInput.Calls calls) {
            return calls;
        }
        throw new BadInput(
                input.name() + ": found a step-level counterexample, expected one from linux check --kernel or --tree");
    }

    /**
     * Reads a file or a mail, or standard input for {@code -}.
     *
     * @throws BadInput if it cannot be read or parsed
     */
    public static KernelInput read(Path file) {
        CexFiles.Input input = CexFiles.readUnparsed(file);
        KernelCex calls = KernelMail.find(input.name(), input.bytes());
        return calls == null
                ? new KernelInput.Steps(input.name(), input.parseSteps().counterexample())
                : new KernelInput.Calls(input.name(), calls);
    }
}
