package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.patch.Series;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Which changed lines of one hunk ran. Until {@link DeletedLines} adds the deleted lines, a hunk that only deletes has
 * a single line, for the code around the deletion.
 *
 * @param lines the added lines, then the deleted ones; empty if no executable code changes
 * @param onlyDeletes also true for a hunk of Rust or of a device tree
 */
public record HunkCoverage(Series.FileChange file, Series.Hunk hunk, List<ChangedLine> lines, boolean onlyDeletes) {
    HunkCoverage mapLines(UnaryOperator<ChangedLine> change) {
        return new HunkCoverage(file, hunk, lines.stream().map(change).toList(), onlyDeletes);
    }

    HunkCoverage without(Set<ChangedLine> dropped) {
        return new HunkCoverage(
                file,
                hunk,
                lines.stream().filter(line -> !dropped.contains(line)).toList(),
                onlyDeletes);
    }

    HunkCoverage withDeleted(List<ChangedLine> deleted) {
        if (deleted.isEmpty()) {
            return this;
        }
        List<ChangedLine> combined = new ArrayList<>(onlyDeletes ? List.of() : lines);
        combined.addAll(deleted);
        return new HunkCoverage(file, hunk, combined, onlyDeletes);
    }

    /** Patches are numbered from 1. A folded line may have run, so it is included. */
    public Set<Integer> patchesThatRan(Series series) {
        List<ChangedLine> ran = lines.stream()
                .filter(line -> line.ran() || line.status() == Status.FOLDED)
                .toList();
        List<Integer> addedLineNumbers = ran.stream()
                .filter(line -> !line.deleted())
                .map(ChangedLine::number)
                .toList();
        return ran.isEmpty() ? Set.of() : series.patchesThatMade(file, hunk, addedLineNumbers);
    }

    public int count(Status status) {
        return (int) lines.stream().filter(line -> line.status() == status).count();
    }

    /** The hunk's first line in the patched file; for a deletion, the line before. */
    public int line() {
        return Math.max(1, hunk.newStart());
    }

    public String location() {
        return file.path() + ":" + line() + (hunk.newCount() > 1 ? "-" + hunk.newLast() : "");
    }

    public String text() {
        if (lines.isEmpty()) {
            return "no executable code";
        }
        boolean onlySurroundingCode = onlyDeletes && !lines.get(0).deleted();
        if (count(Status.RAN) > 0) {
            long counted = lines.stream().filter(ChangedLine::isExpectedToRun).count();
            return onlySurroundingCode
                    ? "surrounding code ran"
                    : count(Status.RAN) + " of " + Phrases.count(counted, "line") + " ran";
        }
        // The statuses sort from worst to best.
        ChangedLine worst =
                lines.stream().min(Comparator.comparing(ChangedLine::status)).orElseThrow();
        return switch (worst.status()) {
            case NOT_BUILT, EXEMPT ->
                worst.status().text() + " (" + worst.reason().text() + ")";
            case FOLDED -> "folded: cannot tell whether it ran";
            case NEVER_RAN, RAN -> onlySurroundingCode ? "surrounding code never ran" : "never ran";
        };
    }
}
