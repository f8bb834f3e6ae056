package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunPage.Found;
import dev.pagetwin.checker.common.report.RunPage.Section;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.report.CheckJson;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.HuntReport;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
import dev.pagetwin.checker.model.twin.coverage.ImpossibleRaces;
import dev.pagetwin.checker.model.twin.coverage.InFlight;
import dev.pagetwin.checker.model.twin.coverage.RaceCoverage;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds the HTML reports of {@code hunt}, {@code check} and {@code explore}. A report is a list of {@link Section}s,
 * each with a title, a note, a chart, and the headings and rows of a table. Any part but the title may be empty. A
 * heading that begins with {@code >} aligns its column to the right.
 *
 * <p>A <em>preset</em> is a machine size with a set of allowed operations. A <em>property</em> is a rule that the
 * checker verifies. It is only tested in the states or steps that meet its <em>precondition</em>. {@code Plots.grouped}
 * formats a number with thousands separators.
 *
 * <p>In each {@code of} method, {@code found} holds the links to the pages of the run's counterexamples. Sections that
 * depend on timing come last.
 */
public final class RunPages {
    // The values for the parts that a section does not have.
    private static final String NO_NOTE = "";
    private static final String NO_CHART = "";
    private static final List<String> NO_HEADINGS = List.of();
    private static final List<List<String>> NO_ROWS = List.of();

    private static final double NANOS_PER_SECOND = 1e9;

    private RunPages() {}

    // ---- hunt

    /** The HTML report of a search for seeded (deliberately planted) bugs. */
    public static RunPage of(HuntReport report, List<Found> found, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(lengthsSection(report));
        sections.add(stepsToDetectSection(report));
        addThroughputSection(sections, throughput, "steps per second");
        return new RunPage(
                "hunt", report.verdictLine(), List.of("seed " + report.seed()), found, sections, report.json());
    }

    /** For each seeded bug, the length of its failing run before and after shrinking. */
    private static Section lengthsSection(HuntReport report) {
        Map<String, Plots.BeforeAndAfter> pairs = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        for (HuntReport.Row row : report.rows()) {
            Hunt.Detected search = row.caught();
            SeededBug bug = search.bug();
            // The counterexample is null if the search has not found the bug.
            Counterexample cex = search.counterexample();
            String foundBy = cex == null ? "not found" : "random search, seed " + report.seed();
            long length = cex == null ? 0 : cex.steps().size();
            long lengthBeforeShrinking = search.found().size();
            if (cex != null) {
                pairs.put(bug.id(), new Plots.BeforeAndAfter(lengthBeforeShrinking, length));
            }
            rows.add(List.of(
                    bug.id(),
                    foundBy,
                    Plots.grouped(search.steps()),
                    String.format(Locale.ROOT, "%.1f", row.nanos() / NANOS_PER_SECOND),
                    cex == null ? "-" : String.valueOf(lengthBeforeShrinking),
                    cex == null ? "-" : String.valueOf(length),
                    String.valueOf(bug.shortest()),
                    bug.property()));
        }
        return new Section(
                "Seeded bugs, before and after shrinking",
                "Outline: original length. Bar: length after shrinking. Log scale.",
                Plots.pairs("Run lengths before and after shrinking", pairs),
                List.of("bug", "found by", ">steps run", ">seconds", ">found", ">length", ">shortest", "must break"),
                rows);
    }

    private static Section stepsToDetectSection(HuntReport report) {
        Map<String, Long> steps = new LinkedHashMap<>();
        report.rows()
                .forEach(row -> steps.put(row.caught().bug().id(), row.caught().steps()));
        return new Section(
                "Steps until found",
                "Random steps taken (log scale).",
                Plots.bars("Random steps taken until each bug was found", steps),
                NO_HEADINGS,
                NO_ROWS);
    }

    // ---- check

    /** The HTML report of {@code check}. */
    public static RunPage of(CheckReport report, List<Found> found, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(propertiesSection(report.coverage().preconditions()));
        sections.add(operationsSection(report.coverage()));
        sections.add(racesSection(report.coverage().races()));
        sections.add(replaySection(report));
        sections.add(presetsSection(report));
        addThroughputSection(sections, throughput, "steps per second");

        List<String> notes = new ArrayList<>();
        notes.add("design " + report.design() + ", seed " + report.seed() + ", " + report.limit());
        report.inventory().forEach((part, covered) -> notes.add(part + ": " + covered));
        notes.addAll(report.notes());
        return new RunPage("check", report.verdictLine(), notes, found, sections, CheckJson.of(report));
    }

