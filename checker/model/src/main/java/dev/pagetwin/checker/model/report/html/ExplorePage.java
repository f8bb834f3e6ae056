package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunHtml.Section;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.report.ExploreReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The statistics on the index of {@code explore}. */
public final class ExplorePage {
    private ExplorePage() {}

    public static RunHtml of(ExploreReport report, Throughput throughput) {
        List<String> notes = new ArrayList<>(List.of(report.subject()));
        notes.addAll(report.allNotes());
        notes.addAll(report.traceOfSpecification());
        return new RunHtml.Statistics(notes, () -> sections(report, throughput));
    }

    /** Sections that depend on timing come last. */
    private static List<Section> sections(ExploreReport report, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(statesSection(report));
        sections.add(depthsSection(report));
        // The counts leave out a failing step, so they may say "never" of the very property that it breaks.
        if (report.searches().stream().allMatch(search -> search.failingSteps() == null)) {
            sections.add(SharedSections.propertiesSection(report.coverage().preconditions(), "in all searches"));
            sections.add(operationsByPresetSection(report));
        }
        SharedSections.addThroughputSection(sections, throughput, "new states per second");
        return sections;
    }

    private static Section statesSection(ExploreReport report) {
        Map<String, Long> states = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        for (ExplorationResult search : report.searches()) {
            String name = presetName(search);
            long distinctStates = search.outcome().distinctStates();
            states.put(name, distinctStates);
            rows.add(List.of(
                    name,
                    Plots.withCommas(distinctStates),
                    Plots.withCommas(search.outcome().transitions()),
                    String.valueOf(search.depth()),
                    String.valueOf(search.stuckStates()),
                    report.describeOutcome(search)));
        }
        return new Section(
                "States",
                "Those visited until the search ended (log scale).",
                Plots.barChart("States of each preset", states),
                List.of("preset", ">states", ">transitions", ">depth", ">stuck", "result"),
                rows);
    }

    private static Section depthsSection(ExploreReport report) {
        Map<String, List<Point>> curves = new LinkedHashMap<>();
        for (ExplorationResult search : report.searches()) {
            List<Point> points = new ArrayList<>();
            List<Long> newStatesByDepth = search.outcome().newStatesByDepth();
            for (int depth = 0; depth < newStatesByDepth.size(); depth++) {
                points.add(new Point(depth, newStatesByDepth.get(depth)));
            }
            curves.put(presetName(search), points);
        }
        return new Section(
                "New states at each depth",
                SharedSections.NO_NOTE,
                Plots.lineChart("New states at each depth", "depth", "new states", curves),
                SharedSections.NO_HEADINGS,
                SharedSections.NO_ROWS);
    }

    private static Section operationsByPresetSection(ExploreReport report) {
        Map<String, Long> totals = new TreeMap<>();
        for (ExplorationResult search : report.searches()) {
            search.countsByOperation().forEach((name, count) -> totals.merge(name, count, Long::sum));
        }
        List<String> presets =
                report.searches().stream().map(ExplorePage::presetName).toList();
        List<List<Plots.Cell>> cells = new ArrayList<>();
        for (ExplorationResult search : report.searches()) {
            List<Plots.Cell> cellsOfPreset = new ArrayList<>();
            for (String op : totals.keySet()) {
                Long count = search.countsByOperation().get(op);
                cellsOfPreset.add(operationCell(presetName(search), op, count));
            }
            cells.add(cellsOfPreset);
        }
        return new Section(
                "Operations in each preset",
                "A column for each operation in the order of the table. Filled: taken; !: enabled but never taken; "
                        + "-: disabled.",
                Plots.grid("Operations taken in each preset", presets, totals.size(), cells),
                List.of("operation", ">taken"),
                SharedSections.tableRows(totals));
    }

    /** {@code count} is null if the preset disables the operation. */
    private static Plots.Cell operationCell(String preset, String op, @Nullable Long count) {
        String label = op + " in " + preset + ": ";
        if (count == null) {
            return Plots.Cell.impossible(label + "disabled");
        }
        return count == 0
                ? Plots.Cell.missed(label + "never taken")
                : Plots.Cell.hit(label + Plots.withCommas(count) + " times");
    }

    private static String presetName(ExplorationResult search) {
        return search.settings().preset().name();
    }
}
