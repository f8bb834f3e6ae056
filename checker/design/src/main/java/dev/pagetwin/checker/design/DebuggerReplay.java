package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.check.CexFileReplayer;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Replays counterexamples once in advance, for the sake of a user with a debugger.
 *
 * <p>Loading a design calls its hooks thousands of times, to prepare the leak check. A breakpoint in a hook would
 * stop in those calls, and not in the steps of the counterexample. So the files first run on a copy of the design that
 * was loaded without those calls.
 */
public final class DebuggerReplay {
    /** Loads a design by {@link UserDesign#loadWithoutLeakCheck}. */
    @FunctionalInterface
    public interface Loader {
        /** @throws DesignException if the design cannot be loaded */
        UserDesign load() throws DesignException;
    }

    private DebuggerReplay() {}

    /** Replays the files, and ignores the results. The real replay follows, and reports each failure and error. */
    public static void replayInAdvance(Loader design, List<Path> files) {
        try {
            CexFileReplayer replays = new CexFileReplayer(design.load(), Compare.REFINEMENT);
            // Standard input and pipes can be read only once.
            files.stream()
                    .filter(file ->
                            Files.isRegularFile(CexFiles.resolveArgument(file)) && !StepFileRunner.isStepFile(file))
                    .forEach(replays::replay);
        } catch (DesignException | BadInput | Unsupported | ReferenceBug | UnshrunkFailure reportedByTheReplay) {
            return;
        }
    }
}