    private static Section propertiesSection(Map<String, Long> preconditions) {
        return new Section(
                "Properties reached",
                "How often the precondition of each was met (log scale).",
                Plots.bars("How often the precondition of each property was met", preconditions),
                List.of("property", ">precondition met"),
                tableRows(preconditions));
    }

    private static List<List<String>> tableRows(Map<String, Long> values) {
        return values.entrySet().stream()
                .map(entry -> List.of(entry.getKey(), Plots.grouped(entry.getValue())))
                .toList();
    }

    private static Section operationsSection(Coverage coverage) {
        // The chart counts the steps that succeeded (taken) or returned an error (failed), but not the rejected steps.
        Map<String, Long> timesRun = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        Ops.KINDS.forEach(kind -> {
            Coverage.Counts counts = coverage.operations().getOrDefault(kind.name(), new Coverage.Counts());
            timesRun.put(kind.name(), counts.taken() + counts.failed());
            rows.add(List.of(
                    kind.name(),
                    Plots.grouped(counts.taken()),
                    Plots.grouped(counts.failed()),
                    Plots.grouped(counts.rejections())));
        });
        return new Section(
                "Operations",
                "How often each happened (log scale).",
                Plots.bars("How often each operation happened", timesRun),
                List.of("operation", ">taken", ">failed", ">rejected"),
                rows);
    }

    /**
     * A grid with a cell for each <em>race</em>: an operation that runs while an activity, such as a page's writeback,
     * is in progress. {@link InFlight#ALL} lists the activities. The table lists the possible races that never
     * occurred.
     */
    private static Section racesSection(RaceCoverage races) {
        List<String> activityNames = InFlight.ALL.stream().map(InFlight::name).toList();
        List<List<Plots.Cell>> cells = new ArrayList<>();
        List<List<String>> missed = new ArrayList<>();
        for (int activity = 0; activity < activityNames.size(); activity++) {
            List<Plots.Cell> row = new ArrayList<>();
            for (int operation = 0; operation < Ops.KINDS.size(); operation++) {
                RaceCoverage.Race race = new RaceCoverage.Race(InFlight.ALL.get(activity), Ops.KINDS.get(operation));
                long count = races.taken(activity, operation);
                // This is null if the race can occur.
                String whyImpossible = ImpossibleRaces.why(race);
                if (count > 0) {
                    row.add(Plots.Cell.hit(race + ": " + Plots.grouped(count) + " times"));
                } else if (whyImpossible == null) {
                    row.add(Plots.Cell.missed(race + ": not reached"));
                    missed.add(List.of(
                            activityNames.get(activity),
                            Ops.KINDS.get(operation).name()));
                } else {
                    row.add(Plots.Cell.impossible(race + ": impossible: " + whyImpossible));
                }
            }
            cells.add(row);
        }
        return new Section(
                "Race coverage",
                "A row for each activity in progress, a column for each operation in the order of the table above. Filled: "
                        + "taken; !: not reached; -: known to be impossible.",
                Plots.grid("Race coverage", activityNames, Ops.KINDS.size(), cells),
                List.of("in flight", "operation not taken, though possible"),
                missed);
    }

    /**
     * The section on the replayed counterexamples. If the user has chosen a design, it lists the counterexamples that
     * the design fails. Otherwise it says which seeded bugs were reproduced.
     */
    private static Section replaySection(CheckReport report) {
        boolean checksChosenDesign = report.replayed().onTarget();
        if (checksChosenDesign) {
            List<List<String>> failures = report.replayed().findings().stream()
                    .map(line -> List.of(line))
                    .toList();
            return new Section(
                    "Replayed counterexamples",
                    report.replayed().countsAndReasons() + ".",
                    NO_CHART,
                    List.of("failure"),
                    failures);
        }
        List<List<String>> rows = new ArrayList<>();
        report.replayed().bugs().forEach((bug, caught) -> rows.add(List.of(bug, caught ? "caught" : "not caught")));
        int filesAsExpected = report.replayed().held();
        String note = filesAsExpected + " of " + report.replayed().files()
                + " committed counterexamples gave the expected result.";
        return new Section(
                "Seeded bugs caught by committed counterexamples", note, NO_CHART, List.of("bug", "by its file"), rows);
    }

