package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelReport.Note;
import dev.pagetwin.checker.linux.report.KernelReport.Relevance;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Judgement;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.FixedFailure;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Notes the failures that do not count against the patch: those that a {@link Judgement.Rule} excuses, and fixed ones.
 */
public final class ExcusedFailureNotes {
    /** Rules that excuse a failure that shows only with the patch. The terminal shows these even if the run passes. */
    private static final Set<Judgement.Rule> EFFECTS_OF_PATCH =
            Set.of(Judgement.Rule.BOUNDED_CACHE, Judgement.Rule.OTHER_SETTINGS);

    private ExcusedFailureNotes() {}

    public static void reportKnownBugs(KernelSummary summary, List<Bug> bugs) {
        Map<Judgement.Rule, Set<String>> titles = new EnumMap<>(Judgement.Rule.class);
        for (Bug bug : bugs) {
            if (bug.judgement() instanceof Judgement.Known known) {
                titles.computeIfAbsent(known.rule(), _ -> new LinkedHashSet<>())
                        .add(bug.signature().title());
            }
        }
        long count = titles.values().stream().flatMap(Set::stream).distinct().count();
        if (count > 0 && !summary.patchTitle().isEmpty()) {
            // If the series passes, the terminal leaves out most of the names.
            summary.note(Topic.KNOWN, Phrases.count(count, "failure") + " not blamed on the series");
        }
        titles.forEach((rule, excused) -> {
            Relevance relevance = EFFECTS_OF_PATCH.contains(rule) ? Relevance.THIS_RUN : Relevance.BACKGROUND;
            summary.addNote(new Note(Topic.KNOWN, String.join(", ", excused) + " (" + rule.text() + ")", relevance));
        });
        if (!titles.isEmpty()) {
            summary.backgroundNote(Topic.KNOWN, "no file is written for a known failure");
        }
    }

    public static void reportFixes(KernelSummary summary, List<Finding> findings) {
        // For a possible security bug, the name is only the title.
        List<String> names =
                findings.stream().map(Redaction::publishableName).distinct().toList();
        names.forEach(name -> summary.add(new FixedFailure(name)));
        names.forEach(name -> summary.note(Topic.FIXED, name));
    }

    static List<String> signaturesInBaseline(List<TestResult> results, RunContext context) {
        return results.stream()
                .filter(test -> test.isNewFailure() && context.baseline().accepts(test.signature()))
                .map(TestResult::signature)
                .distinct()
                .toList();
    }
}
