package dev.pagetwin.checker.design;

import dev.pagetwin.checker.model.check.Replays;
import dev.pagetwin.checker.model.check.StepFileRunner;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.UnshrunkFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs counterexamples once before a design is loaded for its verdict. Loading calls the hooks thousands of times, to
 * learn where the design keeps tags. Without this, a breakpoint in a hook would stop there, and not in the steps of the
 * file.
 */
public final class Rehearsal {
    /** Loads a design by {@link UserDesign#uninspected}. */
    @FunctionalInterface
    public interface Loader {
        /** @throws DesignException if the design cannot be loaded */
        UserDesign load() throws DesignException;
    }

    private Rehearsal() {}

    /** Decides nothing: the replay that follows meets each failure and each error again, and reports it. */
    public static void of(Loader design, List<Path> files) {
        try {
            Replays replays = new Replays(design.load(), Compare.REFINEMENT);
            // Standard input and pipes can be read only once.
            files.stream()
                    .filter(file -> Files.isRegularFile(CexFiles.named(file)) && !StepFileRunner.accepts(file))
                    .forEach(replays::replay);
        } catch (DesignException | BadInput | Unsupported | ReferenceBug | UnshrunkFailure reportedByTheReplay) {
            return;
        }
    }
}
