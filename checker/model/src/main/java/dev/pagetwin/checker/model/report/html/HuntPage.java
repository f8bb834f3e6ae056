package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunHtml.Section;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.report.HuntReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The statistics on the index of {@code hunt}. */
public final class HuntPage {
    private static final double NANOS_PER_SECOND = 1e9;

    private HuntPage() {}

    public static RunHtml of(HuntReport report, Throughput throughput) {
        return new RunHtml.Statistics(List.of("seed " + report.seed()), () -> sections(report, throughput));
    }

    private static List<Section> sections(HuntReport report, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(lengthsSection(report));
        sections.add(stepsToDetectSection(report));
        SharedSections.addThroughputSection(sections, throughput, "steps per second");
        return sections;
    }

    private static Section lengthsSection(HuntReport report) {
        Map<String, Plots.BeforeAndAfter> pairs = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        for (HuntReport.Row row : report.rows()) {
            SeededBugSearch.SearchedBug search = row.search();
            SeededBug bug = search.bug();
            // The counterexample is null if the search has not found the bug.
            Counterexample cex = search.counterexample();
            String foundBy = cex == null ? "not found" : "random search, seed " + report.seed();
            long length = cex == null ? 0 : cex.steps().size();
            long lengthBeforeShrinking = search.stepsBeforeShrinking().size();
            if (cex != null) {
                pairs.put(bug.id(), new Plots.BeforeAndAfter(lengthBeforeShrinking, length));
            }
            rows.add(List.of(
                    bug.id(),
                    foundBy,
                    Plots.withCommas(search.stepsSearched()),
                    String.format(Locale.ROOT, "%.1f", row.nanos() / NANOS_PER_SECOND),
                    cex == null ? "-" : String.valueOf(lengthBeforeShrinking),
                    cex == null ? "-" : String.valueOf(length),
                    String.valueOf(bug.shortest()),
                    bug.property()));
        }
        return new Section(
                "Seeded bugs, before and after shrinking",
                "Outline: original length. Bar: length after shrinking. Log scale.",
                Plots.beforeAndAfterChart("Run lengths before and after shrinking", pairs),
                List.of("bug", "found by", ">steps run", ">seconds", ">found", ">length", ">shortest", "must break"),
                rows);
    }

    private static Section stepsToDetectSection(HuntReport report) {
        Map<String, Long> steps = new LinkedHashMap<>();
        report.rows()
                .forEach(row -> steps.put(row.search().bug().id(), row.search().stepsSearched()));
        return new Section(
                "Steps until found",
                "Random steps taken (log scale).",
                Plots.barChart("Random steps taken until each bug was found", steps),
                SharedSections.NO_HEADINGS,
                SharedSections.NO_ROWS);
    }
}
