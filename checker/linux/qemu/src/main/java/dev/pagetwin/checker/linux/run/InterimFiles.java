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

/** Saves failures as they are found, so that a run that is killed loses none. */
final class InterimFiles implements Bugs.Listener {
    private final KernelFailures failures;
    private final Set<Path> unshrunk = new TreeSet<>();
    private final Set<Path> shrunk = new HashSet<>();
    private boolean writable = true;

    InterimFiles(KernelFailures failures) {
        this.failures = failures;
    }

    @Override
    public Runnable save(Finding finding) {
        write(failures.unjudged(), finding, "-unshrunk", unshrunk);
        return () -> unshrunk.removeIf(InterimFiles::delete);
    }

    @Override
    public void found(Bug bug) {
        if (!bug.known() && write(failures.of(bug), bug.finding(), "-interim", shrunk)) {
            unshrunk.removeIf(InterimFiles::delete);
        }
    }

    /** Deletes the files once the final ones are written. Returns those of failures that were never shrunk. */
    Set<Path> end(boolean whole) {
        shrunk.removeIf(InterimFiles::delete);
        unshrunk.removeIf(file -> whole && delete(file));
        return unshrunk;
    }

    private boolean write(KernelFailures rules, Finding finding, String suffix, Set<Path> written) {
        Path file = rules.path(finding, KernelFailures.name(finding) + suffix + Counterexamples.EXTENSION);
        // A full disk is reported once, not for every failure.
        writable = writable && rules.write(finding, file);
        return writable && written.add(file);
    }

    private static boolean delete(Path file) {
        return file.toFile().delete() || !Files.exists(file);
    }
}
