package dev.pagetwin.checker.design;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.code.LeftoverSighting;
import dev.pagetwin.checker.model.design.DesignException;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Remembers where a design's leftovers were seen, and the report on them, which takes a search. Thread-safe. */
final class LeftoverAdvice {
    private @Nullable LeftoverSighting sighting;
    private Set<String> sightedFields = Set.of();

    private Report report = Report.NO_RUN;
    private Set<String> reportedFields = Set.of();

    record Report(List<String> lines, @Nullable String stepFile) {
        static final Report NO_RUN = new Report(List.of(), /* stepFile= */ null);
    }

    synchronized void note(Set<String> fieldsWithLeftovers, LeftoverSighting runs) {
        if (!sightedFields.containsAll(fieldsWithLeftovers)) {
            sightedFields = Set.copyOf(fieldsWithLeftovers);
            sighting = runs;
        }
    }

    /** @param strict the design with its leftovers reported as leaks */
    synchronized Report report(Set<String> fieldsWithLeftovers, Design strict, DesignRequest request) {
        Set<String> fields = new TreeSet<>(fieldsWithLeftovers);
        if (!fields.equals(reportedFields)) {
            LeftoverSighting known = sighting;
            report = Watchdog.watch(() -> describe(LeftoverRun.find(strict, known), fields, request));
            reportedFields = fields;
        }
        return report;
    }

    private static Report describe(@Nullable LeftoverRun run, Set<String> fields, DesignRequest request) {
        if (run == null) {
            return Report.NO_RUN;
        }
        UserDesign probed;
        try {
            probed = UserDesignLoader.loadWithWriteProbes(request);
        } catch (DesignException e) {
            // Its class files have changed since it was loaded.
            throw new BadInput(String.valueOf(e.getMessage()));
        }
        try {
            return new Report(run.describe(probed, fields), run.stepFile());
        } finally {
            probed.closeJars();
        }
    }
}
