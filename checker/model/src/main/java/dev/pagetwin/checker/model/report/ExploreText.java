package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.report.ExploreReport.ExploreCoverage;
import dev.pagetwin.spec.invariant.Liveness;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Formats an {@link ExploreReport} for {@code explore --verbose}. */
final class ExploreText {
    private final ExploreReport report;

    ExploreText(ExploreReport report) {
        this.report = report;
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>(Wrap.words("", report.subject()));
        report.allNotes().forEach(note -> lines.addAll(Wrap.words("", note)));
        lines.add("");
        lines.addAll(resultTable());
        lines.add("");
        // These lines are empty unless the specification has broken one of its own invariants.
        lines.addAll(report.traceOfSpecification());
        if (!report.hasFailed()) {
            describeProgress().forEach(line -> lines.addAll(Wrap.words("", line)));
            lines.add("");
            lines.addAll(neverReachedTable());
            lines.add("");
            lines.addAll(neverReachedLists());
        }
        return lines;
    }

    private List<String> neverReachedLists() {
        ExploreCoverage coverage = report.coverage();
        List<String> lines = new ArrayList<>(Wrap.words("never reached  ", joinOrNone(coverage.neverReached())));
        int total = coverage.rejectionReasonCount();
        int given = total - coverage.rejectionsNeverGiven().size();
        lines.addAll(Wrap.words("rejections given  ", given + " of " + total));
        lines.addAll(Wrap.words("rejections never given  ", joinOrNone(coverage.rejectionsNeverGiven())));
        lines.addAll(Wrap.words("arguments never taken  ", argumentsNeverTaken()));
        return lines;
    }

    private List<String> describeProgress() {
        List<ExplorationResult> rows = report.searches();
        List<ExplorationResult> proven =
                rows.stream().filter(ExplorationResult::provesProgress).toList();
        List<String> lines = new ArrayList<>();
        if (!proven.isEmpty()) {
            long busy = proven.stream()
                    .mapToLong(row -> row.statesCheckedFor(Liveness.CALLS_FINISH))
                    .sum();
            long idle = proven.stream()
                    .mapToLong(row -> row.statesCheckedFor(Liveness.TEARDOWN_FREES_ALL))
                    .sum();
            lines.add("progress: calls can finish from " + Phrases.count(busy, "busy state")
                    + ", and teardown frees all memory from " + Phrases.count(idle, "idle state")
                    + "; both may take steps that a preset disables");
        }
        if (proven.size() < rows.size()) {
            lines.add("progress: not proven in " + Phrases.count(rows.size() - proven.size(), "preset")
                    + ", as the search is incomplete");
        }
        return lines;
    }

    private static String joinOrNone(List<String> names) {
        return names.isEmpty() ? "none" : String.join(", ", names);
    }

    private List<String> resultTable() {
        Table table = new Table(
                "preset",
                "result",
                ">states",
                ">transitions",
                ">depth",
                ">together",
                ">stuck",
                ">states/s",
                ">transitions/s",
                ">bytes/state",
                ">collision odds");
        for (ExplorationResult row : report.searches()) {
            SearchResult outcome = row.outcome();
            table.row(
                    row.settings().preset().name(),
                    report.describeOutcome(row),
                    outcome.distinctStates(),
                    outcome.transitions(),
                    row.depth(),
                    row.settings().preset().features().isEmpty() ? "-" : row.statesWithFeaturesTogether(),
                    row.stuckStates(),
                    ExploreReport.perSecond(outcome.distinctStates(), row),
                    ExploreReport.perSecond(outcome.transitions(), row),
                    row.peakBytes() / Math.max(1, outcome.distinctStates()),
                    formatCollisionOdds(outcome.collisionOdds()));
        }
        return table.lines(Colours.PLAIN);
    }

    private List<String> neverReachedTable() {
        Table table =
                new Table("not reached in", ">operations", ">arguments", ">preconditions", ">races", ">rejections");
        for (ExplorationResult row : report.searches()) {
            table.row(
                    row.settings().preset().name(),
                    row.operationsNeverTaken().size(),
                    row.argumentsNeverTaken().size(),
                    row.preconditionsNeverMet().size(),
                    row.racesNeverReached().size(),
                    row.rejectionsNeverGiven().size());
        }
        return table.lines(Colours.PLAIN);
    }

    private String argumentsNeverTaken() {
        String neverTaken = report.searches().stream()
                .filter(row -> !row.argumentsNeverTaken().isEmpty())
                .map(row -> row.settings().preset().name() + ": " + String.join(", ", row.argumentsNeverTaken()))
                .collect(Collectors.joining("; "));
        return neverTaken.isEmpty() ? "none" : neverTaken;
    }

    private static String formatCollisionOdds(double collision) {
        // The odds are 0 if the search keeps whole states instead of their hashes.
        return collision == 0 ? "exact" : String.format(Locale.ROOT, "%.0e", collision);
    }
}
