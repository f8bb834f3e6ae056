package dev.pagetwin.checker.reviews.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.reviews.policy.PolicyComparison;
import dev.pagetwin.checker.reviews.policy.PolicyMeasurement;
import dev.pagetwin.checker.reviews.policy.Workload;
import dev.pagetwin.checker.reviews.policy.WorkloadSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Formats a comparison of page allocation policies, as text and as JSON. The policies are proposals for dynamic tag
 * storage, where <em>tag storage</em> (the memory for MTE tags) may hold data pages while no tags need it. A
 * <em>policy</em> decides which frame each new page gets. Each policy is run on each <em>workload</em>, a simulated mix
 * of programs.
 *
 * <p>The text has an introduction, a table for each workload with a row for each policy, a legend and a summary line. A
 * run passes if the implementation has matched the specification throughout. The tables show only the runs that pass.
 */
public record PoliciesReport(PolicyComparison comparison) {
    /** The overall result. A failure does not count if its policy is expected to violate the specification. */
    public Verdict verdict() {
        boolean interrupted = !comparison.isComplete();
        boolean foundBug = !comparison.passed();
        // Only a search can be incomplete, and a simulation does not search.
        return ReviewVerdicts.ofReview(interrupted, foundBug, /* complete= */ true);
    }

    /** Describes the machine and the programs. */
    public List<String> introduction() {
        return Wrap.words(/* prefix= */ "", modelDescription());
    }

    /** The table of one workload. */
    public List<String> workloadLines(Workload workload, Colours colours) {
        List<String> lines = new ArrayList<>(List.of(""));
        Wrap.words(/* prefix= */ "", workload.text() + ": " + workload.description())
                .forEach(line -> lines.add(colours.strong(line)));
        lines.addAll(table(workload).lines(colours));
        // The table leaves out the runs that do not pass, so say below it why each has failed.
        for (PolicyMeasurement row : comparison.rows(workload)) {
            if (!row.passed()) {
                lines.addAll(Wrap.words(/* prefix= */ "", row.policy() + ": " + verdictText(row)));
            }
        }
        return lines;
    }

    /** Explains the columns and the policies. */
    public List<String> legend(Colours colours) {
        List<String> lines = new ArrayList<>(List.of(""));
        lines.addAll(Wrap.words(/* prefix= */ "", COLUMN_LEGEND));
        lines.add("");
        Table policies = new Table("policy", "description");
        // Every workload has a row for each policy, so the rows of any one workload list all policies.
        comparison.rows(Workload.SERVICES).forEach(row -> policies.row(row.policy(), row.description()));
        lines.addAll(policies.lines(colours));
        return lines;
    }

    /**
     * The printed explanation of the columns. "Kept" is tag storage that is idle, and yet unavailable for data. To
     * "claim a block" is to migrate the data out of a piece of tag storage, and reserve that piece for tags.
     */
    private static final String COLUMN_LEGEND =
            "idle: the share of tag storage, over all steps, that holds neither tags nor data. kept: the part unavailable "
                    + "for data. moved: data pages moved for each page that became tagged, out of tag "
                    + "storage or to where there is some. failed: allocations for tagged and untagged VMAs that got "
                    + "no frame, of all. looked: the most free frames that one allocation looked "
                    + "at. tries: the most tries to claim one block in one fault; - is none. waits: faults that found "
                    + "no tag storage for a page; those that ended in a signal.";

    /**
     * Describes the machine and the programs. The text begins, for example: "128 data pages, 16 pages of tag storage in
     * blocks of 1, each page with the tags of 8".
     */
    String modelDescription() {
        WorkloadSize size = comparison.size();
        return String.format(
                Locale.ROOT,
                "%s, %s of tag storage in blocks of %d, each page with the tags of %d; a quarter of the data pages is "
                        + "ordinary CMA. %d programs first populate their memory; then %s, at each of "
                        + "which one of them writes to a page, frees one, pins one, or exits and is replaced "
                        + "by another. All pages are of order 0 and movable; nothing is shared, swapped or reclaimed. "
                        + "Seed %d.",
                Phrases.count(size.dataPages(), "data page"),
                Phrases.count(size.tagPages(), "page"),
                size.pagesPerBlock(),
                size.ratio(),
                WorkloadSize.PROGRAMS,
                Phrases.count(size.ticks(), "tick"),
                comparison.seed());
    }

    private Table table(Workload workload) {
        // A leading ">" aligns a column right.
        Table table = new Table(
                "policy",
                ">idle",
                ">kept",
                ">moved",
                ">failed tagged",
                ">failed other",
                ">looked",
                ">tries",
                ">waits",
                ">signals");
        for (PolicyMeasurement row : comparison.rows(workload)) {
            if (row.passed()) {
                table.row(
                        row.policy(),
                        percent(row.idleFraction()),
                        percent(row.unavailableFraction()),
                        String.format(Locale.ROOT, "%.2f", row.migrationsPerTaggedPage()),
                        row.failedTaggedAllocations() + "/" + row.taggedAllocations(),
                        row.failedUntaggedAllocations() + "/" + row.untaggedAllocations(),
                        row.maxFramesScanned(),
                        numberOrDash(row.maxClaimAttempts()),
                        row.storageFaults(),
                        row.signals());
            }
        }
        return table;
    }

    private static Object numberOrDash(int number) {
        return number == 0 ? "-" : Integer.valueOf(number);
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f%%", 100 * share);
    }

    /** "PASS", or how the implementation has differed from the specification, and at which step. */
    static String verdictText(PolicyMeasurement row) {
        Divergence divergence = row.divergence();
        return divergence == null ? "PASS" : divergence.summary() + ", at " + row.divergingStep();
    }

    /** The summary line. */
    public String sentence() {
        List<PolicyMeasurement> rows = comparison.rows();
        String failedRuns = rows.stream()
                .filter(row -> !row.passed())
                .map(row -> row.policy() + " in " + row.workload().text())
                .collect(Collectors.joining(", "));
        long passedRuns = rows.stream().filter(PolicyMeasurement::passed).count();
        return String.format(
                Locale.ROOT,
                "%s%d of %d runs pass, in %,d verified steps; %s",
                comparison.isComplete() ? "" : "interrupted: ",
                passedRuns,
                rows.size(),
                comparison.steps(),
                failedRuns.isEmpty() ? "none failed" : "failed: " + failedRuns);
    }

    /** The report as JSON. */
    public Record json() {
        return PoliciesJson.document(this);
    }
}
