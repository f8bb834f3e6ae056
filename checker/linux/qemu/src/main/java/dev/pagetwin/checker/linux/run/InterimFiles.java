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
 * Saves failures while the search is still running, so that a run that is killed loses none. A failure is first written
 * as {@code NAME-unshrunk.cex}. Once it is shrunk and judged to be no known bug, {@code NAME-interim.cex} replaces that
 * file. {@link #deleteAndReturnRemaining} deletes these files after the final counterexamples have been written.
 */
final class InterimFiles implements Bugs.Listener {
    private final FailureReporter failureReporter;
    private final Set<Path> unshrunkFiles = new TreeSet<>();
    private final Set<Path> shrunkFiles = new HashSet<>();
    private boolean hasEveryWriteSucceeded = true;

    InterimFiles(FailureReporter failureReporter) {
        this.failureReporter = failureReporter;
    }

    /** Writes a failure before it is shrunk. Returns the action that deletes the unshrunk files again. */
    @Override
    public Runnable save(Finding finding) {
        write(failureReporter.forUnjudgedFailure(), finding, "-unshrunk", unshrunkFiles);
        return () -> unshrunkFiles.removeIf(InterimFiles::delete);
    }

    @Override
    public void found(Bug bug) {
        if (!bug.isKnown() && write(failureReporter.forBug(bug), bug.finding(), "-interim", shrunkFiles)) {
            unshrunkFiles.removeIf(InterimFiles::delete);
        }
    }

    /**
     * Deletes the temporary files, and returns those that stay.
     *
     * @param completed whether the search ended normally; otherwise the files of failures that were never shrunk stay
     */
    Set<Path> deleteAndReturnRemaining(boolean completed) {
        shrunkFiles.removeIf(InterimFiles::delete);
        unshrunkFiles.removeIf(file -> completed && delete(file));
        return unshrunkFiles;
    }

    /** Writes a failure, adds its file to {@code written}, and returns whether that is a new file. */
    private boolean write(FailureReporter reporter, Finding finding, String suffix, Set<Path> written) {
        Path file = reporter.path(finding, FailureReporter.baseFileName(finding) + suffix + Counterexamples.EXTENSION);
        // A full disk is reported once, not for every failure.
        hasEveryWriteSucceeded = hasEveryWriteSucceeded && reporter.write(finding, file);
        return hasEveryWriteSucceeded && written.add(file);
    }

    /** Deletes a file, and returns whether it is gone. */
    private static boolean delete(Path file) {
        return file.toFile().delete() || !Files.exists(file);
    }
}
