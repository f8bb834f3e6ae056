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
 * The outcome of {@code hunt}, as text and as JSON.
 *
 * @param bugsNotSearched the bugs not searched because of an interrupt
 */
public record HuntReport(long seed, List<Row> rows, List<String> bugsNotSearched) {
    /**
     * {@code fileStatus} is empty unless the bug was found and a file was requested. {@code nanos} includes the
     * shrinking.
     */
    public record Row(SeededBugSearch.SearchedBug search, String fileStatus, long nanos) {}

    public boolean foundAllBugs() {
        return bugsNotSearched.isEmpty()
                && rows.stream().allMatch(row -> row.search().counterexample() != null);
    }

    private boolean hasFiles() {
        return rows.stream().anyMatch(row -> !row.fileStatus().isEmpty());
    }

    public List<String> lines() {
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

    public VerdictLine verdictLine() {
        Hunted evidence = new Hunted("all bugs", foundAllBugs(), conclusion());
        return new VerdictLine(RunResult.verdictOf(List.of(ModelVerdicts.judge(evidence))), conclusion());
    }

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
     * The components of these records become the JSON keys. {@code left} are the bugs that an interrupt has left out.
     */
    private record Document(
            String command, String verdict, long seed, List<String> left, List<BugJson> bugs, Timing timing) {}

    private record Timing(double seconds, Map<String, Double> bugs) {}

    /**
     * {@code before} and {@code after} are the lengths around shrinking, and {@code shortest} that of the shortest
     * known run.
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
