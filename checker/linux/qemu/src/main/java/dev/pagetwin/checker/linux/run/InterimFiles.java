package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Saves failures during the search, so that none is lost if the run is killed: first as {@code NAME-unshrunk.cex}, and
 * once a new bug is shrunk, as {@code NAME-interim.cex}.
 */
final class InterimFiles implements Bugs.Listener {
    private final FailureReporter failureReporter;
    private final Set<Path> unshrunkFiles = new TreeSet<>();
    private final Set<Path> shrunkFiles = new HashSet<>();
    private boolean hasEveryWriteSucceeded = true;

    InterimFiles(FailureReporter failureReporter) {
        this.failureReporter = failureReporter;
    }

    /** Returns the action that deletes the unshrunk files again. */
    @Override
    public Runnable save(Finding finding) {
        write(finding, failureReporter.isWithheldUntilJudged(finding), "-unshrunk", unshrunkFiles);
        return () -> unshrunkFiles.removeIf(InterimFiles::delete);
    }

    @Override
    public void found(Bug bug) {
        if (bug.isKnown()) {
            return;
        }
        boolean wroteNewFile = write(bug.finding(), failureReporter.isWithheld(bug), "-interim", shrunkFiles);
        if (wroteNewFile) {
            unshrunkFiles.removeIf(InterimFiles::delete);
        }
    }

    /** Unless the search has {@code completed}, the files of failures that were never shrunk stay, and are returned. */
    Set<Path> deleteAndReturnRemaining(boolean completed) {
        shrunkFiles.removeIf(InterimFiles::delete);
        if (completed) {
            unshrunkFiles.removeIf(InterimFiles::delete);
        }
        return unshrunkFiles;
    }

    /** Returns true if the write worked and the file is new. */
    private boolean write(Finding finding, boolean withheld, String suffix, Set<Path> written) {
        String name = FailureReporter.fileNameStem(finding) + suffix + Counterexamples.EXTENSION;
        Path file = failureReporter.path(name, withheld);
        // Stop trying after the first failed write, so that a full disk is reported only once.
        if (hasEveryWriteSucceeded) {
            hasEveryWriteSucceeded = failureReporter.writeCounterexample(finding, file, withheld);
        }
        return hasEveryWriteSucceeded && written.add(file);
    }

    private static boolean delete(Path file) {
        return file.toFile().delete() || !Files.exists(file);
    }
}
