package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.verdict.ReplayEvidence.ReplayedFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

public final class ReplayNotes {
    private ReplayNotes() {}

    /** A counterexample that has failed is left out, since triage reports it like any other failure. */
    public static void addReplayed(KernelSummary summary, List<JobResult.Replayed> results) {
        Map<String, List<String>> skippedByReason = new TreeMap<>();
        List<JobResult.Replayed> sortedByName = results.stream()
                .sorted(Comparator.comparing(JobResult.Replayed::name))
                .toList();
        for (JobResult.Replayed result : sortedByName) {
            if (result.end() != ReplayEnd.DIVERGED) {
                summary.add(new ReplayedFile(result.name(), result.end(), result.message()));
            }
            if (result.end() == ReplayEnd.NOT_APPLICABLE) {
                summary.countUnreplayableFile();
                skippedByReason
                        .computeIfAbsent(result.message(), _ -> new ArrayList<>())
                        .add(Directories.name(Path.of(result.name())));
            }
        }
        skippedByReason.forEach((reason, names) -> summary.detailNote(
                Topic.REPLAYED, "SKIP " + names.size() + " (" + reason + "): " + String.join(", ", names)));
    }
}
