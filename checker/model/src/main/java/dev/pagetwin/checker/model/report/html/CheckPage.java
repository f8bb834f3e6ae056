package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.RunHtml.Section;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.coverage.ImpossibleRaces;
import dev.pagetwin.checker.model.coverage.InFlight;
import dev.pagetwin.checker.model.coverage.RaceCoverage;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The statistics on the index of {@code check}. */
public final class CheckPage {
    private CheckPage() {}

    /** @param hasFailures whether a test has failed, even in a way that the baseline accepts */
    public static RunHtml of(CheckReport report, boolean hasFailures, Throughput throughput) {
        List<String> notes = new ArrayList<>();
        notes.add(
                "design " + report.design() + ", seed " + report.seed() + ", with a budget of " + report.budgetText());
        report.coverageByPart().forEach((part, covered) -> notes.add(part + ": " + covered));
        notes.addAll(report.notes());
        // The counts leave out replays, so they may say "never" of the very property that has been broken.
        boolean hasCounts = !hasFailures && report.coverage().steps() > 0;
        return new RunHtml.Statistics(notes, () -> hasCounts ? sections(report, throughput) : List.of());
    }

    /** Sections that depend on timing come last. */
    private static List<Section> sections(CheckReport report, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        sections.add(SharedSections.propertiesSection(report.coverage().preconditions(), "in the random runs"));
        sections.add(operationsSection(report.coverage()));
        sections.add(racesSection(report.coverage().races()));
        sections.add(presetsSection(report));
        SharedSections.addThroughputSection(sections, throughput, "steps per second");
        return sections;
    }

    private static Section operationsSection(Coverage coverage) {
        Map<String, Long> timesRun = new LinkedHashMap<>();
        List<List<String>> rows = new ArrayList<>();
        Ops.KINDS.forEach(kind -> {
            Coverage.Counts counts = coverage.operations().getOrDefault(kind.name(), new Coverage.Counts());
            timesRun.put(kind.name(), counts.completed() + counts.failed());
            rows.add(List.of(
                    kind.name(),
                    Plots.withCommas(counts.completed()),
                    Plots.withCommas(counts.failed()),
                    Plots.withCommas(counts.rejections())));
        });
        return new Section(
                "Operations",
                "How often each happened in the random runs (log scale).",
                Plots.barChart("How often each operation happened", timesRun),
                List.of("operation", ">taken", ">failed", ">rejected"),
                rows);
    }

    private static Section racesSection(RaceCoverage races) {
        List<String> activityNames = InFlight.ALL.stream().map(InFlight::name).toList();
        List<List<Plots.Cell>> cells = new ArrayList<>();
        List<List<String>> missed = new ArrayList<>();
        for (int activity = 0; activity < activityNames.size(); activity++) {
            List<Plots.Cell> row = new ArrayList<>();
            for (int operation = 0; operation < Ops.KINDS.size(); operation++) {
                RaceCoverage.Race race = new RaceCoverage.Race(InFlight.ALL.get(activity), Ops.KINDS.get(operation));
                long count = races.timesOccurred(activity, operation);
                String whyImpossible = ImpossibleRaces.whyImpossible(race);
                if (count > 0) {
                    row.add(Plots.Cell.hit(race + ": " + Plots.withCommas(count) + " times"));
                } else if (whyImpossible != null) {
                    row.add(Plots.Cell.impossible(race + ": impossible: " + whyImpossible));
                } else {
                    row.add(Plots.Cell.missed(race + ": not reached"));
                    missed.add(List.of(race.inFlight().name(), race.kind().name()));
                }
            }
            cells.add(row);
        }
        return new Section(
                "Race coverage",
                "A row for each activity in progress, a column for each operation in the order of the table above. "
                        + "Filled: taken in a random run on a small machine; !: not so; -: known to be impossible.",
                Plots.grid("Race coverage", activityNames, Ops.KINDS.size(), cells),
                List.of("in flight", "operation not taken, though possible"),
                missed);
    }

    private static Section presetsSection(CheckReport report) {
        List<List<String>> rows = report.presets().stream()
                .map(row -> List.of(
                        row.preset(),
                        Plots.withCommas(row.steps()),
                        Plots.withCommas(row.runs()),
                        Plots.withCommas(row.perSecond())))
                .toList();
        return new Section(
                "Presets",
                SharedSections.NO_NOTE,
                SharedSections.NO_CHART,
                List.of("preset", ">steps", ">runs", ">steps per second"),
                rows);
    }
}
