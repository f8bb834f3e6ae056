package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunPage.CexLink;
import dev.pagetwin.checker.common.report.RunPage.Section;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.report.ExploreReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the HTML report of {@code explore}, the command that visits every reachable state of some <em>presets</em>
 * (machine sizes with sets of allowed operations). Each {@link ExplorationResult} is the search of one preset.
 *
 * <p>The report is a list of {@link Section}s. The arguments of a section are its title, a note, a chart, the column
 * headings of a table, and the table's rows. A heading that begins with {@code >} aligns its column to the right.
 */
public final class ExplorePage {
    private ExplorePage() {}

    /** Builds the report, with links to the pages of the counterexamples. Sections that depend on timing come last. */
    public static RunPage of(ExploreReport report, List<CexLink> cexLinks, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(statesSection(report));
        sections.add(depthsSection(report));
        Map<String, Long> timesTestedByProperty = report.coverage().preconditions();
        sections.add(SharedSections.propertiesSection(timesTestedByProperty));
        sections.add(operationsByPresetSection(report));
        SharedSections.addThroughputSection(sections, throughput, "new states per second");
        List<String> notes = new ArrayList<>(List.of(report.subject()));
        notes.addAll(report.allNotes());
        return new RunPage("explore", report.verdictLine(), notes, cexLinks, sections, report.json());
    }

    /**
     * The size of each preset's search. A <em>transition</em> is a step from one state to another. A state is
     * <em>stuck</em> if no operation changes anything in it.
     */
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
                "Log scale.",
                Plots.barChart("States of each preset", states),
                List.of("preset", ">states", ">transitions", ">depth", ">stuck", "result"),
                rows);
    }

    /** A curve for each preset. The depth of a state is the least number of steps that lead to it from boot. */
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

    /** A grid with a row for each preset and a column for each operation, and a table of each operation's total. */
    private static Section operationsByPresetSection(ExploreReport report) {
        // How often each operation ran, added up over all presets.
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

    /** How often an operation has run in a preset; {@code count} is null if the preset disables it. */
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
