package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.report.CheckReport;
import dev.pagetwin.checker.model.report.CheckText;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;

/** The texts with which a {@link RandomCheck} says what it has and has not tested. */
record RandomCheckSummary(Design design, boolean checksChosenDesign, List<Preset> selectedPresets) {
    List<String> verboseLines(CheckReport report) {
        List<String> lines = new ArrayList<>(CheckText.details(report));
        lines.addAll(CheckText.scope(report).lines());
        return lines;
    }

    List<String> briefLines(CheckReport report, List<String> leftOut, IntSupplier linesOfCaller) {
        ScopeSummary scope = CheckText.scope(report);
        if (report.hasFailed()) {
            return scope.lines();
        }
        Set<String> skipReasons = new TreeSet<>(DesignPresets.skipReasons(selectedPresets, design));
        // Add the reasons why files were skipped. The self-test's summary already says that no kernel was tested.
        report.replayed().skippedByReason().keySet().stream()
                .filter(reason -> checksChosenDesign || !reason.endsWith("pagetwin linux replay"))
                .forEach(skipReasons::add);
        scope.add(Heading.REVIEW, DesignCoverage.reviewNotes(report.coverage().monitorsForReview()))
                .add(Heading.NOTE, notesOnOtherChoices(report.coverage()))
                .add(Heading.NOT_TESTED, design.scope().minorUntestedParts())
                .add(Heading.NOT_TESTED, leftOut)
                .add(Heading.NOT_TESTED, DesignCoverage.skippedRunsLine(skipReasons))
                .add(Heading.COVERAGE, design.probe().coverageNotes());
        // The summary must stay short. Besides the verdict, leave room for one other line and for the caller's lines.
        int otherLines = 1 + linesOfCaller.getAsInt();
        return scope.linesAboveVerdict(report.conclusion(), otherLines, "--verbose");
    }

    List<String> notes(long extraSteps, Coverage coverage, boolean failed) {
        List<String> notes = new ArrayList<>();
        if (extraSteps > 0) {
            notes.add(String.format(
                    Locale.ROOT, "ran %,d steps past the budget because coverage was incomplete", extraSteps));
        }
        notes.addAll(DesignPresets.notes(selectedPresets, design));
        notes.addAll(coverage.reviewNotes());
        if (!failed) {
            notes.addAll(notesOnOtherChoices(coverage));
        }
        notes.addAll(DesignCoverage.notes(design, failed));
        if (!failed) {
            notes.addAll(design.probe().coverageNotes());
        }
        return notes;
    }

    private static List<String> notesOnOtherChoices(Coverage coverage) {
        List<String> differing = coverage.operationsUnlikeReference();
        return differing.isEmpty()
                ? List.of()
                : List.of(DesignCoverage.noteOnOtherChoices(Phrases.first(3, differing)));
    }
}