    private static Section presetsSection(CheckReport report) {
        List<List<String>> rows = report.presets().stream()
                .map(row -> List.of(
                        row.preset(),
                        Plots.grouped(row.steps()),
                        Plots.grouped(row.runs()),
                        Plots.grouped(row.perSecond())))
                .toList();
        return new Section(
                "Presets", NO_NOTE, NO_CHART, List.of("preset", ">steps", ">runs", ">steps per second"), rows);
    }

    // ---- explore

    /** The HTML report of {@code explore}. */
    public static RunPage of(ExploreReport report, List<Found> found, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(statesSection(report));
        sections.add(depthsSection(report));
        sections.add(propertiesSection(report.preconditions()));
        sections.add(operationsByPresetSection(report));
        addThroughputSection(sections, throughput, "new states per second");
        List<String> notes = new ArrayList<>(List.of(report.subject()));
        notes.addAll(report.allNotes());
        return new RunPage("explore", report.verdictLine(), notes, found, sections, report.json());
    }

    /** The size of each preset's search. A state is <em>stuck</em> if no operation changes anything in it. */
    private static Section statesSection(ExploreReport report) {
        Map<String, Long> states = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        for (ExplorationResult row : report.rows()) {
            String name = row.question().preset().name();
            long distinctStates = row.outcome().distinct();
            states.put(name, distinctStates);
            rows.add(List.of(
                    name,
                    Plots.grouped(distinctStates),
                    Plots.grouped(row.outcome().transitions()),
                    String.valueOf(row.depth()),
                    String.valueOf(row.stuck()),
                    report.outcome(row)));
        }
        return new Section(
                "States",
                "Log scale.",
                Plots.bars("States of each preset", states),
                List.of("preset", ">states", ">transitions", ">depth", ">stuck", "result"),
                rows);
    }

    private static Section depthsSection(ExploreReport report) {
        Map<String, List<Point>> curves = new LinkedHashMap<>();
        for (ExplorationResult row : report.rows()) {
            List<Point> points = new ArrayList<>();
            List<Long> newStatesByDepth = row.outcome().levels();
            for (int depth = 0; depth < newStatesByDepth.size(); depth++) {
                points.add(new Point(depth, newStatesByDepth.get(depth)));
            }
            curves.put(row.question().preset().name(), points);
        }
        return new Section(
                "New states at each depth",
                NO_NOTE,
                Plots.curves("New states at each depth", "depth", "new states", curves),
                NO_HEADINGS,
                NO_ROWS);
    }

    private static Section operationsByPresetSection(ExploreReport report) {
        // Each preset's taken() maps an operation to how often it ran. Add these counts up over all presets.
        Map<String, Long> totals = new TreeMap<>();
        report.rows().forEach(row -> row.taken().forEach((name, count) -> totals.merge(name, count, Long::sum)));
        List<String> presets = report.rows().stream()
                .map(row -> row.question().preset().name())
                .toList();
        List<List<Plots.Cell>> cells = new ArrayList<>();
        for (ExplorationResult row : report.rows()) {
            List<Plots.Cell> line = new ArrayList<>();
            for (String op : totals.keySet()) {
                line.add(operationCell(
                        row.question().preset().name(), op, row.taken().get(op)));
            }
            cells.add(line);
        }
        return new Section(
                "Operations in each preset",
                "A column for each operation in the order of the table. Filled: taken; !: enabled but never taken; "
                        + "-: disabled.",
                Plots.grid("Operations taken in each preset", presets, totals.size(), cells),
                List.of("operation", ">taken"),
                tableRows(totals));
    }

    /** How often an operation has run in a preset; {@code count} is null if the preset disables it. */
    private static Plots.Cell operationCell(String preset, String op, @Nullable Long count) {
        String label = op + " in " + preset + ": ";
        if (count == null) {
            return Plots.Cell.impossible(label + "disabled");
        }
        return count == 0
                ? Plots.Cell.missed(label + "never taken")
                : Plots.Cell.hit(label + Plots.grouped(count) + " times");
    }

    // ---- shared

    /** Adds the chart of the search's speed over time, unless no speed was measured. */
    private static void addThroughputSection(List<Section> sections, Throughput throughput, String unit) {
        Map<String, List<Point>> rates = throughput.rates();
        if (!rates.isEmpty()) {
            sections.add(new Section(
                    "Throughput over time",
                    "Timing varies between runs. With --steps, everything else is reproducible.",
                    Plots.curves("Throughput over time", "seconds", unit, rates),
                    NO_HEADINGS,
                    NO_ROWS));
        }
    }
}
