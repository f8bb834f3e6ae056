package dev.pagetwin.checker.model.report.html;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunPage.CexLink;
import dev.pagetwin.checker.common.report.RunPage.Section;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.coverage.ImpossibleRaces;
import dev.pagetwin.checker.model.coverage.InFlight;
import dev.pagetwin.checker.model.coverage.RaceCoverage;
import dev.pagetwin.checker.model.report.CheckJson;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The HTML report of {@code check}. */
public final class CheckPage {
    private CheckPage() {}

    /** Sections that depend on timing come last. */
    public static RunPage of(CheckReport report, List<CexLink> cexLinks, Throughput throughput) {
        List<Section> sections = new ArrayList<>();
        Map<String, Long> timesTestedByProperty = report.coverage().preconditions();
        sections.add(SharedSections.propertiesSection(timesTestedByProperty));
        sections.add(operationsSection(report.coverage()));
        sections.add(racesSection(report.coverage().races()));
        sections.add(replaySection(report));
        sections.add(presetsSection(report));
        SharedSections.addThroughputSection(sections, throughput, "steps per second");

        List<String> notes = new ArrayList<>();
        notes.add("design " + report.design() + ", seed " + report.seed() + ", " + report.budgetText());
        report.coverageByPart().forEach((part, covered) -> notes.add(part + ": " + covered));
        notes.addAll(report.notes());
        return new RunPage("check", report.verdictLine(), notes, cexLinks, sections, CheckJson.of(report));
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
                "How often each happened (log scale).",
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
                "A row for each activity in progress, a column for each operation in the order of the table above. Filled: "
                        + "taken; !: not reached; -: known to be impossible.",
                Plots.grid("Race coverage", activityNames, Ops.KINDS.size(), cells),
                List.of("in flight", "operation not taken, though possible"),
                missed);
    }

    private static Section replaySection(CheckReport report) {
        return report.replayed().ranOnChosenDesign() ? designFailuresSection(report) : seededBugsSection(report);
    }

    private static Section designFailuresSection(CheckReport report) {
        List<List<String>> failures = report.replayed().unexpectedResults().stream()
                .map(line -> List.of(line))
                .toList();
        return new Section(
                "Replayed counterexamples",
                report.replayed().countsAndReasons() + ".",
                SharedSections.NO_CHART,
                List.of("failure"),
                failures);
    }

    private static Section seededBugsSection(CheckReport report) {
        List<List<String>> rows = new ArrayList<>();
        report.replayed()
                .caughtByBugId()
                .forEach((bug, caught) -> rows.add(List.of(bug, caught ? "caught" : "not caught")));
        int filesAsExpected = report.replayed().filesAsExpected();
        String note = filesAsExpected + " of " + report.replayed().filesReplayed()
                + " committed counterexamples gave the expected result.";
        return new Section(
                "Seeded bugs caught by committed counterexamples",
                note,
                SharedSections.NO_CHART,
                List.of("bug", "by its file"),
                rows);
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
