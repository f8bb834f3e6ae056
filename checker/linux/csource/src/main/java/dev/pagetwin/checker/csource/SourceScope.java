package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.model.code.DesignScope;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says what the runs so far have tested of the kernel's C files, and of a patch to them. The <em>base</em> is those
 * files without the patch.
 */
final class SourceScope implements DesignScope {
    private final SourceCoverage coverage;

    /** The failures that the base has too; null if there is no base. */
    private final @Nullable InheritedFailures inheritedFailures;

    SourceScope(SourceCoverage coverage, @Nullable InheritedFailures inheritedFailures) {
        this.coverage = coverage;
        this.inheritedFailures = inheritedFailures;
    }

    /** Lists the functions and lines that no run has reached so far, and the CPU features with which the code ran. */
    @Override
    public List<String> notes() {
        return coverage.report().fullNotes();
    }

    /** Short phrases that say what was not tested, for the summary of a PASS. */
    @Override
    public List<String> minorUntestedParts() {
        return coverage.report().shortNotes();
    }

    /**
     * Why the runs so far leave the patch untested; empty if all its changes count as tested.
     *
     * <p>If the base has failed too, this method first removes all failed runs from the coverage, for good. Such a
     * failure is not blamed on the patch, but may hide a bug of the patch. So only passing runs count as a test.
     */
    @Override
    public List<String> untestedParts() {
        if (inheritedFailures == null || inheritedFailures.namesOfBaseFailures().isEmpty()) {
            return coverage.report().untestedChanges();
        }
        coverage.keepOnlyPassingRuns();
        List<String> reasons = new ArrayList<>(coverage.report().untestedChanges());
        if (!reasons.isEmpty()) {
            reasons.add("the runs that the base fails too do not count");
        }
        // In some tests the patched code failed, but the base had already failed at an earlier step. Those failures may
        // or may not be the patch's fault, so list them too.
        reasons.addAll(inheritedFailures.describeUndecidedFailures());
        return reasons;
    }
}
