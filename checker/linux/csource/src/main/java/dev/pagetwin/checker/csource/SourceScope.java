package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.csource.coverage.SourceCoverage;
import dev.pagetwin.checker.model.code.DesignScope;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

final class SourceScope implements DesignScope {
    private final SourceCoverage coverage;

    private final @Nullable InheritedFailures inheritedFailures;

    SourceScope(SourceCoverage coverage, @Nullable InheritedFailures inheritedFailures) {
        this.coverage = coverage;
        this.inheritedFailures = inheritedFailures;
    }

    @Override
    public List<String> notes() {
        return coverage.report().fullNotes();
    }

    @Override
    public List<String> minorUntestedParts() {
        return coverage.report().shortNotes();
    }

    /** If the base has failed too, this drops all failed runs from the coverage for good: they may hide a bug. */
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
        // Failures after the base had already failed may be the patch's fault, so list them too.
        reasons.addAll(inheritedFailures.describeUndecidedFailures());
        return reasons;
    }
}
