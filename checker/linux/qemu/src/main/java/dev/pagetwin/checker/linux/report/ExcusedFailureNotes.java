package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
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
 * Words the notes of a {@link KernelSummary} on failures that do not count: those that triage has excused, and those
 * that only the base, the kernel without the patch, has.
 */
public final class ExcusedFailureNotes {
    /**
     * The rules by which triage excuses a failure although the patch has brought it about: the patch adds a slab cache
     * that only looks like a leak, or leads a program to a bug that the base has with other settings. The user should
     * still see these failures.
     */
    private static final Set<Judgement.Rule> EFFECTS_OF_PATCH =
            Set.of(Judgement.Rule.BOUNDED_CACHE, Judgement.Rule.OTHER_SETTINGS);

    private ExcusedFailureNotes() {}

    /** Names the failures that triage has excused, grouped by the rule that excuses them. */
    public static void reportKnownBugs(KernelSummary summary, List<Bug> bugs) {
        Map<Judgement.Rule, Set<String>> titles = new EnumMap<>(Judgement.Rule.class);
        for (Bug bug : bugs) {
            if (bug.judgement() instanceof Judgement.Known known) {
                titles.computeIfAbsent(known.rule(), unused -> new LinkedHashSet<>())
                        .add(bug.signature().title());
            }
        }
        titles.forEach((rule, excused) -> {
            Relevance relevance = EFFECTS_OF_PATCH.contains(rule) ? Relevance.THIS_RUN : Relevance.BACKGROUND;
            summary.addNote(new Note(Topic.KNOWN, String.join(", ", excused) + " (" + rule.text() + ")", relevance));
        });
        if (!titles.isEmpty()) {
            summary.backgroundNote(Topic.KNOWN, "no file is written for a known failure");
        }
    }

    /** Names the failures of the base on programs that the patched kernel passes. */
    public static void reportFixes(KernelSummary summary, List<Finding> findings) {
        // Redaction.name() gives the signature of a failure, or only its title if it may be a security bug.
        List<String> names =
                findings.stream().map(Redaction::publishableName).distinct().toList();
        names.forEach(name -> summary.add(new FixedFailure(name)));
        names.forEach(name -> summary.note(Topic.FIXED, name));
    }

    /** The signatures of the new failures that the file of {@code --baseline} accepts. */
    static List<String> signaturesInBaseline(List<TestResult> results, RunContext context) {
        return results.stream()
                .filter(test -> test.isNewFailure() && context.baseline().accepts(test.signature()))
                .map(TestResult::signature)
                .distinct()
                .toList();
    }
}
