package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Widening;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;

/** The texts with which an {@link ExhaustiveCheck} says what it has tested. */
final class ExhaustiveSummary {
    private final ExhaustiveCheck check;
    private final ExhaustivePlan plan;

    private final Design design;

    ExhaustiveSummary(ExhaustiveCheck check) {
        this.check = check;
        this.plan = new ExhaustivePlan(check);
        this.design = check.design();
    }

    String heading() {
        String symmetry = ", symmetry " + (plan.usesSymmetry() ? "on" : "off");
        if (check.specOnly()) {
            return "the specification alone" + symmetry;
        }
        SeededBug wanted = check.wantedBug();
        String bug = wanted == null ? "" : " with bug " + wanted.id();
        return "design " + design.name() + bug + symmetry;
    }

    List<String> briefLines(ExploreReport report, List<String> tableNotes) {
        List<ExplorationResult> rows = report.searches();
        ScopeSummary scope = new ScopeSummary(describeTested(rows));
        if (rows.stream().anyMatch(row -> row.failingSteps() != null)) {
            List<String> lines = new ArrayList<>(scope.lines());
            // A failure of the specification alone has no counterexample file, so its steps are printed here.
            lines.addAll(report.traceOfSpecification());
            return lines;
        }
        scope.add(Heading.REVIEW, DesignCoverage.reviewNotes(report.monitorsForReview()))
                .add(Heading.NOTE, notesOnOtherChoices(rows))
                .add(Heading.NOTE, tableNotes)
                // This command runs a model, and never Linux's own code.
                .add(Heading.NOT_TESTED, ScopeSummary.LINUX_ITSELF_NOT_TESTED)
                .add(Heading.NOT_TESTED, "larger machines, and other combinations of features")
                .add(Heading.NOT_TESTED, design.scope().minorUntestedParts())
                .add(
                        Heading.NOT_TESTED,
                        DesignCoverage.skippedRunsLine(DesignPresets.skipReasons(plan.selectedPresets(), design)));
        if (!report.coverage().operationsNeverRun().isEmpty()) {
            scope.add(
                    Heading.NOT_TESTED,
                    "operations that never ran: "
                            + Phrases.first(3, report.coverage().operationsNeverRun()));
        }
        // The output has a limit on its lines. Leave room for the verdict and one other line.
        return scope.linesAboveVerdict(report.conclusion(), /* otherLines= */ 1, "--verbose");
    }

    private String describeTested(List<ExplorationResult> rows) {
        List<Preset> searched =
                rows.stream().map(row -> row.settings().preset()).toList();
        SeededBug wanted = check.wantedBug();
        String subject = wanted == null ? ScopeSummary.describeDesign(design) : "the seeded bug " + wanted.id();
        boolean complete = rows.stream().allMatch(row -> row.isExhausted() && row.failingSteps() == null);
        int processes = largest(searched, Bounds::mms);
        String tested = check.specOnly() ? "the specification alone" : subject + " against the specification";
        String where = (complete ? "in every state of " : "in some states of ")
                + Phrases.first(2, searched.stream().map(Preset::name).toList());
        String sizes = (processes == 1 ? "1 process" : processes + " processes") + ", "
                + Phrases.count(largest(searched, Bounds::pages), "page") + " and "
                + Phrases.count(largest(searched, Bounds::slots), "swap slot");
        return tested + ", " + where + ", with up to " + sizes + describeSituationsReached(rows);
    }

    private static String describeSituationsReached(List<ExplorationResult> rows) {
        Set<String> goals = new TreeSet<>();
        for (ExplorationResult row : rows) {
            Widening widening = row.settings().preset().widening();
            if (widening != null && row.statesMeetingWideningGoal() > 0) {
                goals.add(widening.goal());
            }
        }
        return goals.isEmpty() ? "" : "; it reached " + String.join(", and ", goals);
    }

    private static int largest(List<Preset> searched, ToIntFunction<Bounds> size) {
        return searched.stream().map(Preset::bounds).mapToInt(size).max().orElse(0);
    }

    List<String> notes(List<ExplorationSettings> searches, List<ExplorationResult> rows, boolean failed) {
        List<String> notes = new ArrayList<>(symmetryNotes(searches));
        notes.addAll(DesignPresets.notes(plan.selectedPresets(), design));
        notes.addAll(notesOnOtherChoices(rows));
        notes.addAll(DesignCoverage.notes(design, failed));
        return notes;
    }

    private static List<String> notesOnOtherChoices(List<ExplorationResult> rows) {
        long differing =
                rows.stream().mapToLong(ExplorationResult::stepsWithOtherChoice).sum();
        return differing == 0
                ? List.of()
                : List.of(DesignCoverage.noteOnOtherChoices(Phrases.count(differing, "transition")));
    }

    private List<String> symmetryNotes(List<ExplorationSettings> searches) {
        if (check.symmetry() && !plan.usesSymmetry()) {
            return List.of("symmetry is off: " + design.origin().whySymmetryIsOff());
        }
        List<String> withoutSymmetry = searches.stream()
                .filter(settings -> plan.usesSymmetry() && !settings.symmetry())
                .map(settings -> settings.preset().name())
                .toList();
        return withoutSymmetry.isEmpty()
                ? List.of()
                : List.of("symmetry is off where the numbers of frames matter: " + Phrases.first(3, withoutSymmetry));
    }
}
