package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.run.CexFiles;
import dev.pagetwin.checker.target.BadInput;
import java.nio.file.Path;

/** A counterexample in either format that a whole kernel can replay. */
public sealed interface KernelInput {

    String name();

    /** As a file has it. */
    String text();

    /** A program of system calls. */
    record Calls(String name, KernelCex cex) implements KernelInput {
        @Override
        public String text() {
            return cex.print();
        }
    }

    /** Steps of the step-level specification. */
    record Steps(String name, Counterexample cex) implements KernelInput {
        @Override
        public String text() {
            return Counterexamples.print(cex);
        }
    }

    static Calls readCalls(Path file) {
        KernelInput input = read(file);
        if (input instanceof Calls calls) {
            return calls;
        }
        throw new BadInput(
                input.name() + ": found a step-level counterexample, expected one from check --kernel or --linux");
    }

    /** Reads a file or a mail, or standard input for {@code -}. */
    static KernelInput read(Path file) {
        CexFiles.Input input = CexFiles.input(file);
        KernelCex calls = input.kernel();
        return calls == null ? new Steps(input.name(), input.steps().counterexample()) : new Calls(input.name(), calls);
    }
}
