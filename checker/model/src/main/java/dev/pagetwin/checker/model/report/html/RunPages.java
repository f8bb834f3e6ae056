package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunPage.Found;
import dev.pagetwin.checker.common.report.RunPage.Section;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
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

/** Builds the HTML report of each command. Timing-dependent sections come last. */
public final class RunPages {
    private RunPages() {}

    // ---- hunt

    /** The HTML report of a search for seeded bugs. */
    public static RunPage of(HuntReport report, List<Found> found, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(lengths(report));
        sections.add(stepsToDetect(report));
        speed(sections, throughput, "steps per second");
        return new RunPage("hunt", report.sentence(), List.of("seed " + report.seed()), found, sections, report.json());
    }

    private static Section lengths(HuntReport report) {
        Map<String, long[]> pairs = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        for (HuntReport.Row row : report.rows()) {
            SeededBug bug = row.caught().bug();
            Counterexample cex = row.caught().counterexample();
            String foundBy = cex == null ? "not found" : "random search, seed " + report.seed();
            long length = cex == null ? 0 : cex.steps().size();
            long before = row.caught().found().size();
            if (cex != null) {
                pairs.put(bug.id(), new long[] {before, length});
            }
            rows.add(List.of(
                    bug.id(),
                    foundBy,
                    Plots.grouped(row.caught().steps()),
                    String.format(Locale.ROOT, "%.1f", row.nanos() / 1e9),
                    cex == null ? "-" : String.valueOf(before),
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

    private static Section stepsToDetect(HuntReport report) {
        Map<String, Long> steps = new LinkedHashMap<>();
        report.rows()
                .forEach(row -> steps.put(row.caught().bug().id(), row.caught().steps()));
        return new Section(
                "Steps until found",
                "Random steps taken (log scale).",
                Plots.bars("Random steps taken until each bug was found", steps),
                List.of(),
                List.of());
    }

    // ---- check

    /** The HTML report of {@code check}. */
    public static RunPage of(CheckReport report, List<Found> found, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(properties(report.coverage().preconditions()));
        sections.add(operations(report.coverage()));
        sections.add(races(report.coverage().races()));
        sections.add(caught(report));
        sections.add(presets(report));
        speed(sections, throughput, "steps per second");

        List<String> notes = new ArrayList<>();
        notes.add("design " + report.design() + ", seed " + report.seed() + ", " + report.limit());
        report.inventory().forEach((part, covered) -> notes.add(part + ": " + covered));
        notes.addAll(report.notes());
        return new RunPage("check", report.sentence(), notes, found, sections, CheckJson.of(report));
    }

    private static Section properties(Map<String, Long> preconditions) {
        return new Section(
                "Properties reached",
                "How often the precondition of each was met (log scale).",
                Plots.bars("How often the precondition of each property was met", preconditions),
                List.of("property", ">precondition met"),
                numbers(preconditions));
    }

    private static List<List<String>> numbers(Map<String, Long> values) {
        return values.entrySet().stream()
                .map(e -> List.of(e.getKey(), Plots.grouped(e.getValue())))
                .toList();
    }

    private static Section operations(Coverage coverage) {
        Map<String, Long> taken = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        Ops.KINDS.forEach(kind -> {
            Coverage.Counts counts = coverage.operations().getOrDefault(kind.name(), new Coverage.Counts());
            taken.put(kind.name(), counts.taken() + counts.failed());
            rows.add(List.of(
                    kind.name(),
                    Plots.grouped(counts.taken()),
                    Plots.grouped(counts.failed()),
                    Plots.grouped(counts.rejections())));
        });
        return new Section(
                "Operations",
                "How often each happened (log scale).",
                Plots.bars("How often each operation happened", taken),
                List.of("operation", ">taken", ">failed", ">rejected"),
                rows);
    }

    private static Section races(RaceCoverage races) {
        List<String> rows = InFlight.ALL.stream().map(InFlight::name).toList();
        List<List<Plots.Cell>> cells = new ArrayList<>();
        List<List<String>> missed = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            List<Plots.Cell> row = new ArrayList<>();
            for (int j = 0; j < Ops.KINDS.size(); j++) {
                RaceCoverage.Race race = new RaceCoverage.Race(InFlight.ALL.get(i), Ops.KINDS.get(j));
                long n = races.taken(i, j);
                String why = ImpossibleRaces.why(race);
                if (n > 0) {
                    row.add(new Plots.Cell("hit", "", race + ": " + Plots.grouped(n) + " times"));
                } else if (why == null) {
                    row.add(new Plots.Cell("miss", "!", race + ": not reached"));
                    missed.add(List.of(rows.get(i), Ops.KINDS.get(j).name()));
                } else {
                    row.add(new Plots.Cell("never", "-", race + ": impossible: " + why));
                }
            }
            cells.add(row);
        }
        List<String> columns = Ops.KINDS.stream().map(kind -> kind.name()).toList();
        return new Section(
                "Race coverage",
                "A row for each activity in progress, a column for each operation in the order of the table above. Filled: "
                        + "taken; !: not reached; -: known to be impossible.",
                Plots.grid("Race coverage", rows, columns, cells),
                List.of("in flight", "operation not taken, though possible"),
                missed);
    }

    private static Section caught(CheckReport report) {
        if (report.replayed().onTarget()) {
            List<List<String>> failures = report.replayed().findings().stream()
                    .map(line -> List.of(line))
                    .toList();
            return new Section(
                    "Replayed counterexamples",
                    report.replayed().countsAndReasons() + ".",
                    "",
                    List.of("failure"),
                    failures);
        }
        List<List<String>> rows = new ArrayList<>();
        report.replayed().bugs().forEach((bug, caught) -> rows.add(List.of(bug, caught ? "caught" : "not caught")));
        String note = report.replayed().held() + " of " + report.replayed().files()
                + " committed counterexamples gave the expected result.";
        return new Section(
                "Seeded bugs caught by committed counterexamples", note, "", List.of("bug", "by its file"), rows);
    }

    private static Section presets(CheckReport report) {
        List<List<String>> rows = report.presets().stream()
                .map(row -> List.of(
                        row.preset(),
                        Plots.grouped(row.steps()),
                        Plots.grouped(row.runs()),
                        Plots.grouped(row.perSecond())))
                .toList();
        return new Section("Presets", "", "", List.of("preset", ">steps", ">runs", ">steps per second"), rows);
    }

    // ---- explore

    /** The HTML report of {@code explore}. */
    public static RunPage of(ExploreReport report, List<Found> found, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(explored(report));
        sections.add(levels(report));
        sections.add(properties(report.preconditions()));
        sections.add(operationCounts(report));
        speed(sections, throughput, "new states per second");
        List<String> notes = new ArrayList<>(List.of(report.subject()));
        notes.addAll(report.allNotes());
        return new RunPage("explore", report.sentence(), notes, found, sections, report.json());
    }

    private static Section explored(ExploreReport report) {
        Map<String, Long> states = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        for (ExplorationResult row : report.rows()) {
            String name = row.question().preset().name();
            states.put(name, row.outcome().distinct());
            rows.add(List.of(
                    name,
                    Plots.grouped(row.outcome().distinct()),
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

    private static Section levels(ExploreReport report) {
        Map<String, List<double[]>> curves = new LinkedHashMap<>();
        for (ExplorationResult row : report.rows()) {
            List<double[]> points = new ArrayList<>();
            for (int depth = 0; depth < row.outcome().levels().size(); depth++) {
                points.add(new double[] {depth, row.outcome().levels().get(depth)});
            }
            curves.put(row.question().preset().name(), points);
        }
        return new Section(
                "New states at each depth",
                "",
                Plots.curves("New states at each depth", "depth", "new states", curves),
                List.of(),
                List.of());
    }

    private static Section operationCounts(ExploreReport report) {
        Map<String, Long> totals = new TreeMap<>();
        report.rows().forEach(row -> row.taken().forEach((name, n) -> totals.merge(name, n, Long::sum)));
        List<String> presets = report.rows().stream()
                .map(row -> row.question().preset().name())
                .toList();
        List<List<Plots.Cell>> cells = new ArrayList<>();
        for (ExplorationResult row : report.rows()) {
            Map<String, Long> own = row.taken();
            List<Plots.Cell> line = new ArrayList<>();
            for (String op : totals.keySet()) {
                line.add(cell(row.question().preset().name(), op, own.get(op)));
            }
            cells.add(line);
        }
        return new Section(
                "Operations in each preset",
                "A column for each operation in the order of the table. Filled: taken; !: enabled but never taken; "
                        + "-: disabled.",
                Plots.grid("Operations taken in each preset", presets, List.copyOf(totals.keySet()), cells),
                List.of("operation", ">taken"),
                numbers(totals));
    }

    private static Plots.Cell cell(String preset, String op, @Nullable Long n) {
        String label = op + " in " + preset + ": ";
        if (n == null) {
            return new Plots.Cell("never", "-", label + "disabled");
        }
        return n == 0
                ? new Plots.Cell("miss", "!", label + "never taken")
                : new Plots.Cell("hit", "", label + Plots.grouped(n) + " times");
    }

    // ---- shared

    private static void speed(List<Section> sections, Throughput throughput, String unit) {
        Map<String, List<double[]>> rates = throughput.rates();
        if (!rates.isEmpty()) {
            sections.add(new Section(
                    "Throughput over time",
                    "Timing varies between runs. With --steps, everything else is reproducible.",
                    Plots.curves("Throughput over time", "seconds", unit, rates),
                    List.of(),
                    List.of()));
        }
    }
}
