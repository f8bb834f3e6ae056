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
 * Tells which changed lines of one hunk of a patch series ran in the tests.
 *
 * <p>Deleted lines can only run on the unpatched kernel, so {@link DeletedLines} measures and adds them later. Until
 * then, a hunk that only deletes has a single line, which represents the code around the deletion.
 *
 * @param lines the added lines, followed by the deleted lines; empty if the hunk changes no executable code
 * @param onlyDeletes whether the hunk only deletes code; also true for a hunk of Rust or of a device tree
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

    /** Returns a copy with the deleted lines added. If the hunk only deletes, they replace its single line. */
    HunkCoverage withDeleted(List<ChangedLine> deleted) {
        if (deleted.isEmpty()) {
            return this;
        }
        List<ChangedLine> combined = new ArrayList<>(onlyDeletes ? List.of() : lines);
        combined.addAll(deleted);
        return new HunkCoverage(file, hunk, combined, onlyDeletes);
    }

    /**
     * Returns the patches that may have made the lines of this hunk that ran. Patches are numbered from 1. A line that
     * the compiler has merged into nearby code ({@link Status#FOLDED}) may have run, so it is included.
     */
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

    /** The hunk's lines, such as {@code mm/memory.c:10-12}. */
    public String location() {
        return file.path() + ":" + line() + (hunk.newCount() > 1 ? "-" + hunk.newLast() : "");
    }

    /** The coverage in words, such as {@code 2 of 3 lines ran}. */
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
        // No line ran. The statuses sort from worst to best.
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
