package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.triage.cex.KernelMail;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.CexExcerpt;
import dev.pagetwin.checker.model.check.UnrunFiles;
import dev.pagetwin.checker.model.script.steps.StepFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

public final class KernelInputs {
    private KernelInputs() {}

    /** @throws BadInput if the file cannot be read or parsed, or has steps of the model */
    public static KernelInput.Calls readCalls(Path file) {
        KernelInput input = read(file);
        if (input instanceof KernelInput.Calls calls) {
            return calls;
        }
        throw new BadInput(
                input.name() + ": found a step-level counterexample, expected one from linux check --kernel or --tree");
    }

    /**
     * Other tests, and those that are refused, are added to {@code unrun}.
     *
     * @throws BadInput if all are refused
     */
    public static List<KernelInput> readAll(List<Path> files, UnrunFiles unrun) {
        List<KernelInput> inputs = new ArrayList<>();
        for (Path file : files) {
            if (files.size() > 1 && CexFiles.hasSuffix(file, CexFiles.LITMUS)) {
                unrun.skip(file.toString(), UnrunFiles.NEEDS_RUN);
            } else if (CexFiles.hasSuffix(file.toString(), StepFile.EXTENSION)) {
                unrun.skip(file.toString(), "a step file needs pagetwin replay");
            } else {
                unrun.attempt(file.toString(), file, () -> readInto(inputs, file, unrun));
            }
        }
        unrun.rejectIfNothingRuns(inputs.size());
        return inputs;
    }

    private static void readInto(List<KernelInput> inputs, Path file, UnrunFiles unrun) {
        CexFiles.Input input = CexFiles.readUnparsed(file);
        List<CexExcerpt> excerpts = input.excerpts();
        boolean hasRefusedPart = unrun.addUnreadParts(input, file);
        if (excerpts.isEmpty() && !hasRefusedPart) {
            input.rejectPastedSteps();
            // The parser says what the file has in place of a counterexample.
            inputs.add(new KernelInput.Steps(input.name(), input.parseSteps().counterexample()));
        }
        for (CexExcerpt excerpt : excerpts) {
            unrun.attempt(excerpt.label(), file, () -> inputs.add(parse(input, excerpt)));
        }
        input.rejectPastedSteps();
    }

    private static KernelInput parse(CexFiles.Input input, CexExcerpt excerpt) {
        return excerpt.hasSystemCalls()
                ? new KernelInput.Calls(excerpt.label(), KernelMail.parse(excerpt))
                : new KernelInput.Steps(
                        excerpt.label(), input.parseSteps(excerpt).counterexample());
    }

    /**
     * Reads a file or a mail, or standard input for {@code -}.
     *
     * @throws BadInput if it cannot be read or parsed
     */
    private static KernelInput read(Path file) {
        CexFiles.Input input = CexFiles.readUnparsed(file);
        KernelCex calls = KernelMail.find(input.name(), input.bytes());
        return calls == null
                ? new KernelInput.Steps(input.name(), input.parseSteps().counterexample())
                : new KernelInput.Calls(input.name(), calls);
    }
}
