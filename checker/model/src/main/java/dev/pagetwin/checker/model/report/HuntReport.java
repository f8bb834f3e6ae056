package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.report.Colours;
import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.report.Table;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Hunted;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcome of {@code pagetwin hunt}, as text and as JSON. That command tests the checker itself: for each seeded
 * (deliberately planted) bug, it runs random tests until the bug shows, and shrinks the failing run.
 *
 * @param seed the random seed
 * @param rows one row per bug, in search order
 * @param bugsNotSearched the bugs not searched because of an interrupt
 */
public record HuntReport(long seed, List<Row> rows, List<String> bugsNotSearched) {
    /**
     * The result for one bug.
     *
     * @param search the result of the search; its counterexample is null if the bug was not found
     * @param fileStatus remarks about the bug's counterexample file; empty unless it was found and a file was requested
     * @param nanos the time spent searching and shrinking
     */
    public record Row(SeededBugSearch.SearchedBug search, String fileStatus, long nanos) {}

    /** Whether every bug was found. */
    public boolean foundAllBugs() {
        return bugsNotSearched.isEmpty()
                && rows.stream().allMatch(row -> row.search().counterexample() != null);
    }

    private boolean hasFiles() {
        return rows.stream().anyMatch(row -> !row.fileStatus().isEmpty());
    }

    /**
     * A table with a row for each bug. Three columns give the length of a failing run: as it was "found", after it was
     * "shrunk", and the "shortest" that is known. The column "breaks" names the invariant or rule that the bug breaks.
     */
    public List<String> lines() {
        // The last column has a heading only if files were requested. A heading with ">" is aligned to the right.
        String fileHeading = hasFiles() ? "file" : "";
        Table table =
                new Table("bug", ">steps run", ">seconds", ">found", ">shrunk", ">shortest", "breaks", fileHeading);
        for (Row row : rows) {
            SeededBug bug = row.search().bug();
            Counterexample cex = row.search().counterexample();
            table.row(
                    bug.id(),
                    row.search().stepsSearched(),
                    String.format(Locale.ROOT, "%.1f", row.nanos() / 1e9),
                    cex == null ? "-" : (Object) lengthBeforeShrinking(cex),
                    cex == null ? "-" : (Object) cex.steps().size(),
                    bug.shortest(),
                    cex == null ? "not found" : bug.property(),
                    row.fileStatus());
        }
        List<String> lines = new ArrayList<>(table.lines(Colours.PLAIN));
        // A bug that leaks information could be a security hole, so the report adds a notice about disclosing it.
        boolean leaksInformation = rows.stream()
                .map(row -> row.search().counterexample())
                .anyMatch(cex -> cex != null && cex.divergence().leaksInformation());
        if (leaksInformation) {
            lines.add("");
            lines.addAll(Wrap.words("", Divergence.DISCLOSURE_NOTICE));
        }
        return lines;
    }

    /** The summary line. */
    public VerdictLine verdictLine() {
        // The verdict is a pass if all bugs were found, and otherwise inconclusive.
        Hunted evidence = new Hunted("all bugs", foundAllBugs(), conclusion());
        return new VerdictLine(RunResult.verdictOf(List.of(ModelVerdicts.judge(evidence))), conclusion());
    }

    /** The reason for the verdict. */
    public String conclusion() {
        long found = rows.stream()
                .filter(row -> row.search().counterexample() != null)
                .count();

        String bugCount = Phrases.count(rows.size() + bugsNotSearched.size(), "bug");
        String interruption =
                bugsNotSearched.isEmpty() ? "" : ", interrupted before " + Phrases.count(bugsNotSearched.size(), "bug");
        return found + " of " + bugCount + " found" + interruption;
    }

    private static int lengthBeforeShrinking(Counterexample cex) {
        Integer earlierLength = cex.minimal().from();
        return earlierLength == null ? cex.steps().size() : earlierLength;
    }

    /** The report as JSON. */
    public Record json() {
        Map<String, Double> seconds = new LinkedHashMap<>();
        rows.forEach(row -> seconds.put(row.search().bug().id(), Json.seconds(row.nanos())));
        return new Document(
                "hunt",
                foundAllBugs() ? "pass" : "inconclusive",
                seed,
                bugsNotSearched,
                rows.stream().map(BugJson::of).toList(),
                new Timing(Json.seconds(rows.stream().mapToLong(Row::nanos).sum()), seconds));
    }

    /**
     * The JSON report. The components of this record and of the records below become the JSON keys.
     *
     * @param left the bugs that were not searched because of an interrupt
     */
    private record Document(
            String command, String verdict, long seed, List<String> left, List<BugJson> bugs, Timing timing) {}

    /** The seconds spent in all, and on each bug. */
    private record Timing(double seconds, Map<String, Double> bugs) {}

    /**
     * The result for one bug.
     *
     * @param breaks the invariant or rule that the bug must break, or {@code Agreement} if any failure counts
     * @param preset the name of the machine configuration in which a search finds the bug
     * @param steps the number of random steps that were run
     * @param shortest the length of the shortest known counterexample
     * @param before the length of the failing run before shrinking; null if the bug was not found
     * @param after its length after shrinking
     */
    private record BugJson(
            String bug,
            String breaks,
            String preset,
            boolean found,
            long steps,
            int shortest,
            String file,
            @Json.OmitNull @Nullable Integer before,
            @Json.OmitNull @Nullable Integer after,
            @Nullable CexJson counterexample) {
        static BugJson of(Row row) {
            SeededBug bug = row.search().bug();
            Counterexample cex = row.search().counterexample();
            return new BugJson(
                    bug.id(),
                    bug.property(),
                    bug.preset(),
                    cex != null,
                    row.search().stepsSearched(),
                    bug.shortest(),
                    row.fileStatus(),
                    cex == null ? null : HuntReport.lengthBeforeShrinking(cex),
                    cex == null ? null : cex.steps().size(),
                    cex == null ? null : CexJson.of(cex));
        }
    }
}
